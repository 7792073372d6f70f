package batcheval

import (
	"testing"

	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// The follower's clock does not bound the timestamps that the leaseholder has written at.
func TestFollowerIgnoresItsObservedTimestamp(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		w := mvcc.Writer{Reader: f.engine, Batch: new(storage.Batch)}
		w.PutNew(key, wall(520), []byte("v"))
		f.engine.Commit(w.Batch, false, nil)
		f.closed = wall(900)
		txn := kv.NewTxn(kv.TxnID{1}, "reader", 5, wall(500), wall(550))
		txn.Observe(f.NodeID(), wall(510))
		in := batchOf(&kv.GetRequest{Key: key})
		in.Batch.Txn, in.Txn, in.Follower = txn, txn, true
		if _, err := Evaluate(f, in); err == nil || err.Kind != kv.Uncertainty {
			t.Errorf("the read returned error %v, want an uncertain value", err)
		}
	})
}
