package guest

import (
	"slices"

	"github.com/tetratelabs/wazero/api"

	"simulacrum/sim/env"
)

// socket is a UDP port. Datagrams to one machine share a connection of the simulated network: its faults delay them, and lose those that are
// under way when it breaks. None arrives twice.
type socket struct {
	port   uint16
	peer   place // of a dialled socket, which hears no other; zero: none
	queue  []datagram
	queued int // bytes, with datagramCost for each
}

type datagram struct {
	from place
	data []byte
}

const (
	maxDatagram = 65_507
	// socketBuffer is how many bytes may wait at a socket; it drops the datagrams beyond. Each counts datagramCost more than it has.
	socketBuffer = 256 << 10
	datagramCost = 256
)

// route is the connection over which datagrams leave for one machine. It implements env.Handler.
type route struct {
	link   env.Conn
	broken bool
}

// Decode implements env.Handler.
func (r *route) Decode(b []byte) (env.Message, error) { return decode(b) }

// Receive implements env.Handler. Answers come by a route of the peer's.
func (r *route) Receive(env.Conn, env.Message) {}

// Closed implements env.Handler.
func (r *route) Closed(env.Conn, error) { r.broken = true }

func (n *ports) socket(port uint16) *socket {
	for _, s := range n.sockets {
		if s.port == port {
			return s
		}
	}
	return nil
}

func (n *ports) unbind(s *socket) {
	n.sockets = slices.DeleteFunc(n.sockets, func(o *socket) bool { return o == s })
}

// send never waits, and does not tell whether the datagram arrives.
func (n *ports) send(from *socket, to place, p []byte) errno {
	peer, ok := n.hosts.names[n.resolve(to).address]
	if !ok {
		return eHOSTUNREACH
	}
	if len(p) > maxDatagram {
		return eMSGSIZE
	}
	if n.hosts.services[peer] != nil { // it has no UDP ports
		return 0
	}
	r := n.routes[peer]
	if r == nil || r.broken {
		if n.routes == nil {
			n.routes = map[string]*route{}
		}
		r = &route{}
		r.link, n.routes[peer] = n.env.Dial(peer, r), r
	}
	_ = r.link.Send(&segment{kind: segDatagram, a: to.port, b: from.port, data: slices.Clone(p)})
	return 0
}

func (n *ports) deliver(peer string, m *segment) {
	s, from := n.socket(m.a), place{n.hosts.Address(peer), m.b}
	if s == nil || s.peer != (place{}) && s.peer != from || s.queued+len(m.data)+datagramCost > socketBuffer {
		return
	}
	s.queue, s.queued = append(s.queue, datagram{from, m.data}), s.queued+len(m.data)+datagramCost
}

// receive takes the oldest datagram, and drops what of it p has no room for.
func (s *socket) receive(p []byte) (int, place, errno) {
	if len(s.queue) == 0 {
		return 0, place{}, eAGAIN
	}
	d := s.queue[0]
	s.queue, s.queued = s.queue[1:], s.queued-len(d.data)-datagramCost
	return copy(p, d.data), d.from, 0
}

// socket is that of a descriptor, or nil.
func (g *guest) socket(fd uint64) *socket {
	if f := g.file(fd); f != nil {
		return f.socket
	}
	return nil
}

// sockBind(port, *fd) opens a UDP port; 0: any
func sockBind(g *guest, m api.Memory, a []uint64) errno {
	s := &socket{port: uint16(a[0])}
	if s.port == 0 {
		s.port = g.net.free()
	}
	if g.net.socket(s.port) != nil {
		return eADDRINUSE
	}
	g.net.sockets = append(g.net.sockets, s)
	return g.add(m, a[1], &file{kind: datagrams, socket: s})
}

// sockAim(fd, *address, port) gives a UDP socket its only peer.
func sockAim(g *guest, m api.Memory, a []uint64) errno {
	s := g.socket(a[0])
	if s == nil {
		return eBADF
	}
	s.peer = g.net.resolve(place{Address(view(m, a[1], 4)), uint16(a[2])})
	return 0
}

// sockSend(fd, *address, port, *bytes, n)
func sockSend(g *guest, m api.Memory, a []uint64) errno {
	s := g.socket(a[0])
	if s == nil {
		return eBADF
	}
	return g.net.send(s, place{Address(view(m, a[1], 4)), uint16(a[2])}, view(m, a[3], a[4]))
}

// sockReceive(fd, *bytes, n, *address and port, *received)
func sockReceive(g *guest, m api.Memory, a []uint64) errno {
	s := g.socket(a[0])
	if s == nil {
		return eBADF
	}
	n, from, e := s.receive(view(m, a[1], a[2]))
	from.put(view(m, a[3], 6))
	putUint32(m, a[4], uint32(n))
	return e
}

// ownAddress(*address)
func ownAddress(g *guest, m api.Memory, a []uint64) errno {
	own := g.net.own()
	copy(view(m, a[0], 4), own[:])
	return 0
}
