package mvcc

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
)

// A zero byte of the user key is followed by escapeFF, the end of the user key is
// a zero byte followed by endMark.
const (
	endMark  = 0x01
	afterEnd = 0x02 // sorts after all versions of the key, before any longer key
	escapeFF = 0xff
	// versionLen is the length of an encoded timestamp.
	versionLen = 12
)

// EncodeKey appends the engine key of version ts of k; of the bare key, which sorts
// before all versions, when ts is empty.
func EncodeKey(b []byte, k keys.Key, ts hlc.Timestamp) []byte {
	if ts.IsEmpty() {
		return append(appendEscaped(slices.Grow(b, bareLen(k)), k), 0, endMark)
	}
	b = slices.Grow(b, bareLen(k)+versionLen)
	return appendVersion(append(appendEscaped(b, k), 0, endMark), ts)
}

// bareLen returns the length of the bare engine key of k.
func bareLen(k keys.Key) int { return len(k) + bytes.Count(k, []byte{0}) + 2 }

// versionKey returns a new engine key for version ts of a bare key, with capacity for extra
// more bytes.
func versionKey(bare []byte, ts hlc.Timestamp, extra int) []byte {
	return appendVersion(append(make([]byte, 0, len(bare)+versionLen+extra), bare...), ts)
}

func appendVersion(b []byte, ts hlc.Timestamp) []byte {
	b = binary.BigEndian.AppendUint64(b, ^uint64(ts.Wall))
	return binary.BigEndian.AppendUint32(b, ^uint32(ts.Logical))
}

func appendEscaped(b []byte, k keys.Key) []byte {
	for {
		i := bytes.IndexByte(k, 0)
		if i < 0 {
			return append(b, k...)
		}
		b = append(append(b, k[:i+1]...), escapeFF)
		k = k[i+1:]
	}
}

// DecodeKey is the inverse of EncodeKey. The key shares b's memory if it can.
func DecodeKey(b []byte) (keys.Key, hlc.Timestamp, error) {
	prefix, ts, err := splitKey(b)
	if err != nil {
		return nil, ts, err
	}
	return unescape(prefix), ts, nil
}

// Stem is what an engine key has in common with its neighbours in time: of a version
// all but the timestamp, of an entry of a log all but its index. It is for
// storage.Options.
func Stem(b []byte) int {
	if n := len(b) - versionLen; n >= 2 && b[n-2] == 0 && b[n-1] == endMark {
		return n
	}
	if _, _, ok := keys.RaftLogIndex(b); ok {
		return len(b) - 8
	}
	return len(b)
}

// Prefix returns the length of the bare key that an engine key begins with, for the Bloom filters
// of storage.Options. All versions of a key have the same prefix, and so has any bound between them.
func Prefix(b []byte) int {
	for n := 0; ; {
		i := bytes.IndexByte(b[n:], 0)
		if i < 0 || n+i+1 == len(b) {
			return len(b)
		}
		if n += i + 1; b[n] == endMark {
			return n + 1
		}
	}
}

// splitKey cuts an engine key into the escaped user key, without end mark, and the
// timestamp, which is zero for the bare key.
func splitKey(b []byte) (escaped []byte, ts hlc.Timestamp, err error) {
	n := 0
	for {
		i := bytes.IndexByte(b[n:], 0)
		if i < 0 || n+i+1 >= len(b) {
			return nil, ts, fmt.Errorf("mvcc: engine key %q has no end mark", b)
		}
		n += i
		if b[n+1] == endMark {
			break
		}
		if b[n+1] != escapeFF {
			return nil, ts, fmt.Errorf("mvcc: engine key %q has a bad escape", b)
		}
		n += 2
	}
	switch version := b[n+2:]; len(version) {
	case 0:
	case versionLen:
		ts.Wall = int64(^binary.BigEndian.Uint64(version))
		ts.Logical = int32(^binary.BigEndian.Uint32(version[8:]))
		if ts.Wall < 0 || ts.Logical < 0 || ts.IsEmpty() {
			return nil, ts, fmt.Errorf("mvcc: engine key %q has a bad timestamp", b)
		}
	default:
		return nil, ts, fmt.Errorf("mvcc: engine key %q ends in %d bytes", b, len(version))
	}
	return b[:n:n], ts, nil
}

// unescape returns the user key. Without zero bytes it is the escaped one.
func unescape(escaped []byte) keys.Key {
	i := bytes.IndexByte(escaped, 0)
	if i < 0 {
		return keys.Key(escaped)
	}
	k := make(keys.Key, 0, len(escaped))
	for {
		k = append(k, escaped[:i+1]...)
		escaped = escaped[i+2:]
		if i = bytes.IndexByte(escaped, 0); i < 0 {
			return append(k, escaped...)
		}
	}
}

// EncodeSpan is the bounds, in the engine, of all versions of the keys in s: what
// to iterate over, hand to a snapshot, or clear.
func EncodeSpan(s keys.Span) (lo, hi []byte) {
	if s.IsPoint() {
		return pointBounds(s.Key)
	}
	b := EncodeKey(make([]byte, 0, bareLen(s.Key)+bareLen(s.EndKey)), s.Key, hlc.Timestamp{})
	n := len(b)
	b = EncodeKey(b, s.EndKey, hlc.Timestamp{})
	return b[:n:n], b[n:]
}
