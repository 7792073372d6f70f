package batcheval

import (
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/sim/env"
)

func txnBatch(txn *kv.Txn, requests ...kv.Request) Input {
	in := batchOf(requests...)
	in.Txn, in.Batch.Txn = txn, txn
	return in
}

func wholeTxn(txn *kv.Txn) Input {
	return txnBatch(txn, kv.WithSequence(&kv.PutRequest{Key: key, Value: []byte("v")}, 1),
		kv.WithSequence(&kv.EndTxnRequest{Key: key, Commit: true, LockSpans: []keys.Span{{Key: key}}}, 2))
}

func anchoredTxn(ts hlc.Timestamp) *kv.Txn {
	txn := kv.NewTxn(kv.TxnID{1}, "", 5, ts, ts)
	txn.Key = key
	return txn
}

func TestOnePhaseCommitRespectsPushedRecord(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		txn := anchoredTxn(f.clock.Now())
		for _, in := range []Input{
			txnBatch(txn, &kv.HeartbeatTxnRequest{Key: key, Now: txn.ReadTS}),
			batchOf(&kv.PushTxnRequest{Key: key, Pushee: txn.TxnMeta, PushTo: txn.ReadTS.Add(10), Force: true}),
		} {
			if _, err := f.apply(in); err != nil {
				t.Error(err)
			}
		}
		if _, err := f.apply(wholeTxn(txn)); err == nil || err.Kind != kv.TransactionRetry {
			t.Errorf("the commit below the push returned %v", err)
		}
	})
}

func TestPushedWeakTxnWritesAtCommitTimestamp(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		txn, pushed := anchoredTxn(wall(500)), wall(600)
		txn.Isolation = kv.ReadCommitted
		f.reads.MarkPushed(key, txn.ID, pushed)
		if res, err := f.apply(wholeTxn(txn)); err != nil || res.Txn.WriteTS != pushed {
			t.Errorf("committed at %s: %v", res.Txn.WriteTS, err)
		}
		if v, err := mvcc.Get(f.engine, key, hlc.Max, mvcc.ReadOptions{}); err != nil || v.Timestamp != pushed {
			t.Errorf("the key has %s, want a version at %s: %v", v, pushed, err)
		}
	})
}

// shortLease is a leaseholder whose lease ends.
type shortLease struct {
	*fake
	end hlc.Timestamp
}

func (s shortLease) LeaseCovers(ts hlc.Timestamp) bool { return ts.LessEq(s.end) }

// A retry reads at the write timestamp, which a pushed intent can raise above the conflicting version.
func TestPushedIntentDoesNotForwardBeyondLease(t *testing.T) {
	withFake(t, func(_ env.Task, f *fake) {
		txn, other := anchoredTxn(f.clock.Now()), key.Next()
		pushed := txn.TxnMeta
		pushed.WriteTS = txn.ReadTS.Add(100)
		for _, in := range []Input{
			txnBatch(txn, kv.WithSequence(&kv.PutRequest{Key: key}, 1)),
			batchOf(&kv.ResolveIntentRequest{Key: key, Txn: pushed, Status: kv.Pending}, &kv.PutRequest{Key: other}),
		} {
			if _, err := f.apply(in); err != nil {
				t.Error(err)
			}
		}
		in := txnBatch(txn, kv.WithSequence(&kv.PutRequest{Key: key}, 2), kv.WithSequence(&kv.DeleteRequest{Key: other}, 3))
		in.Batch.CanForwardReadTS = true
		if res, err := Evaluate(shortLease{f, txn.ReadTS.Add(50)}, in); err == nil || err.Kind != kv.WriteTooOld {
			t.Errorf("the batch has read at %s: %v", res.Timestamp, err)
		}
	})
}
