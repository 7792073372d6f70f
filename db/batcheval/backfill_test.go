package batcheval

import (
	"slices"
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/sim/env"
)

// A backfill must not overwrite or resurrect what a writer has done since the rows were read.
func TestBackfillWritesOnlyUnwrittenKeys(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		at := func(name string) keys.Key { return append(key.Clone(), name...) }
		send := func(txn *kv.Txn, q ...kv.Request) (*Result, *kv.Error) {
			res, err := Evaluate(f, Input{Txn: txn, Batch: &kv.BatchRequest{Header: kv.Header{Txn: txn}, Requests: q}})
			if err == nil {
				f.engine.Commit(&res.Batch, false, nil)
			}
			return res, err
		}
		txn := &kv.Txn{TxnMeta: kv.TxnMeta{ID: kv.TxnID{1}, Key: key, WriteTS: wall(600)}, ReadTS: wall(600)}
		_, err := send(nil, &kv.PutRequest{Key: at("changed"), Value: []byte("x")}, &kv.DeleteRequest{Key: at("deleted")}, &kv.PutRequest{Key: at("same"), Value: []byte("v")})
		if _, lockErr := send(txn, &kv.PutRequest{Key: at("locked"), Value: []byte("v")}); err != nil || lockErr != nil {
			t.Fatal(err, lockErr)
		}
		q := &kv.BackfillRequest{Key: key, EndKey: key.PrefixEnd(), ReadAt: wall(400)}
		for _, name := range []string{"changed", "deleted", "locked", "new", "same"} {
			q.Entries = append(q.Entries, kv.KeyValue{Key: at(name), Value: []byte("v")})
		}
		f.gc = wall(450)
		if _, err := send(nil, q); err == nil || err.Kind != kv.ReadBelowGC {
			t.Errorf("rows that were read below the GC threshold: %v", err)
		}
		f.gc = hlc.Timestamp{}
		if _, err := send(txn, q); err == nil || err.Kind != kv.BadRequest {
			t.Errorf("in a transaction: %v", err)
		}
		for _, written := range []int64{1, 0} { // the second time is a replay
			res, err := send(nil, q)
			if err != nil {
				t.Fatal(err)
			}
			skipped := res.Responses[0].(*kv.BackfillResponse).Skipped
			if !slices.EqualFunc(skipped, []keys.Key{at("changed"), at("deleted"), at("locked")}, keys.Key.Equal) || res.Stats.Versions != written {
				t.Errorf("skipped %v, and wrote %d versions instead of %d", skipped, res.Stats.Versions, written)
			}
		}
		if stats, err := mvcc.ComputeStats(f.engine, keys.Span{Key: at("new")}); err != nil || stats.Live != 1 || stats.Intents != 0 {
			t.Errorf("the new key has %+v: %v", stats, err)
		}
	})
}
