package kv

import (
	"fmt"

	"simulacrum/db/codec"
	"simulacrum/db/keys"
)

type (
	// CounterRequest adds to a counter like IncrementRequest, but usually without a round of
	// consensus. The leaseholder stores a value that is Reserve ahead of the counter, and counts in
	// memory until it reaches that value. If the leaseholder fails, the counter continues from the
	// stored value, so it skips numbers but never repeats one.
	//
	// All other requests see the stored value, and any write to the key replaces the counter.
	// A transaction cannot send this request.
	CounterRequest struct {
		RequestHeader
		Key keys.Key
		By  int64
		// Reserve has the sign of the direction in which the counter runs. If it is 0, the exact
		// value is stored.
		Reserve int64
		// If Conditional is set, By is added only if the counter equals Expected.
		Conditional bool
		Expected    int64
	}

	// CounterResponse carries the value of the counter after the request.
	CounterResponse struct{ Value int64 }
)

// Method implements Request and Response.
func (*CounterRequest) Method() Method  { return Counter }
func (*CounterResponse) Method() Method { return Counter }

// Span implements Request.
func (r *CounterRequest) Span() keys.Span { return keys.Span{Key: r.Key} }

// Size implements Request and Response.
func (r *CounterRequest) Size() int {
	return codec.SizeBytes(r.Key) + codec.SizeVarint(r.By) + codec.SizeVarint(r.Reserve) + codec.SizeBool + codec.SizeVarint(r.Expected)
}
func (r *CounterResponse) Size() int { return codec.SizeVarint(r.Value) }

// Encode implements Request and Response.
func (r *CounterRequest) Encode(b []byte) []byte {
	b = codec.AppendVarint(codec.AppendVarint(codec.AppendBytes(b, r.Key), r.By), r.Reserve)
	return codec.AppendVarint(codec.AppendBool(b, r.Conditional), r.Expected)
}
func (r *CounterResponse) Encode(b []byte) []byte { return codec.AppendVarint(b, r.Value) }

func (r *CounterRequest) format() string {
	if r.Conditional {
		return fmt.Sprintf("Counter(%s, %+d, reserve %d, if %d)", r.Key, r.By, r.Reserve, r.Expected)
	}
	return fmt.Sprintf("Counter(%s, %+d, reserve %d)", r.Key, r.By, r.Reserve)
}
