package batcheval

import (
	"testing"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

func TestMergeKeepsAbortSpanOfRightSide(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		f.desc.Replicas, f.desc.NextReplicaID = []kv.ReplicaDescriptor{{NodeID: 1, StoreID: 1, ReplicaID: 1}}, 2
		right := f.desc
		f.desc.EndKey, right.StartKey, right.RangeID = key, key, 8
		merge := &kv.MergeTrigger{Left: kv.Merged(&f.desc, &right), Right: right}
		merge.Subsumed.Reads = new(concurrency.ReadSummary).Encode(nil)
		txn := anchoredTxn(f.clock.Now())
		w := mvcc.Writer{Batch: new(storage.Batch)}
		w.PutNew(keys.RangeDescriptorKey(f.desc.StartKey), wall(1), merge.Left.Encode(nil))
		w.Batch.Put(keys.AbortSpanKey(right.RangeID, txn.ID), new(AbortNote).Encode(nil))
		f.engine.Commit(w.Batch, false, nil)
		ev := evaluation{ec: f}
		if err := ev.merge(merge); err != nil {
			t.Error(err)
		}
		f.engine.Commit(&ev.Batch, false, nil)
		f.desc = merge.Left
		if _, err := f.apply(txnBatch(txn, &kv.GetRequest{Key: key})); err == nil || err.Kind != kv.TransactionAborted {
			t.Errorf("the read of an aborted transaction returned error %v", err)
		}
	})
}

func TestRollbackOfAbortedRecordRemovesIntents(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		txn := anchoredTxn(f.clock.Now())
		for _, in := range []Input{
			put(txn),
			txnBatch(txn, &kv.HeartbeatTxnRequest{Key: key, Now: txn.ReadTS}),
			batchOf(&kv.PushTxnRequest{Key: key, Pushee: txn.TxnMeta, Type: kv.PushAbort, Force: true}),
			txnBatch(txn, kv.WithSequence(&kv.EndTxnRequest{Key: key, LockSpans: []keys.Span{{Key: key}}}, 2)),
		} {
			if _, err := f.apply(in); err != nil {
				t.Error(err)
			}
		}
		if _, err := mvcc.Get(f.engine, key, hlc.Max, mvcc.ReadOptions{}); err != nil {
			t.Errorf("the read after the rollback failed: %v", err)
		}
	})
}

// Others may know the transaction as aborted under its earlier MinTS, and would remove an intent with that MinTS.
func TestLateCopyOfRefusedBatchWritesNothing(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		refused := anchoredTxn(f.clock.Now())
		renewed := refused.Clone()
		renewed.MinTS = f.clock.Now()
		heartbeat := &kv.HeartbeatTxnRequest{Key: key, Now: renewed.MinTS}
		if _, err := f.apply(txnBatch(renewed, heartbeat)); err != nil {
			t.Error(err)
		}
		_, err := f.apply(txnBatch(refused, heartbeat, kv.WithSequence(&kv.PutRequest{Key: key, Value: []byte("v")}, 1)))
		if err == nil || err.Kind != kv.TransactionAborted {
			t.Errorf("the late copy returned %v", err)
		}
		if _, err := f.apply(txnBatch(renewed, heartbeat)); err != nil {
			t.Errorf("the next heartbeat returned %v", err)
		}
	})
}
