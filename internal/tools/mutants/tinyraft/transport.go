package main

import (
	"encoding/binary"
	"fmt"

	"simulacrum/sim/env"
)

// Kinds of messages. kindNames has those that nodes send to each other.
const (
	msgVote = iota
	msgGranted
	msgDenied
	msgAppend
	msgAccepted
	msgRejected
	msgRead
	msgWrite
	msgDone
	msgNotLeader
)

var kindNames = []string{"vote", "granted", "denied", "append", "accepted", "rejected"}

// message is a request or a response, of a node or of a client.
type message struct {
	kind, from, term int
	// index and logTerm name the candidate's last entry, or the entry that precedes an append. In the
	// response to an append, index is the last entry that matches, or that may match.
	index, logTerm int
	commit         int
	// id matches a response to its request. It is also the value of a write, and the round of an append.
	id    int
	entry // of an append, unless its term is 0; its value is also the result of a read
}

const messageFields = 9

func (m *message) fields() [messageFields]*int {
	return [...]*int{&m.kind, &m.from, &m.term, &m.index, &m.logTerm, &m.commit, &m.id, &m.entry.term, &m.value}
}

// Size implements env.Message.
func (m *message) Size() int { return 4 * messageFields }

// Encode implements env.Message.
func (m *message) Encode(b []byte) []byte {
	for _, field := range m.fields() {
		b = binary.BigEndian.AppendUint32(b, uint32(*field))
	}
	return b
}

// transport sends one-way messages, and redials a connection that has broken.
type transport struct {
	e       env.Env
	conns   map[string]env.Conn // looked up only
	deliver func(env.Conn, message)
}

func newTransport(e env.Env, deliver func(env.Conn, message)) *transport {
	return &transport{e: e, conns: map[string]env.Conn{}, deliver: deliver}
}

// send ignores errors, since senders handle them like lost messages.
func (t *transport) send(to string, m message) {
	if t.conns[to] == nil {
		t.conns[to] = t.e.Dial(to, t)
	}
	t.conns[to].Send(&m)
}

// Decode implements env.Handler.
func (t *transport) Decode(b []byte) (env.Message, error) {
	m := &message{}
	if len(b) != m.Size() {
		return nil, fmt.Errorf("a message has %d bytes, want %d", len(b), m.Size())
	}
	for i, field := range m.fields() {
		*field = int(binary.BigEndian.Uint32(b[4*i:]))
	}
	return m, nil
}

// Receive implements env.Handler.
func (t *transport) Receive(conn env.Conn, m env.Message) { t.deliver(conn, *m.(*message)) }

// Closed implements env.Handler.
func (t *transport) Closed(conn env.Conn, _ error) {
	if t.conns[conn.Peer()] == conn {
		delete(t.conns, conn.Peer())
	}
}
