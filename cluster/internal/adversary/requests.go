package adversary

import (
	"encoding/binary"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// testKeys returns the keys that clients write, in order. Two are adjacent, for errors at the ends of spans.
func testKeys() (all []keys.Key) {
	for _, name := range []string{"a", "b", "b\x00", "c", "d", "e"} {
		all = append(all, clientKey(name))
	}
	return all
}

func clientKey(name string) keys.Key { return append(keys.ClientStart.Clone(), name...) }

// keySpan returns a span around all of testKeys.
func keySpan() keys.Span { return keys.Span{Key: clientKey("A"), EndKey: clientKey("z")} }

// encode returns the bytes of a value. Values are positive counters, and 0 stands for none.
func encode(value int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(value)) }

// decode is the inverse of encode. It returns -1 for bytes that no client has written.
func decode(b []byte) int64 {
	switch len(b) {
	case 0:
		return 0
	case 8:
		return int64(binary.BigEndian.Uint64(b))
	}
	return -1
}

// newValue returns a value that no earlier write or increment has produced.
func (x *Test) newValue() []byte {
	x.lastValue += 1000
	return encode(x.lastValue)
}

// requestKind draws a request that concerns a key.
type requestKind func(x *Test, k keys.Key) kv.Request

func requestKinds() []weighted[requestKind] {
	return []weighted[requestKind]{
		{6, func(x *Test, k keys.Key) kv.Request { return &kv.PutRequest{Key: k, Value: x.newValue()} }},
		{4, func(x *Test, k keys.Key) kv.Request { return &kv.GetRequest{Key: k, Locking: x.drawLocking()} }},
		{2, func(x *Test, k keys.Key) kv.Request { return &kv.DeleteRequest{Key: k, Blind: x.chance(50)} }},
		{1, func(_ *Test, k keys.Key) kv.Request { return &kv.IncrementRequest{Key: k, By: 1} }},
		{2, func(x *Test, k keys.Key) kv.Request {
			q := &kv.ConditionalPutRequest{Key: k, Value: x.newValue()}
			if v := x.model.newest(k); v != 0 && x.chance(85) {
				q.Expected, q.ExpectedExists = encode(v), true
			}
			return q
		}},
		{1, func(x *Test, k keys.Key) kv.Request {
			if v := x.model.newest(k); v != 0 && x.chance(70) {
				return &kv.InitPutRequest{Key: k, Value: encode(v)}
			}
			return &kv.InitPutRequest{Key: k, Value: x.newValue()}
		}},
		{2, func(x *Test, k keys.Key) kv.Request {
			return kv.WithSpan(&kv.ScanRequest{Locking: x.drawLocking()}, x.drawSpan(k))
		}},
		{1, func(x *Test, k keys.Key) kv.Request {
			return kv.WithSpan(&kv.ReverseScanRequest{Locking: x.drawLocking()}, x.drawSpan(k))
		}},
		{1, func(x *Test, k keys.Key) kv.Request { return kv.WithSpan(&kv.DeleteRangeRequest{}, x.drawSpan(k)) }},
	}
}

func (x *Test) drawKey() keys.Key { return oneOf(x, x.keys...) }

func (x *Test) drawSpan(k keys.Key) keys.Span {
	switch other := x.drawKey(); {
	case x.chance(25):
		return keySpan()
	case k.Less(other):
		return keys.Span{Key: k, EndKey: other}
	default:
		return keys.Span{Key: other, EndKey: k.Next()}
	}
}

func (x *Test) drawLocking() kv.Locking {
	if x.chance(70) {
		return kv.Locking{}
	}
	return kv.Locking{
		Lock:       oneOf(x, kv.LockShared, kv.LockShared, kv.LockExclusive, kv.LockExclusive, kv.LockKeyShare, kv.LockForUpdate, kv.LockProbe),
		Durability: oneOf(x, kv.Unreplicated, kv.Replicated),
	}
}

// drawRead returns a read that takes no lock.
func (x *Test) drawRead(k keys.Key) kv.Request {
	if x.chance(50) {
		return &kv.GetRequest{Key: k}
	}
	return kv.WithSpan(oneOf[kv.Request](x, &kv.ScanRequest{}, &kv.ReverseScanRequest{}), x.drawSpan(k))
}

func (x *Test) drawRequests() (all []kv.Request) {
	for range oneOf(x, 1, 1, 1, 2, 2, 3, 4) {
		all = append(all, oneOf(x, x.requests...)(x, x.drawKey()))
	}
	return all
}

func (x *Test) drawLimits() (h kv.Header) {
	switch x.rng.IntN(8) {
	case 0, 1, 2:
		h.MaxKeys = 1 + x.rng.Int64N(3)
	case 3:
		h.MaxBytes = 1 + x.rng.Int64N(30)
	}
	return h
}

func (x *Test) drawHeader() kv.Header {
	h := x.drawLimits()
	switch x.rng.IntN(25) {
	case 0:
		h.WaitPolicy = kv.WaitError
	case 1:
		h.WaitPolicy = kv.WaitSkip
	case 2:
		h.LockTimeout = x.duration(200 * time.Millisecond)
	case 3:
		h.Deadline = x.duration(200 * time.Millisecond)
	}
	return h
}
