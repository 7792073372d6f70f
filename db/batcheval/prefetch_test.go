package batcheval

import (
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// A batch prefetches the first block of each request, unless that cannot save time or the batch's
// limit may leave requests unevaluated.
func TestPrefetch(t *testing.T) {
	at := func(i byte) keys.Key { return append(key.Clone(), i) }
	get := func(i byte) kv.Request { return &kv.GetRequest{Key: at(i)} }
	write := func(i byte) kv.Request { return &kv.PutRequest{Key: at(i), Value: []byte("v")} }
	scan := func(i byte) kv.Request { return &kv.ScanRequest{Key: at(i), EndKey: at(i + 1)} }
	scans := []kv.Request{scan(1), scan(2), scan(3)}
	for _, c := range []struct {
		name           string
		requests       []kv.Request
		maxKeys        int64
		unlimitedCache bool
		want           int
	}{
		{name: "one request", requests: []kv.Request{get(1)}},
		{name: "reads", requests: []kv.Request{get(1), get(2)}, want: 2},
		{name: "writes", requests: []kv.Request{write(1), write(2)}, want: 2},
		{name: "scans", requests: scans, want: 3},
		{name: "limit allows a key per scan", requests: scans, maxKeys: 3, want: 3},
		{name: "limit may end the batch early", requests: scans, maxKeys: 2},
		{name: "reverse scan", requests: []kv.Request{get(1), &kv.ReverseScanRequest{Key: at(2), EndKey: at(4)}}, want: 1},
		{name: "unlimited page cache", requests: scans, unlimitedCache: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			knobs := map[string]int64{"storage.pagecache": 1 << 20}
			if c.unlimitedCache {
				knobs = nil
			}
			withFakeKnobs(t, knobs, func(task env.Task, f *fake) {
				if _, err := f.apply(batchOf(write(0), write(1), write(2), write(3), write(4))); err != nil {
					t.Fatal(err)
				}
				if err := f.engine.Flush(task); err != nil {
					t.Fatal(err)
				}
				in := batchOf(c.requests...)
				in.Batch.MaxKeys = c.maxKeys
				if _, err := Evaluate(f, in); err != nil {
					t.Fatal(err)
				}
				if got := int(f.engine.Stats().Prefetches); got != c.want {
					t.Errorf("%d prefetches, want %d", got, c.want)
				}
			})
		})
	}
}
