package mvcc

import (
	"fmt"
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/internal/tools/formats"
)

func TestFormats(t *testing.T) {
	key, ts := keys.Key("a\x00b\xff"), hlc.Timestamp{Wall: 1_700_000_000_123_456_789, Logical: 7}
	formats.Run(t, "mvcc", func(s *formats.Suite) {
		formats.Check(s, "key",
			func(ts *hlc.Timestamp, b []byte) []byte { return EncodeKey(b, key, *ts) },
			func(b []byte) (hlc.Timestamp, error) {
				got, ts, err := DecodeKey(b)
				if err == nil && !got.Equal(key) {
					err = fmt.Errorf("got key %s, want %s", got, key)
				}
				return ts, err
			})
		// The Bloom filters of stored tables contain hashes of this prefix.
		versioned := EncodeKey(nil, key, ts)
		s.Bytes("key prefix", versioned[:Prefix(versioned)])
		formats.Check(s, "value",
			func(v *Value, b []byte) []byte { return encodeValue(b, key, *v) },
			func(b []byte) (Value, error) { return decodeValue(key, b, ts) },
			func(v *Value) {
				if v.Timestamp = ts; !v.Exists {
					v.Bytes, v.Local = nil, ts
				}
			})
		formats.Adjust(s, func(p *Past) {
			if !p.Exists {
				p.Bytes = nil
			}
		})
		formats.Adjust(s, func(in *Intent) { in.Txn.Sequence = formats.Fill[int32](s) }) // above its history
		formats.Adjust(s, func(h *Held) { h.Strength = kv.LockKeyShare })
		encode := func(r *Record, b []byte) []byte { return encodeRecord(b, key, r) }
		decode := func(b []byte) (*Record, error) { return DecodeRecord(key, b) }
		formats.Check(s, "intent", encode, decode, func(r *Record) { r.Locks = nil })
		formats.Check(s, "intent and locks", encode, decode, func(r *Record) { r.Intent.ends = nil })
		formats.Check(s, "locks", encode, decode, func(r *Record) { r.Intent = nil })
		formats.Message[Stats](s, "stats", DecodeStats)
		formats.Check(s, "counter", func(n *int64, _ []byte) []byte { return EncodeInt(*n) }, DecodeInt)
	})
}
