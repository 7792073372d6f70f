package batcheval

import (
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/sim/env"
)

// A request that only raises the GC threshold must write it, because a result without writes is
// not replicated. The threshold never decreases.
func TestGCRaisesThreshold(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		f.gc = wall(500)
		for _, threshold := range []hlc.Timestamp{{}, wall(499), wall(500), wall(501)} {
			res, err := Evaluate(f, batchOf(&kv.GCRequest{Threshold: threshold}))
			if err != nil {
				t.Fatal(err)
			}
			var want hlc.Timestamp
			if f.gc.Less(threshold) {
				want = threshold
			}
			if res.GCThreshold != want || res.Batch.Empty() != want.IsEmpty() {
				t.Errorf("threshold %s: raised to %s with %d writes, want %s", threshold, res.GCThreshold, res.Batch.Len(), want)
			}
		}
	})
}

// Versions are collected only up to the threshold that is already applied. Reads below a threshold
// in the same request may still be running.
func TestGCVersions(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		for _, ts := range []int64{100, 200, 300} {
			in := put(nil)
			in.Batch.Timestamp = wall(ts)
			if _, err := f.apply(in); err != nil {
				t.Fatal(err)
			}
		}
		f.gc = wall(200)
		collect := func(upTo int64) (*Result, *kv.Error) {
			return f.apply(batchOf(&kv.GCRequest{Threshold: wall(upTo), Keys: []kv.GCKey{{Key: key, Timestamp: wall(upTo)}}}))
		}
		if _, err := collect(300); err == nil || err.Kind != kv.BadRequest {
			t.Errorf("above the applied threshold: got %v, want a bad request", err)
		}
		if res, err := collect(200); err != nil || res.Stats.Versions != -1 {
			t.Errorf("at the applied threshold: %v, %+v, want one version less", err, res.Stats)
		}
		if left, err := mvcc.ComputeStats(f.engine, keys.Span{Key: key, EndKey: key.Next()}); err != nil || left.Versions != 2 {
			t.Errorf("%d versions left, want 2: %v", left.Versions, err)
		}
	})
}

// GC removes only finalized transaction records, and leaves a tombstone so that a replayed request
// cannot create the record again.
func TestGCTxnRecords(t *testing.T) {
	for _, status := range []kv.TxnStatus{kv.Pending, kv.Staging, kv.Committed, kv.Aborted} {
		withFake(t, func(_ env.Task, f *fake) {
			txn := &kv.Txn{TxnMeta: kv.TxnMeta{ID: kv.TxnID{1}, Key: key, WriteTS: wall(500)}, Status: status}
			f.writeRecord(txn)
			res, err := f.apply(batchOf(&kv.GCRequest{Keys: []kv.GCKey{{Key: keys.TxnRecordKey(key, txn.ID)}}}))
			_, exists, _ := f.engine.Get(recordKey(key, txn.ID))
			switch {
			case !status.Finalized():
				if err == nil || err.Kind != kv.BadRequest {
					t.Errorf("%s: got %v, want a bad request", status, err)
				}
			case err != nil || exists || len(res.Effects.Tombstones) != 1:
				t.Errorf("%s: %v, record exists %t, tombstones %v", status, err, exists, res.Effects.Tombstones)
			}
		})
	}
}

// Of the other unversioned keys, GC removes only the range's own abort span entries.
func TestGCUnversionedKeys(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		id := f.desc.RangeID
		for i, k := range []keys.Key{keys.AbortSpanKey(id, kv.TxnID{1}), keys.AbortSpanKey(id+1, kv.TxnID{1}), keys.LeaseKey(id), key} {
			res, err := Evaluate(f, batchOf(&kv.GCRequest{Keys: []kv.GCKey{{Key: k}}}))
			if want := i == 0; (err == nil) != want || res.Batch.Empty() == want {
				t.Errorf("%s: %v with %d writes, want removal %t", k, err, res.Batch.Len(), want)
			}
		}
	})
}
