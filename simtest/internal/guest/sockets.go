package guest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/tetratelabs/wazero/api"

	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// segment is what travels between machines: a byte stream over messages. An endpoint listens once, so the first segment says
// which port is wanted.
type segment struct {
	kind byte
	a, b uint16
	data []byte
}

const (
	segOpen    = iota // a: the port that is wanted, b: the dialler's own; data: their addresses, within one machine
	segOpened         // the peer listens on the port
	segRefused        // no process listens there
	segData
	segEnd      // no more data follows
	segCredit   // a<<16|b bytes were read
	segDatagram // of UDP, to port a from port b
	segReset    // the sender has closed with data unread
	segIgnored  // the listener's backlog is full; Linux sends nothing, and the dialer tries again
)

const segmentHeader = 5

// maxShownBytes is how much of a segment's data traces and reports show.
const maxShownBytes = 200

// String describes the segment in traces and reports.
func (s *segment) String() string {
	switch s.kind {
	case segOpen:
		return fmt.Sprintf("connect to port %d", s.a)
	case segOpened:
		return "accepted"
	case segRefused:
		return "refused"
	case segEnd:
		return "end of stream"
	case segReset:
		return "reset"
	case segIgnored:
		return "backlog full"
	case segCredit:
		return "window update"
	case segDatagram:
		return fmt.Sprintf("datagram to port %d: %.*q", s.a, maxShownBytes, s.data)
	}
	return fmt.Sprintf("%.*q", maxShownBytes, s.data)
}

// Size implements env.Message.
func (s *segment) Size() int { return segmentHeader + len(s.data) }

// Encode implements env.Message.
func (s *segment) Encode(b []byte) []byte {
	b = binary.LittleEndian.AppendUint16(append(b, s.kind), s.a)
	return append(binary.LittleEndian.AppendUint16(b, s.b), s.data...)
}

func decode(b []byte) (env.Message, error) {
	if len(b) < segmentHeader || b[0] > segIgnored {
		return nil, errors.New("guest: this is no segment of a stream")
	}
	return &segment{kind: b[0], a: binary.LittleEndian.Uint16(b[1:]), b: binary.LittleEndian.Uint16(b[3:]), data: slices.Clone(b[segmentHeader:])}, nil
}

// window is how many bytes may be on their way to a reader.
const window = 256 << 10

// backlog is net.core.somaxconn. Linux lets one more connection than that wait to be accepted.
const backlog = 4096

// firstOwnPort is the lowest that the host gives to those who dial, or ask for any port.
const firstOwnPort = 32768

type place struct {
	address Address
	port    uint16
}

// overlaps reports whether some packet would match both places.
func (p place) overlaps(o place) bool {
	return p.port == o.port && (p.address.covers(o.address) || o.address.covers(p.address))
}

// ports are the TCP and UDP ports of one process.
type ports struct {
	env   env.Env
	hosts *Hosts
	wake  func()
	open  []*port
	last  uint16 // that was given away

	bound     func(port uint16) // see Config.Bound
	connected bool              // see Exit.Connected

	segments segmenter

	sockets     []*socket
	endpoint    datagramNetwork       // nil: the environment has no datagrams
	shareSecret uint64                // see share
	openers     map[*Service]OpenFunc // looked up only
}

type port struct {
	place    // the zero address stands for all of the machine's
	queue    []*conn
	reusable bool // SO_REUSEPORT
}

// find returns a listener that overlaps with a place, or nil.
func (n *ports) find(at place) *port {
	for _, p := range n.open {
		if p.overlaps(at) {
			return p
		}
	}
	return nil
}

func (n *ports) free() uint16 {
	for {
		if n.last = max(n.last+1, firstOwnPort); n.find(place{port: n.last}) == nil && n.socket(place{port: n.last}) == nil {
			return n.last
		}
	}
}

func (n *ports) own() Address { return n.hosts.Address(n.env.Name()) }

func (n *ports) unlisten(p *port) {
	n.open = slices.DeleteFunc(n.open, func(o *port) bool { return o == p })
	for _, c := range p.queue {
		c.abortive = true
		c.close()
	}
}

// accept returns the handler of a connection from another process, whose first segment names the port.
func (n *ports) accept(link env.Conn) env.Handler { return &conn{net: n, link: link} }

// isLocal reports whether an address is one of the machine's own, or a wildcard.
func (n *ports) isLocal(a Address) bool { return a.isLoopback() || a.isWildcard() || a == n.own() }

// route returns the ends of a packet, with addresses in place of wildcards.
func (n *ports) route(from, to place) (source, destination place) {
	if to.address.isWildcard() {
		to.address = localhost()
	}
	switch {
	case !from.address.isWildcard():
	case to.address == localhost6():
		from.address = to.address
	case to.address.isLoopback():
		from.address = localhost()
	default:
		from.address = n.own()
	}
	return from, to
}

// dial begins a connection. The host chooses the parts of from that are zero.
func (n *ports) dial(from, to place) (*conn, errno) {
	from, to = n.route(from, to)
	if from.port == 0 {
		from.port = n.free()
	}
	c, open := &conn{net: n, local: from, peer: to}, &segment{kind: segOpen, a: to.port, b: from.port}
	peer, ok := n.hosts.names[to.address]
	if n.isLocal(to.address) {
		peer, open.data = n.env.Name(), slices.Concat(to.address[:], from.address[:])
	} else if !ok {
		return nil, eHOSTUNREACH
	}
	if s := n.hosts.services[peer]; s != nil {
		c.link = &tunnel{conn: c, machine: peer, service: s}
	} else {
		c.link = n.env.Dial(peer, c)
	}
	c.dialing = &dialing{open: open, start: n.env.Mono(), backoff: firstDialRetry}
	c.applyTimeouts()
	n.connected = true
	_ = c.link.Send(open)
	return c, 0
}

// conn is one end of a TCP connection. It implements env.Handler.
type conn struct {
	net         *ports
	link        env.Conn
	local, peer place
	open        bool // both ends know of it
	in          []byte
	ended       bool // the peer sends no more
	shut        bool // this end sends no more
	readShut    bool // reads do not wait for data
	abortive    bool // closing resets the connection
	discarded   bool // a write has followed the peer's close
	err         errno
	unread      int // bytes sent that the peer has not read
	credit      int // bytes read of which the peer does not know

	dialing     *dialing          // nil unless this end waits for the answer to its dial
	keepAlive   network.KeepAlive // of its options
	userTimeout time.Duration     // TCP_USER_TIMEOUT; 0: none
	timer       env.Timer         // of the next attempt to dial, or of a full window
}

// Decode implements env.Handler.
func (c *conn) Decode(b []byte) (env.Message, error) { return decode(b) }

// receiveOpen queues a new connection at its listener, or refuses it.
func (c *conn) receiveOpen(s *segment) {
	c.local, c.peer = place{c.net.own(), s.a}, place{c.net.hosts.Address(c.link.Peer()), s.b}
	if size := len(Address{}); len(s.data) == 2*size {
		c.local.address, c.peer.address = Address(s.data), Address(s.data[size:])
	}
	switch p := c.net.listenerFor(c.peer, c.local); {
	case p == nil:
		_ = c.link.Send(&segment{kind: segRefused})
	case len(p.queue) > backlog:
		_ = c.link.Send(&segment{kind: segIgnored})
	default:
		c.open = true
		c.applyTimeouts()
		c.net.connected = true
		p.queue = append(p.queue, c)
		_ = c.link.Send(&segment{kind: segOpened})
	}
}

// Receive implements env.Handler.
func (c *conn) Receive(_ env.Conn, m env.Message) {
	s := m.(*segment)
	switch s.kind {
	case segOpen:
		c.receiveOpen(s)
	case segOpened:
		c.open, c.dialing = true, nil
		c.stopTimer()
		c.applyTimeouts()
	case segIgnored:
		c.retryDial()
	case segRefused:
		c.err = eCONNREFUSED
		c.link.Close()
	case segData:
		c.in = append(c.in, s.data...)
	case segEnd:
		c.ended = true
	case segReset:
		if c.err, c.discarded = eCONNRESET, true; c.ended {
			c.err = ePIPE
		}
	case segCredit:
		c.unread -= int(s.a)<<16 | int(s.b)
		c.stopTimer()
	}
	c.net.wake()
}

// Closed implements env.Handler.
func (c *conn) Closed(_ env.Conn, err error) {
	switch {
	case c.err != 0:
	case c.ended:
		c.err = ePIPE
	case errors.Is(err, env.ErrClosed):
		c.ended, c.err = true, ePIPE
	case errors.Is(err, env.ErrRefused):
		c.err = eCONNREFUSED
	case errors.Is(err, env.ErrUnreachable):
		c.err = eTIMEDOUT
	default:
		c.err = eCONNRESET
	}
	c.net.wake()
}

func (c *conn) readable() bool { return len(c.in) > 0 || c.ended || c.readShut || c.err != 0 }
func (c *conn) writable() bool { return c.err != 0 || c.open && c.unread < window }

// read takes received bytes, though not always all that would fit into p.
func (c *conn) read(p []byte) (int, errno) {
	switch {
	case len(c.in) > 0:
		n := copy(p, c.net.segments.arrived(c.in))
		if c.in = c.in[n:]; len(c.in) == 0 {
			c.in = nil
		}
		if c.credit += n; c.credit >= window/4 {
			_ = c.link.Send(&segment{kind: segCredit, a: uint16(c.credit >> 16), b: uint16(c.credit)})
			c.credit = 0
		}
		return n, 0
	case c.ended, c.readShut:
		return 0, 0
	case c.err != 0:
		return 0, c.err
	}
	return 0, eAGAIN
}

func (c *conn) write(p []byte) (int, errno) {
	switch {
	case c.err == ePIPE && !c.shut && !c.discarded:
		// TCP learns that the peer has closed only from the reset that answers this write.
		c.discarded = true
		return min(len(p), window), 0
	case c.err != 0:
		return 0, c.err
	case c.shut:
		return 0, ePIPE
	case !c.writable():
		c.awaitWindow()
		return 0, eAGAIN
	}
	p = p[:min(len(p), window-c.unread)]
	if c.link.Send(&segment{kind: segData, data: slices.Clone(p)}) != nil {
		return 0, ePIPE
	}
	c.unread += len(p)
	return len(p), 0
}

// shutdown tells the peer that no more data follows.
func (c *conn) shutdown() {
	if !c.shut {
		c.shut = true
		_ = c.link.Send(&segment{kind: segEnd})
	}
}

// close ends the connection, with a reset if data is unread.
func (c *conn) close() {
	c.stopTimer()
	if len(c.in) > 0 || c.abortive {
		_ = c.link.Send(&segment{kind: segReset})
	} else {
		c.shutdown()
	}
	c.link.Close()
}

// sockAccept(fd, flags, *new fd) returns the next connection, which inherits the listener's options.
func sockAccept(g *guest, m api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || f.kind != listener {
		return eBADF
	}
	if len(f.port.queue) == 0 {
		return eAGAIN
	}
	c := f.port.queue[0]
	f.port.queue = f.port.queue[1:]
	g.env.Probe(probeAccepted)
	accepted := &file{kind: stream, conn: c, options: maps.Clone(f.options)}
	accepted.applyOptions()
	return g.add(m, a[2], accepted)
}

// sockShutdown(fd, how)
func sockShutdown(g *guest, _ api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || f.kind != stream {
		return eBADF
	}
	if a[1]&1 != 0 {
		f.conn.readShut = true
	}
	if a[1]&2 != 0 {
		f.conn.shutdown()
	}
	return 0
}

// sockResetOnClose(fd, reset?)
func sockResetOnClose(g *guest, _ api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || f.kind != stream {
		return eBADF
	}
	f.conn.abortive = a[1] != 0
	return 0
}

// sockDialed(fd) tells how a dialled connection came out.
func sockDialed(g *guest, _ api.Memory, a []uint64) errno {
	f := g.file(a[0])
	if f == nil || f.kind != stream {
		return eBADF
	}
	if f.conn.open {
		g.env.Probe(probeDialed)
		return 0
	}
	return f.conn.err
}

// put writes the address and the port into six bytes.
func (at place) put(p []byte) {
	copy(p, at.address[:])
	binary.LittleEndian.PutUint16(p[4:], at.port)
}
