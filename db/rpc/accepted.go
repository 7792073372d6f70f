package rpc

import (
	"time"

	"simulacrum/sim/env"
)

// accepted is a peer's connection that the server watches for silence, because it keeps state for that
// peer. Without that, a half-open connection would never end.
type accepted struct {
	n       *Node
	conn    env.Conn
	streams []*Stream
	// lasting is set after a request of a Watched kind. Otherwise the watch ends with the last stream.
	lasting bool
	heardAt time.Duration
	timer   env.Timer
}

// silence returns how long a peer that pings its connection may send nothing.
func (n *Node) silence() time.Duration { return 2*n.pingInterval + n.pingTimeout }

// accept begins to watch a connection, unless the server already does.
func (n *Node) accept(c env.Conn) *accepted {
	a := n.accepted[c]
	if a == nil {
		if n.accepted == nil {
			n.accepted = make(map[env.Conn]*accepted)
		}
		a = &accepted{n: n, conn: c, heardAt: n.e.Mono()}
		n.accepted[c] = a
		a.watch(n.silence())
	}
	return a
}

// watch closes the connection if it has been silent for too long after d.
func (a *accepted) watch(d time.Duration) {
	a.timer = a.n.e.After(d, "rpc stream: silence", func() {
		left := a.heardAt + a.n.silence() - a.n.e.Mono()
		if left > 0 {
			a.watch(left)
			return
		}
		if len(a.streams) > 0 {
			a.n.e.Probe(ProbeStreamSilent)
		}
		a.conn.Close()
		(*server)(a.n).Closed(a.conn, ErrPingTimeout)
	})
}

// remove forgets a stream that has ended.
func (a *accepted) remove(s *Stream) {
	if a.streams = without(a.streams, s); len(a.streams) == 0 && !a.lasting {
		a.stop()
	}
}

// stop ends the watch.
func (a *accepted) stop() {
	a.n.e.Stop(a.timer)
	delete(a.n.accepted, a.conn)
}
