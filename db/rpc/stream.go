package rpc

import (
	"errors"
	"fmt"
	"sort"

	"simulacrum/sim/env"
)

// Stream is a conversation on the connection between two nodes: messages in both directions, in order, each
// once, until one end closes it or the connection breaks. The sender waits when the other end has
// streamWindow bytes that its reader has not taken.
type Stream struct {
	n    *Node
	kind *Kind
	peer string
	id   uint64
	// The way to the other end: one of these.
	dialled *conn             // this end has opened it
	served  *accepted         // the other end has
	local   *Stream           // both are on this node
	coming  env.Queue[*frame] // from there

	in      env.Queue[*frame]
	owed    int64 // bytes taken that the other end has not been told of
	credit  int64 // bytes that may be sent
	waiting []env.Task
	err     error // why it is over; what has arrived can still be taken
	onEnd   func()
}

// streamWindow is how many bytes of messages may be under way in one direction, or wait to be taken. The message that crosses the
// limit is let through. Both ends must agree on it.
const streamWindow = 256 << 10

// ErrStreamClosed is how a stream ends that the other end, or this one, has closed.
var ErrStreamClosed = errors.New("stream closed")

// StreamHandler serves a stream in a task of its own. The stream is closed when it returns.
type StreamHandler func(t env.Task, from string, s *Stream, first env.Message)

// HandleStreams has streams of kind k served by h. The kind's Request decodes what the opener sends, Response what the handler does.
func (n *Node) HandleStreams(k *Kind, h StreamHandler) {
	n.register(k)
	if n.streams == nil {
		n.streams = make(map[uint8]StreamHandler)
	}
	n.streams[k.ID] = h
}

// Open opens a stream with its first message. It does not wait for the other end: if that cannot be reached, or refuses, the
// stream ends with the reason, an *Error whose Sent is false if no handler ever saw it.
func (n *Node) Open(to string, k *Kind, first env.Message) (*Stream, error) {
	n.register(k)
	f := &frame{typ: frameOpen, kind: k.ID, payload: first}
	if f.payloadSize() > maxPayload {
		return nil, &Error{Peer: to, Cause: env.ErrTooLarge}
	}
	n.lastStream++
	f.id = n.lastStream
	s := &Stream{n: n, kind: k, peer: to, id: f.id, credit: streamWindow}
	if to == n.name {
		s.local = &Stream{n: n, kind: k, peer: to, id: f.id, credit: streamWindow, local: s}
		n.e.After(0, k.Name, func() { n.serveStream(s.local, f) })
		return s, nil
	}
	c, err := n.peer(to).links[k.Class].get()
	if err == nil {
		err = c.send(f)
	}
	if err != nil {
		return nil, &Error{Peer: to, Cause: err}
	}
	s.dialled = c
	c.streams = append(c.streams, s)
	return s, nil
}

// Peer is the other end's name.
func (s *Stream) Peer() string { return s.peer }

// Name is the same at both ends: the node that has opened the stream, and its number there.
func (s *Stream) Name() string {
	opener := s.n.name
	if s.served != nil {
		opener = s.peer
	}
	return fmt.Sprintf("%s/%d", opener, s.id)
}

// Send sends a message, when the other end has room for it.
func (s *Stream) Send(t env.Task, m env.Message) error {
	f := &frame{typ: frameData, kind: s.kind.ID, id: s.id, payload: m}
	if s.served != nil {
		f.typ = frameBack
	}
	if f.payloadSize() > maxPayload {
		return &Error{Peer: s.peer, Cause: env.ErrTooLarge}
	}
	if err := s.wait(t, "rpc stream: room", func() bool { return s.credit > 0 || s.err != nil }); err != nil {
		return err
	}
	if s.err != nil {
		return s.err
	}
	s.credit -= int64(f.payloadSize())
	return s.transmit(f)
}

// Recv takes the next message, and waits for one. When the other end has closed the stream, and all is taken, it returns ErrStreamClosed.
func (s *Stream) Recv(t env.Task) (env.Message, error) {
	if err := s.wait(t, "rpc stream: message", func() bool { return s.in.Len() > 0 || s.err != nil }); err != nil {
		return nil, err
	}
	f, ok := s.in.TryPop()
	if !ok {
		return nil, s.err
	}
	s.n.e.Memory(-int64(f.payloadSize()))
	s.owed += int64(f.payloadSize())
	if s.owed >= streamWindow/2 && s.err == nil {
		s.transmit(&frame{typ: frameCredit, id: s.id, credit: s.owed})
		s.owed = 0
	}
	return f.payload, nil
}

func (s *Stream) wait(t env.Task, label string, ready func() bool) error {
	for !ready() {
		s.waiting = append(s.waiting, t)
		if err := t.Park(label, -1); err != nil {
			return err
		}
	}
	return nil
}

func (s *Stream) wake() {
	all := s.waiting
	s.waiting = nil
	for _, t := range all {
		t.Wake()
	}
}

// Err is why the stream is over; nil while it is not.
func (s *Stream) Err() error { return s.err }

// OnEnd makes the stream call f when it ends, or now if it has ended. f must not wait.
func (s *Stream) OnEnd(f func()) {
	s.onEnd = f
	if s.err != nil {
		f()
	}
}

// Close ends the stream, and forgets what was not taken. The other end can still take what was sent before.
func (s *Stream) Close() {
	if s.err == nil {
		s.transmit(&frame{typ: frameClose, id: s.id})
		s.over(ErrStreamClosed)
	}
	for f, ok := s.in.TryPop(); ok; f, ok = s.in.TryPop() {
		s.n.e.Memory(-int64(f.payloadSize()))
	}
}

// transmit sends a frame to the other end.
func (s *Stream) transmit(f *frame) error {
	s.n.stats.Frames++
	switch {
	case s.dialled != nil:
		return s.dialled.send(f)
	case s.served != nil:
		return s.n.reply(s.served.conn, f)
	}
	other := s.local
	other.coming.Push(f)
	s.n.e.After(0, "rpc stream", func() {
		f, _ := other.coming.TryPop() // events of one instant may change places
		other.receive(f)
	})
	return nil
}

// receive takes in a frame of the other end.
func (s *Stream) receive(f *frame) {
	if s.err != nil {
		return
	}
	switch f.typ {
	case frameCredit:
		s.credit += f.credit
	case frameClose:
		err := ErrStreamClosed
		if f.code != 0 {
			err = f.code.err(s.peer)
		}
		s.over(err)
		return
	default:
		s.n.e.Memory(int64(f.payloadSize()))
		s.in.Push(f)
	}
	s.wake()
}

// over ends this side of the stream, and notifies its waiters and the function of OnEnd.
func (s *Stream) over(err error) {
	if s.err != nil {
		return
	}
	s.err = err
	switch {
	case s.dialled != nil:
		s.dialled.streams = without(s.dialled.streams, s)
	case s.served != nil:
		s.served.remove(s)
	}
	s.wake()
	if s.onEnd != nil {
		s.onEnd()
	}
}

// find returns the stream of a list, which ascends by ID; nil if it is over.
func find(list []*Stream, id uint64) *Stream {
	i := sort.Search(len(list), func(i int) bool { return list[i].id >= id })
	if i < len(list) && list[i].id == id {
		return list[i]
	}
	return nil
}

func without(list []*Stream, s *Stream) []*Stream {
	for i, o := range list {
		if o == s {
			return append(list[:i:i], list[i+1:]...)
		}
	}
	return list
}

// breakAll ends all streams of a connection that is over.
func breakAll(list []*Stream, peer string, err error) {
	for _, s := range append([]*Stream(nil), list...) {
		s.over(&Error{Peer: peer, Sent: true, Cause: err})
	}
}

// serveStream starts the handler of a new stream, or refuses it.
func (n *Node) serveStream(s *Stream, f *frame) {
	h := n.streams[f.kind]
	var l *load
	if h != nil {
		l = n.loadOf(f)
	}
	code := rejection(0)
	switch {
	case h == nil:
		code = rejectUnknownKind
	case l.calls >= n.maxCalls:
		code = rejectOverloaded
		n.stats.Overloaded++
		n.e.Probe(ProbeOverloaded)
	}
	if code != 0 {
		s.transmit(&frame{typ: frameClose, id: s.id, code: code})
		s.over(ErrStreamClosed)
		return
	}
	l.calls++
	n.e.Go(n.kinds[f.kind].Name, func(t env.Task) {
		h(t, s.peer, s, f.payload)
		s.Close()
		l.calls--
	})
}
