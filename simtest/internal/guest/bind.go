package guest

import (
	"slices"

	"github.com/tetratelabs/wazero/api"
)

// placeAt reads the arguments *address and port.
func placeAt(m api.Memory, a []uint64) place { return place{Address(view(m, a[0], 4)), uint16(a[1])} }

// sockOpen(*fd) creates a socket, which sockAttach binds. In between the program can set options.
func sockOpen(g *guest, m api.Memory, a []uint64) errno {
	return g.add(m, a[0], &file{kind: unconnected})
}

// sockAttach(fd, datagrams?, *local address, port, connect?, *remote address, port) binds a new
// socket, and then listens or connects. A TCP connection is writable once it is open or has failed.
func sockAttach(g *guest, m api.Memory, a []uint64) errno {
	f, local, remote := g.file(a[0]), placeAt(m, a[2:]), placeAt(m, a[5:])
	switch udp, connect := a[1] != 0, a[4] != 0; {
	case f == nil || f.kind != unconnected:
		return eBADF
	case !g.net.isLocal(local.address):
		return eADDRNOTAVAIL
	case udp:
		e := g.net.bind(f, local)
		if e == 0 && connect {
			g.net.connect(f.socket, remote)
		}
		return e
	case connect:
		return g.dial(f, local, remote)
	}
	return g.net.listen(f, local)
}

// listen makes f a listener. Port 0 asks for any free port.
func (n *ports) listen(f *file, at place) errno {
	if !n.isLocal(at.address) {
		return eADDRNOTAVAIL
	}
	if at.port == 0 {
		at.port = n.free()
	}
	if other := n.find(at); other != nil && !(other.reusable && f.reusesPort()) {
		return eADDRINUSE
	}
	f.kind, f.port = listener, &port{place: at, reusable: f.reusesPort()}
	n.open = append(n.open, f.port)
	n.reportBound(at.port)
	return 0
}

func (n *ports) reportBound(port uint16) {
	if n.bound != nil {
		n.bound(port)
	}
}

// bind makes f a UDP socket. Port 0 asks for any free port. Two sockets can share a port only if they
// have the same option for that.
func (n *ports) bind(f *file, at place) errno {
	if at.port == 0 {
		at.port = n.free()
	}
	s := &socket{place: at, reusesPort: f.reusesPort(), reusesAddress: f.options[optionReuseAddress] != 0}
	conflicts := func(o *socket) bool {
		shared := o.reusesPort && s.reusesPort || o.reusesAddress && s.reusesAddress
		return o.overlaps(at) && !shared
	}
	if slices.ContainsFunc(n.sockets, conflicts) {
		return eADDRINUSE
	}
	f.kind, f.socket = datagrams, s
	f.applyOptions()
	n.sockets = append(n.sockets, f.socket)
	n.reportBound(at.port)
	return 0
}

// dial makes f a TCP connection, with the options that it already has.
func (g *guest) dial(f *file, from, to place) errno {
	if from.port != 0 && g.net.find(from) != nil && !f.reusesPort() {
		return eADDRINUSE
	}
	c, e := g.net.dial(from, to)
	if e != 0 {
		return g.unreachable(to)
	}
	f.kind, f.conn = stream, c
	f.applyOptions()
	return 0
}

// unreachable reports an address outside of the simulation, and returns its error.
func (g *guest) unreachable(to place) errno {
	g.reportLimit(LimitInternet, to.address.String())
	return eHOSTUNREACH
}

// socketPlace returns the local or the remote end of a socket.
func (g *guest) socketPlace(fd uint64, remote bool) (place, errno) {
	switch f := g.file(fd); {
	case f == nil:
		return place{}, eBADF
	case f.kind == stream && remote:
		return f.conn.peer, 0
	case f.kind == stream:
		return f.conn.local, 0
	case f.kind == datagrams && !remote:
		return f.socket.place, 0
	case f.kind == datagrams && f.socket.connected():
		return f.socket.peer, 0
	case f.kind == listener && !remote:
		return f.port.place, 0
	}
	return place{}, eNOTCONN
}

// sockAddress(fd, remote?, *address and port)
func sockAddress(g *guest, m api.Memory, a []uint64) errno {
	at, e := g.socketPlace(a[0], a[1] != 0)
	at.put(view(m, a[2], 6))
	return e
}
