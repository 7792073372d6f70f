package rpc

import (
	"time"

	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// peer is what a node knows about another.
type peer struct {
	name    string
	links   [NumClasses]*link
	samples samples
	replies *window // of the default connection that the peer has dialed; may be nil
	// isMeasured: it is among the node's measuredPeers.
	isMeasured bool
}

// link is the way to a peer for one class: a connection, or the reason for none.
type link struct {
	node  *Node
	peer  *peer
	class Class

	conn     *conn
	failures int           // since a connection last stood
	retryAt  time.Duration // by Mono: not to be dialled before
	lastErr  error
	wantedAt time.Duration // when a caller last asked for the connection; by Mono
	redials  env.Timer     // pending only while there is no connection
	redialed int           // in a row, in vain
	broke    bool          // since a connection last stood
}

// redialFor is for how many ping intervals after its last use a connection that broke is
// dialled again.
const redialFor = 10

// get returns the connection, which may not stand yet, and dials if there is none.
func (l *link) get() (*conn, error) {
	l.wantedAt = l.node.e.Mono()
	c, err := l.open(l.wantedAt)
	if err == nil {
		c.unasked = false
	}
	return c, err
}

// open is get for callers that do not need the connection for themselves.
func (l *link) open(now time.Duration) (*conn, error) {
	switch {
	case l.conn != nil:
		return l.conn, nil
	case l.node.stopped:
		return nil, ErrStopped
	case now < l.retryAt:
		return nil, &BackoffError{Last: l.lastErr, Left: l.retryAt - now}
	}
	return l.dial(now), nil
}

// openSystem dials the system connection beside a connection of another class, because its pings
// measure the peer's clock. A client has no clock to compare and does without.
func (l *link) openSystem(now time.Duration) {
	if l.class != System && l.node.clock != nil {
		l.peer.links[System].open(now)
	}
}

// dial begins a connection.
func (l *link) dial(now time.Duration) *conn {
	l.openSystem(now)
	n := l.node
	n.e.Stop(l.redials)
	n.stats.Dials++
	c := &conn{link: l, heardAt: now, usedAt: now}
	c.ticks = c.tick
	l.conn = c
	c.conn = n.e.Dial(l.peer.name, c)
	c.ping(now)
	return c
}

// failed notes that a connection ended, or never stood, for a reason that makes
// another attempt at once pointless.
func (l *link) failed(c *conn, err error) {
	n := l.node
	n.stats.Broken++
	l.lastErr, l.broke = err, true
	if c.unasked && !c.ready {
		l.redialed++ // who asks now did not cause this, and need not wait
		l.redials = n.e.After(n.backoff(l.redialed), "rpc redial", l.redial)
		return
	}
	wait := n.backoff(l.failures)
	l.failures++
	l.retryAt = n.e.Mono() + wait
	l.redialed = 0
	l.redials = n.e.After(wait, "rpc redial", l.redial)
}

// backoff is the time until the next attempt after so many failures before the last one.
func (n *Node) backoff(failures int) time.Duration {
	d := min(n.backoffMin<<min(failures, 20), n.backoffMax)
	return d/2 + time.Duration(n.rand.Int64N(int64(d)+1))
}

// firstPing is the ID of the ping that opens a connection.
const firstPing = 1

// endBackoff lets the next message to a peer dial at once, because that peer has just connected.
// Otherwise a restarted node could ask for votes, and all the responses would be dropped.
func (n *Node) endBackoff(name string) {
	if p := n.peers[name]; p != nil {
		for _, l := range p.links {
			l.retryAt = 0
		}
	}
}

// redial replaces a connection that broke while it was in use. A new one stands after two
// round trips. Were it dialled only when it is next needed, each heartbeat and each vote would
// come that much later, and where connections break time and again none would arrive
// (internal/tools/mutants/bugs/leader-unheard.patch).
func (l *link) redial() {
	n := l.node
	now := n.e.Mono()
	if l.conn == nil && !n.stopped && now-l.wantedAt < redialFor*n.pingInterval {
		n.e.Probe(rules.Redialed)
		c := l.dial(now)
		c.usedAt, c.unasked = l.wantedAt, true
	}
}

// OnReconnected has f called when a connection of a class stands after one to the same peer
// broke, or could not be made: one-way messages may have been lost since.
func (n *Node) OnReconnected(f func(peer string, class Class)) { n.onReconnected = f }

// conn is a connection that this node dialled.
type conn struct {
	link  *link
	conn  env.Conn
	ready bool // the first ping was answered
	over  bool
	// unasked: it was dialled again, and no caller has asked for it since.
	unasked bool

	held        []*frame // until ready
	first, last *call    // that wait for an answer on this connection
	streams     []*Stream
	window      *window // nil until ready, and if the connection needs none

	timer   env.Timer
	ticks   func() // tick, made once
	pingID  uint64
	pingAt  time.Duration // when the ping that is not answered was sent; by Mono
	waiting bool          // for an answer to that ping
	heardAt time.Duration // when anything last came
	usedAt  time.Duration // when anything but pings was last sent
	sentAt  time.Duration // when any frame was last sent
	readyAt time.Duration // when the first ping was answered

	// See covered.go.
	covered      bool   // it has no timer, and relies on the system connection's pings
	skippedPings bool   // it has been covered since it last received a frame
	unconfirmed  bool   // the last frame sent is neither a ping nor an answered call
	lastCall     uint64 // the ID of the last frame sent, if that is a request; otherwise 0
}

// send sends f now, or when the connection is established and its window has room.
func (c *conn) send(f *frame) error {
	n := c.link.node
	c.noteSend(f, n.e.Mono())
	if c.window != nil {
		return c.window.send(f)
	}
	if c.ready {
		return n.transmit(c.conn, f)
	}
	if len(c.held) >= n.maxHeld {
		return ErrQueueFull
	}
	c.held = append(c.held, f)
	return nil
}

// transmit puts the clock's reading on f and sends it. The network charges the work.
func (n *Node) transmit(to env.Conn, f *frame) error {
	if n.clock != nil {
		f.clock = n.clock.Now()
	}
	return to.Send(f)
}

// Decode implements env.Handler.
func (c *conn) Decode(b []byte) (env.Message, error) { return c.link.node.decode(b) }

// Receive implements env.Handler.
func (c *conn) Receive(_ env.Conn, m env.Message) {
	n := c.link.node
	f, ok := m.(*frame)
	if c.over || !ok {
		return
	}
	if f.typ == framePong {
		// Measured first: how else would this node find out that it is the one whose
		// clock is wrong?
		c.measure(f)
	}
	if err := n.ratchet(f); err != nil {
		c.close(err)
		return
	}
	c.heardAt, c.skippedPings = n.e.Mono(), false
	f, err := n.assemble(c.conn, f)
	if err != nil {
		c.close(ErrProtocol)
	}
	if err != nil || f == nil {
		return
	}
	switch f.typ {
	case framePong:
		c.pong(f)
		c.receiveMark(f.id)
	case frameResponse:
		c.unconfirmed = c.unconfirmed && f.id != c.lastCall
		n.finish(c, f.id, f.payload, nil)
	case frameReject:
		n.finish(c, f.id, nil, f.code.err(c.link.peer.name))
	case frameBack, frameCredit, frameClose:
		if s := find(c.streams, f.id); s != nil {
			s.receive(f)
		}
	default:
		c.close(ErrProtocol)
	}
}

// ratchet takes the frame's clock reading in.
func (n *Node) ratchet(f *frame) error {
	if n.clock == nil {
		return nil
	}
	err := n.clock.Update(f.clock)
	if err != nil {
		n.stats.ClockRefused++
		n.e.Probe(ProbeClockRefused)
	}
	return err
}

// Closed implements env.Handler.
func (c *conn) Closed(_ env.Conn, err error) { c.end(err) }

// close ends the connection from this side.
func (c *conn) close(err error) {
	delete(c.link.node.parts, c.conn)
	if !c.over {
		c.conn.Close()
		c.end(err)
	}
}

// end fails what waits for the connection. What was held back was not sent.
func (c *conn) end(err error) {
	if c.over {
		return
	}
	c.over = true
	l, n := c.link, c.link.node
	l.conn = nil
	n.e.Stop(c.timer)
	if err != ErrIdle && err != ErrStopped {
		l.failed(c, err)
		if l.class == System {
			l.peer.uncover(err)
		}
	}
	if c.ready && c.first != nil {
		n.e.Probe(ProbeLostCall)
	}
	for _, f := range c.held {
		if f.typ == frameOneway {
			n.stats.Dropped++
		}
	}
	c.held = nil
	for c.first != nil {
		n.finishCall(c.first, nil, &Error{Peer: l.peer.name, Sent: c.first.sent, Cause: err})
	}
	for _, s := range append([]*Stream(nil), c.streams...) {
		s.over(&Error{Peer: l.peer.name, Sent: c.ready, Cause: err})
	}
}

// stands marks the connection as established, after its first pong, and sends the held frames.
func (c *conn) stands() {
	n := c.link.node
	c.ready = true
	c.link.failures = 0
	c.readyAt = n.e.Mono()
	held := c.held
	c.held = nil
	c.openWindow()
	if c.window != nil {
		c.window.queue = held
		c.window.drain()
	} else {
		for _, f := range held {
			c.release(f)
		}
	}
	if l := c.link; l.broke {
		l.broke = false
		if n.onReconnected != nil {
			n.onReconnected(l.peer.name, l.class)
		}
	}
}

// release transmits a frame that has waited, and reports whether it did. It skips the request of a
// call that has ended, which was reported as not sent.
func (c *conn) release(f *frame) bool {
	n := c.link.node
	if c.over {
		return false
	}
	c.sentAt = n.e.Mono()
	if f.typ != frameRequest {
		return n.transmit(c.conn, f) == nil
	}
	call := n.calls.find(f.id)
	if call == nil || call.done || call.conn != c {
		return false
	}
	if call.deadline > 0 {
		f.timeout = call.deadline - n.e.Mono()
		if f.timeout <= 0 {
			return false // the caller is about to give up
		}
	}
	if err := n.transmit(c.conn, f); err != nil {
		n.finishCall(call, nil, &Error{Peer: c.link.peer.name, Cause: err})
		return false
	}
	call.sent = true
	return true
}
