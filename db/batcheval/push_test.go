package batcheval

import (
	"testing"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// writeRecord stores a transaction record.
func (f *fake) writeRecord(txn *kv.Txn) {
	b, k := f.engine.NewBatch(), recordKey(txn.Key, txn.ID)
	b.Put(k, EncodeRecord(k, txn))
	f.engine.Commit(b, false, nil)
}

// A staging transaction may be implicitly committed, so a push must lead to recovery. It may abort
// the transaction only if the pusher saw an intent of a later epoch.
func TestPushStagingTxn(t *testing.T) {
	for _, c := range []struct {
		name          string
		epoch         int32 // of the intent
		writeTS       int64
		needsRecovery bool
	}{
		{"intent at the staging timestamp", 1, 500, true},
		{"intent below the staging timestamp", 1, 499, true},
		{"intent above the staging timestamp", 1, 501, true},
		{"intent of an earlier epoch", 0, 501, true},
		{"intent of a later epoch", 2, 499, false},
	} {
		withFake(t, func(_ env.Task, f *fake) {
			staged := kv.TxnMeta{ID: kv.TxnID{1}, Key: key, Epoch: 1, WriteTS: wall(500)}
			f.writeRecord(&kv.Txn{TxnMeta: staged, Status: kv.Staging, InFlight: []kv.SequencedWrite{{Key: key, Sequence: 1}}})
			intent := staged
			intent.Epoch, intent.WriteTS = c.epoch, wall(c.writeTS)
			res, err := Evaluate(f, batchOf(&kv.PushTxnRequest{Key: key, Pushee: intent, Type: kv.PushAbort, Force: true}))
			switch {
			case c.needsRecovery:
				if err == nil || err.Kind != kv.IndeterminateCommit || err.Detail.Pushee.WriteTS != staged.WriteTS || len(err.Detail.Pushee.InFlight) != 1 {
					t.Errorf("%s: got %v, want an indeterminate commit with the staged record", c.name, err)
				}
			case err != nil:
				t.Errorf("%s: %v", c.name, err)
			default:
				if got := res.Responses[0].(*kv.PushTxnResponse).Pushee.Status; got != kv.Aborted || res.Batch.Empty() {
					t.Errorf("%s: %s with %d writes, want an aborted record", c.name, got, res.Batch.Len())
				}
			}
		})
	}
}
