package rpc

import (
	"time"

	"simulacrum/sim/env"
)

// server is a Node as the handler of connections that peers made. It keeps state only for
// those that it watches, and one window for each peer.
type server Node

// Decode implements env.Handler.
func (s *server) Decode(b []byte) (env.Message, error) { return (*Node)(s).decode(b) }

// Closed implements env.Handler. The requests of the connection continue, since their effect may be
// wanted and their deadlines bound them.
func (s *server) Closed(c env.Conn, err error) {
	if a := s.accepted[c]; a != nil {
		breakAll(a.streams, c.Peer(), err)
		a.stop()
	}
	if w := (*Node)(s).windowOf(c); w != nil {
		s.peers[c.Peer()].replies = nil
	}
	delete(s.parts, c)
	(*Node)(s).reportClosed(c)
}

// OnClosed makes the node call f when a connection that a peer has dialed ends, and again for each
// answer that is too late for it. A busy node may start a request's handler only after the first call.
// A half-open connection ends only if it has streams, or has carried a request of a Watched kind.
func (n *Node) OnClosed(f func(peer string)) { n.onClosed = f }

func (n *Node) reportClosed(c env.Conn) {
	if n.onClosed != nil && !n.stopped {
		n.onClosed(c.Peer())
	}
}

// sendAnswer sends the answer to a request, or reports that its connection has ended.
func (n *Node) sendAnswer(c env.Conn, f *frame) {
	if n.reply(c, f) != nil {
		n.reportClosed(c)
	}
}

// Receive implements env.Handler. It answers pings, and passes other frames to their handlers.
func (s *server) Receive(c env.Conn, m env.Message) {
	n := (*Node)(s)
	f, ok := m.(*frame)
	if !ok || n.stopped {
		c.Close()
		return
	}
	// A ping gets a response even if its clock reading is refused, so that the sender can detect
	// that its clock is far ahead. It has no other effect.
	err := n.ratchet(f)
	if err != nil && f.typ != framePing {
		c.Close()
		return
	}
	if err == nil && f.typ == framePing && f.id == firstPing {
		n.endBackoff(c.Peer())
	}
	if a := n.accepted[c]; a != nil {
		a.heardAt = n.e.Mono()
	}
	if f, err = n.assemble(c, f); err != nil {
		c.Close()
	}
	if err != nil || f == nil {
		return
	}
	switch f.typ {
	case frameOpen:
		a := n.accept(c)
		s := &Stream{n: n, kind: n.kinds[f.kind], peer: c.Peer(), id: f.id, served: a, credit: streamWindow}
		a.streams = append(a.streams, s)
		n.serveStream(s, f)
	case frameData, frameCredit, frameClose:
		if a := n.accepted[c]; a != nil {
			if s := find(a.streams, f.id); s != nil {
				s.receive(f)
			}
		}
	case framePing:
		if f.id&serverMark != 0 {
			n.receiveEcho(c, f.id)
			return
		}
		n.transmit(c, &frame{typ: framePong, id: f.id, wall: n.e.Wall()})
	case frameRequest:
		if k := n.kinds[f.kind]; k != nil && k.Watched {
			n.accept(c).lasting = true
		}
		n.receiveRequest(c, f)
	case frameOneway:
		if h := n.oneways[f.kind]; h != nil {
			h(c.Peer(), f.payload)
		}
	default:
		c.Close()
	}
}

// admit starts a task for a request, or refuses it at once. c is nil if the request
// is this node's own.
func (n *Node) admit(c env.Conn, f *frame) {
	if n.handlers[f.kind] == nil {
		n.reject(c, f.id, rejectUnknownKind)
		return
	}
	k := n.kinds[f.kind]
	size := int64(f.payloadSize())
	l := n.loadOf(f)
	if l.calls >= n.maxCalls && !l.unlimited || l.bytes+size > n.maxBytes && l.calls > 0 {
		n.stats.Overloaded++
		n.e.Probe(ProbeOverloaded)
		n.reject(c, f.id, rejectOverloaded)
		return
	}
	l.calls++
	l.bytes += size
	n.e.Memory(size)
	var deadline time.Duration
	if f.timeout > 0 {
		deadline = n.e.Mono() + f.timeout
	}
	n.e.Go(k.Name, func(t env.Task) {
		n.serve(t, c, f, deadline)
		l.calls--
		l.bytes -= size
		n.e.Memory(-size)
	})
}

// serve handles one request in its task.
func (n *Node) serve(t env.Task, c env.Conn, f *frame, deadline time.Duration) {
	if deadline > 0 && n.e.Mono() >= deadline {
		n.stats.Expired++
		n.e.Probe(ProbeExpired)
		n.reject(c, f.id, rejectExpired)
		return
	}
	n.stats.Served++
	t.SetDeadline(deadline)
	from := n.name
	if c != nil {
		from = c.Peer()
	}
	answer := n.handlers[f.kind](t, from, f.payload)
	reply := &frame{typ: frameResponse, kind: f.kind, id: f.id, payload: answer}
	switch {
	case answer == nil || reply.payloadSize() > maxPayload:
		n.reject(c, f.id, rejectNoAnswer)
	case c == nil:
		n.finish(nil, f.id, answer, nil)
	default:
		n.answer(c, f, reply)
	}
}

func (n *Node) reject(c env.Conn, id uint64, code rejection) {
	if c == nil {
		n.finish(nil, id, nil, code.err(n.name))
		return
	}
	n.transmit(c, &frame{typ: frameReject, id: id, code: code})
}
