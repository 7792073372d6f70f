package guest

import (
	"cmp"
	"slices"

	"github.com/tetratelabs/wazero/api"

	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// socket is a UDP port.
type socket struct {
	place
	reusesPort, reusesAddress bool // SO_REUSEPORT and SO_REUSEADDR when it was bound

	noFragments bool  // see optionMTUDiscover
	err         errno // that the next call returns
	peer        place // of a dialled socket, which hears no other; zero: none
	queue       []datagram
	queued      int // bytes, with datagramCost for each
}

type datagram struct {
	from place
	to   Address
	data []byte
}

const (
	maxDatagram = 65_507
	// socketBuffer is how many bytes may wait at a socket; it drops the datagrams beyond. Each counts datagramCost more than it has.
	socketBuffer = 256 << 10
	datagramCost = 256
)

// datagramNetwork is the part of network.Endpoint that env.Env lacks.
type datagramNetwork interface {
	SendDatagram(peer string, d network.Datagram)
	ListenDatagrams(receive func(from string, m env.Message) bool)
}

// listenDatagrams connects the ports to the datagrams of the network, if the environment has them.
func (n *ports) listenDatagrams() {
	e := n.env
	for {
		if endpoint, ok := e.(datagramNetwork); ok {
			n.endpoint = endpoint
			break
		}
		wrapper, ok := e.(interface{ Unwrap() env.Env })
		if !ok {
			return
		}
		e = wrapper.Unwrap()
	}
	n.endpoint.ListenDatagrams(func(from string, m env.Message) bool {
		s := m.(*segment)
		defer n.wake()
		return n.deliver(place{n.hosts.Address(from), s.b}, place{n.own(), s.a}, s.data)
	})
}

// socket returns a UDP socket that overlaps with a place, or nil.
func (n *ports) socket(at place) *socket {
	for _, s := range n.sockets {
		if s.overlaps(at) {
			return s
		}
	}
	return nil
}

func (n *ports) unbind(s *socket) {
	n.sockets = slices.DeleteFunc(n.sockets, func(o *socket) bool { return o == s })
}

func (s *socket) connected() bool { return s.peer != place{} }

// connect sets the only peer of a socket.
func (n *ports) connect(s *socket, to place) { s.place, s.peer = n.route(s.place, to) }

// takeError returns and clears the socket's pending error.
func (s *socket) takeError() (e errno) {
	e, s.err = s.err, 0
	return e
}

// send sends a datagram without waiting. A closed port is reported by a later call, if the socket is
// connected.
func (g *guest) send(s *socket, source Address, to place, p []byte) errno {
	n := &g.net
	from, to := n.route(place{source, s.port}, to)
	switch peer, known := n.hosts.names[to.address]; {
	case len(p) > maxDatagram:
		return eMSGSIZE
	case s.err != 0:
		return s.takeError()
	case to == place{localhost(), 0}:
		return eDESTADDRREQ
	case to == nameServer():
		g.queryNameServer(s, p)
	case n.isLocal(to.address):
		if !n.deliver(from, to, slices.Clone(p)) && s.connected() {
			s.err = eCONNREFUSED
		}
	case !known:
		return g.unreachable(to)
	case s.noFragments && len(p) > network.MaxUnfragmented:
		return eMSGSIZE
	case n.endpoint == nil:
		return g.unsupported("UDP between machines")
	case n.hosts.services[peer] == nil: // a service has no UDP ports
		n.sendRemote(s, peer, to, p)
	}
	return 0
}

// sendRemote sends a datagram to another machine.
func (n *ports) sendRemote(s *socket, peer string, to place, p []byte) {
	d := network.Datagram{Message: &segment{kind: segDatagram, a: to.port, b: s.port, data: slices.Clone(p)}, Payload: len(p)}
	if s.connected() {
		d.Refused = func() {
			s.err = eCONNREFUSED
			n.wake()
		}
	}
	n.endpoint.SendDatagram(peer, d)
}

// deliver passes a datagram to its socket, and reports whether there is one. As on Linux, a connected
// socket comes before one that is only bound, and of equal ones the newest gets all unless they share
// the port with SO_REUSEPORT.
func (n *ports) deliver(from, to place, data []byte) bool {
	best := bestMatches(n.sockets, func(s *socket) int {
		switch {
		case !s.overlaps(to), s.connected() && s.peer != from:
			return noMatch
		case s.connected():
			return connectedMatch
		}
		return s.match()
	})
	if len(best) == 0 {
		return false
	}
	s := best[len(best)-1]
	if s.reusesPort {
		s = best[n.share(from, len(best))]
	}
	s.enqueue(datagram{from, to.address, data})
	return true
}

// enqueue drops the datagram if the socket's buffer is full.
func (s *socket) enqueue(d datagram) {
	if size := s.queued + len(d.data) + datagramCost; size <= socketBuffer {
		s.queue, s.queued = append(s.queue, d), size
	}
}

// receive takes the oldest datagram, and drops what of it p has no room for.
func (s *socket) receive(p []byte) (int, place, errno) {
	if len(s.queue) == 0 {
		return 0, place{}, cmp.Or(s.takeError(), eAGAIN)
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
