package batcheval

import (
	"strings"
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// A span is cleared only when nothing in it can be read or is locked, and then all of it.
func TestClearRange(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		write := func(in Input) {
			res, err := Evaluate(f, in)
			if err != nil {
				t.Fatal(err)
			}
			f.engine.Commit(&res.Batch, false, nil)
		}
		clear := func(from keys.Key) (*Result, *kv.Error) {
			return Evaluate(f, Input{Batch: &kv.BatchRequest{Requests: []kv.Request{&kv.ClearRangeRequest{Key: from, EndKey: keys.Max}}}})
		}
		write(put(nil)) // at 500
		for _, gc := range []hlc.Timestamp{{}, wall(499)} {
			f.gc = gc
			if _, err := clear(key); err == nil || !strings.Contains(err.Error(), "above the GC threshold") {
				t.Errorf("with a GC threshold of %s: %v", gc, err)
			}
		}
		f.gc = wall(500)
		if _, err := clear(keys.Min); err == nil {
			t.Error("what belongs to the system can be cleared")
		}
		res, err := clear(key)
		if err != nil || res.Responses[0].(*kv.ClearRangeResponse).Count != 1 || res.Stats.Live != -1 || res.Stats.Total() >= 0 {
			t.Fatalf("%v, %+v", err, res.Stats)
		}
		f.engine.Commit(&res.Batch, false, nil)
		if res, err = clear(key); err != nil || !res.Batch.Empty() {
			t.Errorf("what was cleared is there: %v, %d bytes are written", err, res.Batch.Size())
		}
		txn := &kv.Txn{TxnMeta: kv.TxnMeta{ID: kv.TxnID{1}, Key: key, WriteTS: wall(600)}, ReadTS: wall(600)}
		write(put(txn))
		f.gc = wall(1000)
		if _, err := clear(key); err == nil || err.Kind != kv.LockConflict {
			t.Errorf("with an intent: %v", err)
		}
	})
}
