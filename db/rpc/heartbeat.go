package rpc

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/sim/env"
)

// ping sends a ping and arranges to look again.
func (c *conn) ping(now time.Duration) {
	n := c.link.node
	c.pingID++
	c.pingAt, c.sentAt, c.waiting, c.unconfirmed = now, now, true, false
	n.transmit(c.conn, &frame{typ: framePing, id: c.pingID})
	c.arm(min(n.pingInterval, n.pingTimeout))
}

func (c *conn) arm(d time.Duration) {
	if !c.over {
		c.timer = c.link.node.e.After(d, "rpc ping", c.ticks)
	}
}

// tick closes the connection if the peer has been silent for too long since the last ping or if
// the connection is unused, and otherwise sends the next ping when it is due.
func (c *conn) tick() {
	n := c.link.node
	now := n.e.Mono()
	// The system connection may have broken on its own, and it decides whether the peer counts
	// as healthy. It is therefore redialed even if no call needs it.
	c.link.openSystem(now)
	if c.link.class == System {
		c.link.peer.closeUnusedCovered(now)
	}
	if c.waiting {
		left := max(c.heardAt, c.pingAt) + n.pingTimeout - now
		if left <= 0 {
			n.stats.PingTimeouts++
			n.e.Probe(ProbePingTimeout)
			c.close(ErrPingTimeout)
			return
		}
		c.arm(min(left, n.pingInterval))
		return
	}
	if c.unused(now) {
		c.close(ErrIdle)
		return
	}
	switch left := c.pingDue() - now; {
	case c.link.class == System: // its pings measure the clocks, so traffic does not replace them
		c.ping(now)
	case c.coverable():
		c.covered, c.skippedPings = true, true
	case left > 0:
		c.arm(left)
	default:
		c.ping(now)
	}
}

// pingDue returns when a connection of another class than System needs its next ping. Any frame
// from the peer is a sign of life. While streams are open, the peer expects such signs too.
func (c *conn) pingDue() time.Duration {
	last := c.heardAt
	if len(c.streams) > 0 {
		last = min(last, c.sentAt)
	}
	return last + c.link.node.pingInterval
}

// unused reports that nothing goes over the connection any more. The system
// connection is needed for as long as one of the others is.
func (c *conn) unused(now time.Duration) bool {
	if c.first != nil || len(c.streams) > 0 || now-c.usedAt < c.link.node.idle {
		return false
	}
	if c.link.class == System {
		for _, l := range c.link.peer.links[System+1:] {
			if l.conn != nil {
				return false
			}
		}
	}
	return true
}

// measure records the round trip and the clock offset that the answer to a ping shows.
func (c *conn) measure(f *frame) {
	if !c.waiting || f.id != c.pingID {
		return
	}
	n := c.link.node
	now := n.e.Mono()
	rtt := now - c.pingAt
	// The peer read its clock somewhere between the two moments. The middle is the
	// best guess, and wrong by half a round trip at most.
	p := c.link.peer
	p.samples.add(sample{
		rtt: rtt, at: now,
		offset: time.Duration(f.wall - n.e.Wall() + int64(rtt/2)),
	})
	if !p.isMeasured {
		p.isMeasured = true
		i, _ := slices.BinarySearchFunc(n.measuredPeers, p.name, func(p *peer, name string) int { return strings.Compare(p.name, name) })
		n.measuredPeers = slices.Insert(n.measuredPeers, i, p)
	}
}

// pong notes that a ping was answered.
func (c *conn) pong(f *frame) {
	if !c.waiting || f.id != c.pingID {
		return
	}
	c.waiting = false
	if n := c.link.node; c.link.class != System && n.e.Stop(c.timer) {
		c.arm(c.pingDue() - c.heardAt) // saves a tick that would only find that no ping is due
	}
	if !c.ready {
		c.stands()
	}
}

// sample is one measurement by a ping.
type sample struct {
	rtt    time.Duration
	offset time.Duration // the peer's wall clock less one's own
	at     time.Duration // by Mono
}

// samples are the last few.
type samples struct {
	ring [8]sample
	n    int // that were ever added
}

func (s *samples) add(x sample) {
	s.ring[s.n%len(s.ring)] = x
	s.n++
}

// best is the sample of the shortest round trip that is not older than maxAge: the
// shorter, the less its offset can be wrong. One that the newest contradicts, both being wrong
// by half their round trips at most, is from before a clock was set.
func (s *samples) best(now, maxAge time.Duration) (best sample, ok bool) {
	newest := s.ring[(s.n+len(s.ring)-1)%len(s.ring)]
	for _, x := range s.ring[:min(s.n, len(s.ring))] {
		if 2*(x.offset-newest.offset).Abs() > x.rtt+newest.rtt {
			continue
		}
		if now-x.at <= maxAge && (!ok || x.rtt < best.rtt) {
			best, ok = x, true
		}
	}
	return best, ok
}

// sampleAge is how many ping intervals a measurement counts.
const sampleAge = 10

// Offset is how far a peer's wall clock is ahead of this node's, measured with an
// error of half the round trip at most.
type Offset struct {
	Peer   string
	Offset time.Duration
	RTT    time.Duration
}

func (n *Node) measured(p *peer) (Offset, bool) {
	s, ok := p.samples.best(n.e.Mono(), sampleAge*n.pingInterval)
	return Offset{Peer: p.name, Offset: s.offset, RTT: s.rtt}, ok
}

// RTT is the round trip to a peer; ok is false if it was not measured of late.
func (n *Node) RTT(to string) (rtt time.Duration, ok bool) {
	if to == n.name {
		return 0, true
	}
	if p := n.peers[to]; p != nil {
		o, ok := n.measured(p)
		return o.RTT, ok
	}
	return 0, false
}

// RemoteOffsets lists the peers whose clocks were measured of late, by name.
func (n *Node) RemoteOffsets() []Offset {
	var all []Offset
	for _, p := range n.measuredPeers {
		if o, ok := n.measured(p); ok {
			all = append(all, o)
		}
	}
	return all
}

// StrayError says that a node's clock is far from those of most of its peers.
type StrayError struct {
	Far, Known int
	Limit      time.Duration
	Offsets    []Offset
}

// Error implements error.
func (e *StrayError) Error() string {
	return fmt.Sprintf("clock is more than %s away from those of %d of %d peers: %v", e.Limit, e.Far, e.Known, e.Offsets)
}

// CheckOffsets returns a *StrayError if the node's clock is further than 80 % of the
// maximum offset away from those of most of the peers that were measured of late.
// The node must then stop itself, because it might serve what is stale. A peer
// counts as far only if it is so whatever the error of the measurement: a slow
// network is not a wrong clock.
func (n *Node) CheckOffsets() error {
	if n.e.Knob(knobOffsetCheck) == 0 {
		return nil
	}
	limit := n.clock.MaxOffset() * time.Duration(n.e.Knob(knobOffsetPercent)) / 100
	far := 0
	n.measuredPeers = slices.DeleteFunc(n.measuredPeers, func(p *peer) bool {
		o, ok := n.measured(p)
		if ok && max(o.Offset, -o.Offset)-o.RTT/2 > limit {
			far++
		}
		p.isMeasured = ok
		return !ok
	})
	known := len(n.measuredPeers)
	if 2*far > known {
		return &StrayError{Far: far, Known: known, Limit: limit, Offsets: n.RemoteOffsets()}
	}
	return nil
}

var _ env.Handler = (*conn)(nil)
