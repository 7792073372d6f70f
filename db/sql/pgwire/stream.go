package pgwire

import (
	"fmt"

	"simulacrum/db/codec"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

// StreamKind is the kind of streams that carry the bytes of a client, and those for it.
var StreamKind = &rpc.Kind{
	ID: 33, Name: "postgres client", Class: rpc.Default,
	Request:  func(r *codec.Reader) env.Message { return decodeBytes(r) },
	Response: func(r *codec.Reader) env.Message { return decodeBytes(r) },
}

// Bytes is a piece of what a client sends, or is sent. Where it is cut means nothing.
type Bytes struct{ Data []byte }

// Size implements env.Message.
func (m *Bytes) Size() int { return codec.SizeBytes(m.Data) }

// Encode implements env.Message.
func (m *Bytes) Encode(b []byte) []byte { return codec.AppendBytes(b, m.Data) }

// String prints the message for traces.
func (m *Bytes) String() string { return fmt.Sprintf("%d bytes of a postgres client", len(m.Data)) }

func decodeBytes(r *codec.Reader) *Bytes { return &Bytes{Data: r.Bytes()} }
