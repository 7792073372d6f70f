package rpc

import (
	"fmt"
	"slices"

	"simulacrum/db/codec"
	"simulacrum/sim/env"
)

// Nothing overtakes a frame on its link, so a large one would delay heartbeats for its whole length. Its
// payload therefore travels in parts, which the window paces. The frame follows them without a payload.

const (
	partBytes = 64 << 10
	// dividedFlag is added to the type of a frame whose payload came in parts.
	dividedFlag = 0x80
)

// part is the payload of a framePart, whose ID is its offset.
type part []byte

// Size implements env.Message.
func (p part) Size() int { return len(p) }

// Encode implements env.Message.
func (p part) Encode(b []byte) []byte { return append(b, p...) }

// String prints the part for traces.
func (p part) String() string { return fmt.Sprintf("%d bytes", len(p)) }

func (f *frame) isLarge() bool { return f.windowBytes() > minWindow }

// appendDivided appends the frames that replace a large one.
func appendDivided(queue []*frame, f *frame) []*frame {
	offset := 0
	for chunk := range slices.Chunk(f.payload.Encode(nil), partBytes) {
		queue = append(queue, &frame{typ: framePart, id: uint64(offset), payload: part(chunk)})
		offset += len(chunk)
	}
	last := *f
	last.divided, last.payload, last.size = true, part(nil), 0
	return append(queue, &last)
}

// assemble collects a part from a connection, and returns nil. It returns any other frame with its payload.
func (n *Node) assemble(c env.Conn, f *frame) (*frame, error) {
	if f.typ != framePart && !f.divided {
		return f, nil
	}
	data := n.parts[c]
	delete(n.parts, c)
	if f.divided {
		whole, r := *f, codec.NewReader(data)
		whole.divided, whole.payload, whole.size = false, nil, 0
		n.decodePayload(&whole, r)
		return &whole, r.Done()
	}
	if f.id == 0 { // the sender may have dropped the frame that followed the earlier parts
		data = nil
	}
	if f.id != uint64(len(data)) || len(data)+f.payloadSize() > maxPayload {
		return nil, ErrProtocol
	}
	if n.parts == nil {
		n.parts = map[env.Conn][]byte{}
	}
	n.parts[c] = f.payload.Encode(data)
	return nil, nil
}

// isOvertakenBy reports whether a frame passes the parts that wait in the window. Small calls and their
// answers do, since they need no order.
func (w *window) isOvertakenBy(f *frame) bool {
	isCall := f.typ == frameRequest || f.typ == frameResponse
	return isCall && f.windowBytes() <= smallFrame && len(w.queue) > 0 && w.queue[0].typ == framePart
}
