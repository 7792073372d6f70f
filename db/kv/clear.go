package kv

import (
	"simulacrum/db/codec"
	"simulacrum/db/keys"
)

type (
	// ClearRangeRequest removes everything in [Key, EndKey), values that stand included, at the
	// price of one entry in the log. It is for what no request may read, such as a table that
	// was dropped: every version must be at or below the range's GC threshold. Otherwise nothing is
	// removed, and the error says why. It waits for locks, and resolves abandoned ones.
	ClearRangeRequest struct {
		RequestHeader
		Key, EndKey keys.Key
	}

	// ClearRangeResponse says how many keys there were.
	ClearRangeResponse struct{ Count int64 }
)

// Method implements Request and Response.
func (*ClearRangeRequest) Method() Method  { return ClearRange }
func (*ClearRangeResponse) Method() Method { return ClearRange }

// Span implements Request.
func (r *ClearRangeRequest) Span() keys.Span { return keys.Span{Key: r.Key, EndKey: r.EndKey} }

// Size implements Request and Response.
func (r *ClearRangeRequest) Size() int  { return sizeKeySpan(r.Key, r.EndKey) }
func (r *ClearRangeResponse) Size() int { return codec.SizeVarint(r.Count) }

// Encode implements Request and Response.
func (r *ClearRangeRequest) Encode(b []byte) []byte  { return appendKeySpan(b, r.Key, r.EndKey) }
func (r *ClearRangeResponse) Encode(b []byte) []byte { return codec.AppendVarint(b, r.Count) }
