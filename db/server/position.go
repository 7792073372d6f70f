package server

import (
	"fmt"

	"simulacrum/db/codec"
	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

// The messages of rollbackGuard. They need no cluster version, because a build that does not know
// them drops the first and refuses the second.
var (
	positionKind = &rpc.Kind{ID: 28, Name: "position", Class: rpc.Raft,
		Request: func(r *codec.Reader) env.Message { return decodePosition(r) }}
	recallKind = &rpc.Kind{ID: 29, Name: "recall", Class: rpc.System,
		Request: positionKind.Request, Response: decodeRecollection}
)

// position records how far the engines of a node were durable. A request to recall has only the node.
type position struct {
	Node kv.NodeID
	Run  uint64
	Seqs []uint64 // by disk
}

// Size implements env.Message.
func (m *position) Size() int {
	n := codec.SizeVarint(int64(m.Node)) + codec.SizeUvarint(m.Run)
	for _, seq := range m.Seqs {
		n += codec.SizeUvarint(seq)
	}
	return n
}

// Encode implements env.Message. The sequence numbers fill the rest of the message.
func (m *position) Encode(b []byte) []byte {
	b = codec.AppendUvarint(codec.AppendVarint(b, int64(m.Node)), m.Run)
	for _, seq := range m.Seqs {
		b = codec.AppendUvarint(b, seq)
	}
	return b
}

// maxPositionDisks limits what decodePosition allocates.
const maxPositionDisks = 256

func decodePosition(r *codec.Reader) *position {
	m := &position{Node: kv.NodeID(r.Int32()), Run: r.Uvarint()}
	for r.Len() > 0 && r.Err() == nil && len(m.Seqs) < maxPositionDisks {
		m.Seqs = append(m.Seqs, r.Uvarint())
	}
	return m
}

// String prints the message for traces.
func (m *position) String() string { return fmt.Sprintf("position of n%d: %v", m.Node, m.Seqs) }

// recollection is what a peer knows of the node that asks. Unknown fields are zero.
type recollection struct {
	From     kv.NodeID
	Address  string
	Position position
}

// Size implements env.Message.
func (m *recollection) Size() int { return len(m.Encode(nil)) }

// Encode implements env.Message.
func (m *recollection) Encode(b []byte) []byte {
	return m.Position.Encode(codec.AppendString(codec.AppendVarint(b, int64(m.From)), m.Address))
}

func decodeRecollection(r *codec.Reader) env.Message {
	return &recollection{From: kv.NodeID(r.Int32()), Address: string(r.View()), Position: *decodePosition(r)}
}

// String prints the message for traces.
func (m *recollection) String() string { return fmt.Sprintf("n%d recalls %s", m.From, &m.Position) }
