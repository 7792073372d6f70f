package rpc

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/hlc"
	"simulacrum/sim/env"
)

// Class is a kind of connection. Messages of different classes do not hold each
// other up.
type Class uint8

// The classes.
const (
	System  Class = iota // pings, and small things that must get through
	Default              // requests of clients and between gateways and stores
	Raft                 // consensus
	NumClasses
)

var classNames = [NumClasses]string{"system", "default", "raft"}

// String is the class's name.
func (c Class) String() string { return classNames[c] }

// Kind is a kind of call or one-way message. Kinds are immutable package variables
// of whoever defines the messages. Decoders must not keep the reader's bytes.
type Kind struct {
	ID       uint8  // unique in the cluster, and above 0
	Name     string // labels tasks and traces
	Class    Class
	Request  func(*codec.Reader) env.Message // decodes the request or one-way message
	Response func(*codec.Reader) env.Message // decodes the answer; nil for one-way messages
	// Unblocks, if not nil, reports whether admitted requests may be waiting for this one. Such a
	// request is exempt from the limit on calls, or the waiters could keep it out for ever.
	Unblocks func(env.Message) bool
	// Urgent, if not nil, reports whether a request must not wait behind bulk traffic. It uses the
	// system connection, and has its own limits at the server. It and its answer must be small.
	Urgent func(env.Message) bool
	// FailFast is for callers that have other peers to try. Their calls fail with ErrSilent, and are
	// not sent, if a new connection is late or the last one has timed out.
	FailFast bool
	// Watched is for servers that keep state between requests. They close a connection whose pings have
	// stopped. The caller must have no clock, since a node stops pinging an idle connection.
	Watched bool
	// Classify, if not nil, returns the probes by which faults can intercept a request and its answer:
	// see env.Intercepts. An empty one cannot be intercepted.
	Classify func(request env.Message) (requestKind, answerKind env.Probe)
}

type frameType uint8

const (
	frameRequest frameType = iota + 1
	frameResponse
	frameReject
	frameOneway
	framePing
	framePong
	frameOpen   // of a stream, with its first message
	frameData   // of a stream, from who opened it
	frameBack   // of a stream, to who opened it
	frameCredit // of a stream: so many bytes were taken
	frameClose  // of a stream
	framePart   // of the payload of a later frame
)

// frame is what travels. Which fields are used depends on the type.
type frame struct {
	typ     frameType
	kind    uint8         // request, response, one-way, and messages of streams
	code    rejection     // reject; close: 0 if nothing was refused
	id      uint64        // of the call, or of the ping
	clock   hlc.Timestamp // the sender's, in every frame
	timeout time.Duration // request: time left, 0: without limit
	wall    int64         // pong: the sender's wall clock
	credit  int64         // credit
	payload env.Message   // request, response, one-way, and messages of streams
	divided bool          // the payload came in parts
	size    int           // of payload, if known: to find it out means to walk through all of it
}

// payloadSize is the length of the encoded payload.
func (f *frame) payloadSize() int {
	if f.size == 0 {
		f.size = f.payload.Size()
	}
	return f.size
}

// Size implements env.Message.
func (f *frame) Size() int {
	n := codec.SizeByte + f.clock.Size()
	switch f.typ {
	case frameRequest:
		n += codec.SizeByte + codec.SizeUvarint(f.id) + codec.SizeVarint(int64(f.timeout)) + f.payloadSize()
	case frameResponse:
		n += codec.SizeByte + codec.SizeUvarint(f.id) + f.payloadSize()
	case frameReject:
		n += codec.SizeByte + codec.SizeUvarint(f.id)
	case frameOneway:
		n += codec.SizeByte + f.payloadSize()
	case framePing:
		n += codec.SizeUvarint(f.id)
	case framePart:
		n += codec.SizeUvarint(f.id) + f.payloadSize()
	case framePong:
		n += codec.SizeUvarint(f.id) + codec.SizeVarint(f.wall)
	case frameOpen, frameData, frameBack:
		n += codec.SizeByte + codec.SizeUvarint(f.id) + f.payloadSize()
	case frameCredit:
		n += codec.SizeUvarint(f.id) + codec.SizeVarint(f.credit)
	case frameClose:
		n += codec.SizeByte + codec.SizeUvarint(f.id)
	}
	return n
}

// Encode implements env.Message.
func (f *frame) Encode(b []byte) []byte {
	typ := byte(f.typ)
	if f.divided {
		typ |= dividedFlag
	}
	b = f.clock.Encode(append(b, typ))
	switch f.typ {
	case framePart:
		b = f.payload.Encode(codec.AppendUvarint(b, f.id))
	case frameRequest:
		b = codec.AppendUvarint(append(b, f.kind), f.id)
		b = f.payload.Encode(codec.AppendVarint(b, int64(f.timeout)))
	case frameResponse:
		b = f.payload.Encode(codec.AppendUvarint(append(b, f.kind), f.id))
	case frameReject:
		b = codec.AppendUvarint(append(b, byte(f.code)), f.id)
	case frameOneway:
		b = f.payload.Encode(append(b, f.kind))
	case framePing:
		b = codec.AppendUvarint(b, f.id)
	case framePong:
		b = codec.AppendVarint(codec.AppendUvarint(b, f.id), f.wall)
	case frameOpen, frameData, frameBack:
		b = f.payload.Encode(codec.AppendUvarint(append(b, f.kind), f.id))
	case frameCredit:
		b = codec.AppendVarint(codec.AppendUvarint(b, f.id), f.credit)
	case frameClose:
		b = codec.AppendUvarint(append(b, byte(f.code)), f.id)
	}
	return b
}

// decode reads what Encode wrote. A request or one-way message of a kind that this
// node does not know has no payload: the receiver must be able to refuse it.
func (n *Node) decode(b []byte) (env.Message, error) {
	r := codec.NewReader(b)
	typ := r.Byte()
	f := &frame{typ: frameType(typ &^ dividedFlag), divided: typ&dividedFlag != 0, clock: hlc.Decode(r)}
	switch f.typ {
	case framePart:
		f.id = r.Uvarint()
		f.payload = part(slices.Clone(r.Rest()))
	case frameRequest:
		f.kind, f.id, f.timeout = r.Byte(), r.Uvarint(), time.Duration(r.Varint())
		if f.timeout < 0 {
			r.Fail(ErrProtocol)
		}
		n.decodePayload(f, r)
	case frameOneway:
		f.kind = r.Byte()
		n.decodePayload(f, r)
	case frameOpen, frameData:
		f.kind, f.id = r.Byte(), r.Uvarint()
		n.decodePayload(f, r)
	case frameCredit:
		f.id, f.credit = r.Uvarint(), r.Varint()
	case frameClose:
		if f.code, f.id = rejection(r.Byte()), r.Uvarint(); f.code >= numRejections {
			r.Fail(ErrProtocol)
		}
	case frameResponse, frameBack:
		f.kind, f.id = r.Byte(), r.Uvarint()
		n.decodePayload(f, r)
	case frameReject:
		f.code, f.id = rejection(r.Byte()), r.Uvarint()
		if f.code == 0 || f.code >= numRejections {
			r.Fail(ErrProtocol)
		}
	case framePing:
		f.id = r.Uvarint()
	case framePong:
		f.id, f.wall = r.Uvarint(), r.Varint()
	default:
		r.Fail(ErrProtocol)
	}
	if f.divided && (f.payload == nil || f.typ == framePart) {
		r.Fail(ErrProtocol)
	}
	if err := r.Done(); err != nil {
		return nil, err
	}
	return f, nil
}

// decodePayload reads the payload of a frame by its kind.
func (n *Node) decodePayload(f *frame, r *codec.Reader) {
	k, isResponse := n.kinds[f.kind], f.typ == frameResponse || f.typ == frameBack
	switch {
	case f.divided:
		f.payload = part(nil)
	case isResponse && (k == nil || k.Response == nil):
		r.Fail(ErrProtocol)
	case isResponse:
		f.payload = k.Response(r)
	case k != nil && r.Err() == nil:
		f.payload = k.Request(r)
	default:
		r.Rest()
	}
}

// String prints the frame for traces: what it is for, and its payload as that
// prints itself.
func (f *frame) String() string {
	switch f.typ {
	case frameRequest:
		return fmt.Sprintf("request %d: %s", f.id, payload(f.payload))
	case frameResponse:
		return fmt.Sprintf("answer to %d: %s", f.id, payload(f.payload))
	case frameReject:
		return fmt.Sprintf("no answer to %d: %v", f.id, f.code.err("").Cause)
	case framePing:
		return fmt.Sprintf("ping %d", f.id)
	case framePong:
		return fmt.Sprintf("pong %d", f.id)
	case frameOpen, frameData, frameBack:
		return fmt.Sprintf("stream %d: %s", f.id, payload(f.payload))
	case frameCredit:
		return fmt.Sprintf("stream %d has room for %d more bytes", f.id, f.credit)
	case frameClose:
		return fmt.Sprintf("stream %d ends", f.id)
	}
	return payload(f.payload)
}

func payload(m env.Message) string {
	if s, ok := m.(fmt.Stringer); ok {
		return s.String()
	}
	return fmt.Sprintf("%T", m)
}
