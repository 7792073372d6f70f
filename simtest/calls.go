package simtest

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode"
	"unicode/utf8"

	"simulacrum/sim/env"
)

// Calls sends requests to other endpoints and answers theirs, for systems that bring no protocol of their own: bytes there, bytes
// back. A request is carried out at most once. Each peer has one connection, which is made when it is needed.
type Calls struct {
	e       env.Env
	serve   func(t env.Task, from string, request []byte) ([]byte, error)
	peers   map[string]*peer // looked up only
	last    uint64
	waiting map[uint64]*env.Promise[[]byte] // looked up only
}

// ErrRefused wraps the text of an error that the other end's handler returned.
var ErrRefused = errors.New("refused")

// maxRequest bounds a request and an answer, in bytes.
const maxRequest = 32 << 20

// NewCalls gives an incarnation its calls. serve answers requests, each in a task of its own; nil: it has none to answer.
func NewCalls(e env.Env, serve func(t env.Task, from string, request []byte) ([]byte, error)) *Calls {
	c := &Calls{e: e, serve: serve, peers: map[string]*peer{}, waiting: map[uint64]*env.Promise[[]byte]{}}
	if serve != nil {
		e.Listen(func(env.Conn) env.Handler { return &peer{calls: c} })
	}
	return c
}

// Call sends a request and waits for the answer, at most limit. An error that wraps ErrRefused is the other end's own; after any other
// the request may have been carried out, or may yet be.
func (c *Calls) Call(t env.Task, to string, request []byte, limit time.Duration) ([]byte, error) {
	if len(request) > maxRequest {
		return nil, fmt.Errorf("a request of %d bytes: at most %d are sent", len(request), maxRequest)
	}
	p := c.peers[to]
	if p == nil {
		p = &peer{calls: c, name: to}
		p.conn = c.e.Dial(to, p)
		c.peers[to] = p
	}
	c.last++
	id, answer := c.last, &env.Promise[[]byte]{}
	c.waiting[id] = answer
	p.open = append(p.open, id)
	defer delete(c.waiting, id)
	if err := p.conn.Send(&packet{kind: asks, id: id, data: request}); err != nil {
		return nil, err
	}
	return answer.Wait(t, "answer", limit)
}

// peer is one end of a connection.
type peer struct {
	calls *Calls
	name  string // "": the other end has dialled
	conn  env.Conn
	open  []uint64 // requests sent on it, in order
}

// Decode implements env.Handler.
func (p *peer) Decode(b []byte) (env.Message, error) {
	if len(b) < 9 || b[0] > refuses {
		return nil, fmt.Errorf("a message of %d bytes is none of simtest.Calls", len(b))
	}
	return &packet{kind: b[0], id: binary.BigEndian.Uint64(b[1:]), data: append([]byte(nil), b[9:]...)}, nil
}

// Receive implements env.Handler.
func (p *peer) Receive(conn env.Conn, m env.Message) {
	in, c := m.(*packet), p.calls
	if in.kind != asks {
		if i := slices.Index(p.open, in.id); i >= 0 {
			p.open = slices.Delete(p.open, i, i+1)
		}
		if w := c.waiting[in.id]; w != nil && in.kind == answers {
			w.Resolve(in.data, nil)
		} else if w != nil {
			w.Resolve(nil, fmt.Errorf("%w: %s", ErrRefused, in.data))
		}
		return
	}
	if c.serve == nil {
		conn.Send(&packet{kind: refuses, id: in.id, data: []byte("it answers no requests")})
		return
	}
	c.e.Go("request", func(t env.Task) {
		data, err := c.serve(t, conn.Peer(), in.data)
		out := &packet{kind: answers, id: in.id, data: data}
		if err != nil {
			out.kind, out.data = refuses, []byte(err.Error())
		}
		conn.Send(out) // a connection that broke meanwhile has told the caller
	})
}

// Closed implements env.Handler.
func (p *peer) Closed(_ env.Conn, err error) {
	if p.name != "" {
		delete(p.calls.peers, p.name)
	}
	for _, id := range p.open {
		if w := p.calls.waiting[id]; w != nil {
			w.Resolve(nil, err)
		}
	}
}

// Kinds of packets.
const (
	asks byte = iota
	answers
	refuses
)

// packet is a request or an answer.
type packet struct {
	kind byte
	id   uint64
	data []byte
}

// maxShownBytes is how much of a packet's data traces and reports show.
const maxShownBytes = 200

// String describes the packet in traces and reports. Data that is not text is shown in hexadecimal.
func (m *packet) String() string {
	kind := [...]string{asks: "request", answers: "answer to", refuses: "refusal of"}[m.kind]
	if len(m.data) == 0 {
		return fmt.Sprintf("%s %d", kind, m.id)
	}
	format := "%s %d: %.*s"
	if !utf8.Valid(m.data) || bytes.ContainsFunc(m.data, unicode.IsControl) {
		format = "%s %d: 0x%.*x"
	}
	return fmt.Sprintf(format, kind, m.id, maxShownBytes, m.data)
}

// Size implements env.Message.
func (m *packet) Size() int { return 9 + len(m.data) }

// Encode implements env.Message.
func (m *packet) Encode(b []byte) []byte {
	return append(binary.BigEndian.AppendUint64(append(b, m.kind), m.id), m.data...)
}
