package support

import (
	"fmt"
	"time"

	"simulacrum/db/codec"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
)

// Promise is the support of one store for another. The zero Promise is none.
type Promise struct {
	Epoch int64
	Until hlc.Timestamp
}

// Heartbeat is what one store sends to another in each round.
type Heartbeat struct {
	From, To kv.StoreID
	// Promise is the sender's support for the receiver.
	Promise Promise
	// Wanted is set if the sender shares a range with the receiver, and so needs its heartbeats.
	Wanted bool
	// Number counts the sender's heartbeats to the receiver, so that a gap shows a loss.
	Number int64
	// Sent is the sender's monotonic time at the start of the round.
	Sent time.Duration
	// Echo is the Sent of the receiver's last heartbeat, plus the time from its arrival to the start of the
	// round. It is 0 if none has arrived since the previous round.
	Echo time.Duration
	// Delay is the lasting round trip from the sender to its best peer, and Peak the same for the longest recent
	// round trips. Each is 0 if it is unknown.
	Delay, Peak time.Duration
	// Incarnation changes when the sender restarts.
	Incarnation int64
}

func (h *Heartbeat) numbers() [9]int64 {
	return [...]int64{int64(h.From), int64(h.To), h.Promise.Epoch, h.Number, int64(h.Sent), int64(h.Echo), int64(h.Delay), int64(h.Peak), h.Incarnation}
}

// Size returns the length of Encode's output.
func (h *Heartbeat) Size() int {
	size := h.Promise.Until.Size() + codec.SizeBool
	for _, n := range h.numbers() {
		size += codec.SizeVarint(n)
	}
	return size
}

// Encode appends the heartbeat.
func (h *Heartbeat) Encode(b []byte) []byte {
	for _, n := range h.numbers() {
		b = codec.AppendVarint(b, n)
	}
	return codec.AppendBool(h.Promise.Until.Encode(b), h.Wanted)
}

// DecodeHeartbeat reads what Encode wrote.
func DecodeHeartbeat(r *codec.Reader) Heartbeat {
	h := Heartbeat{From: kv.StoreID(r.Int32()), To: kv.StoreID(r.Int32())}
	h.Promise.Epoch, h.Number = r.Varint(), r.Varint()
	h.Sent, h.Echo = time.Duration(r.Varint()), time.Duration(r.Varint())
	h.Delay, h.Peak = time.Duration(r.Varint()), time.Duration(r.Varint())
	h.Incarnation = r.Varint()
	h.Promise.Until, h.Wanted = hlc.Decode(r), r.Bool()
	return h
}

// String prints the heartbeat for traces.
func (h *Heartbeat) String() string {
	if h.Promise.Epoch == 0 {
		return fmt.Sprintf("s%d does not support s%d", h.From, h.To)
	}
	return fmt.Sprintf("s%d supports s%d in epoch %x until %s", h.From, h.To, h.Promise.Epoch, h.Promise.Until)
}
