package kv

import (
	"slices"

	"simulacrum/db/codec"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
)

type (
	// BackfillRequest writes committed values, without intents, to keys that have never been written.
	// It fills an index that all writers already maintain: if the row behind an entry has changed since
	// it was read, the entry's key has a version or a lock, and is left alone. So the request is safe
	// however late or often it arrives. A transaction cannot send it.
	BackfillRequest struct {
		RequestHeader
		Key, EndKey keys.Key
		// Entries are strictly ascending, and lie in [Key, EndKey). Their timestamps are ignored.
		Entries []KeyValue
		// ReadAt is when the rows were read. The request fails with ReadBelowGC if a later deletion
		// may have been garbage collected.
		ReadAt hlc.Timestamp
	}

	// BackfillResponse lists the keys that are locked, deleted or have another value, in ascending order.
	BackfillResponse struct{ Skipped []keys.Key }
)

// Method implements Request and Response.
func (*BackfillRequest) Method() Method  { return Backfill }
func (*BackfillResponse) Method() Method { return Backfill }

// Span implements Request.
func (r *BackfillRequest) Span() keys.Span { return keys.Span{Key: r.Key, EndKey: r.EndKey} }

// Size implements Request.
func (r *BackfillRequest) Size() int {
	return sizeKeySpan(r.Key, r.EndKey) + sizeRows(r.Entries) + r.ReadAt.Size()
}

// Encode implements Request.
func (r *BackfillRequest) Encode(b []byte) []byte {
	return r.ReadAt.Encode(appendRows(appendKeySpan(b, r.Key, r.EndKey), r.Entries))
}

// within returns the part of the request that lies in s.
func (r *BackfillRequest) within(s keys.Span) *BackfillRequest {
	search := func(k keys.Key) int {
		i, _ := slices.BinarySearchFunc(r.Entries, k, func(e KeyValue, k keys.Key) int { return e.Key.Compare(k) })
		return i
	}
	c, from := *r, search(s.Key)
	c.Key, c.EndKey, c.Entries = s.Key, s.EndKey, r.Entries[from:max(from, search(s.EndKey))]
	return &c
}

// Size implements Response.
func (r *BackfillResponse) Size() int {
	n := codec.SizeUvarint(uint64(len(r.Skipped)))
	for _, k := range r.Skipped {
		n += codec.SizeBytes(k)
	}
	return n
}

// Encode implements Response.
func (r *BackfillResponse) Encode(b []byte) []byte {
	b = codec.AppendUvarint(b, uint64(len(r.Skipped)))
	for _, k := range r.Skipped {
		b = codec.AppendBytes(b, k)
	}
	return b
}

func decodeBackfillResponse(r *codec.Reader) *BackfillResponse {
	out := &BackfillResponse{}
	for range r.Count(-1, 1) {
		out.Skipped = append(out.Skipped, r.Bytes())
	}
	return out
}
