package layertest

import (
	"math/rand/v2"
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// scriptedEvaluation sends the batches of a script, and compares them with the model.
type scriptedEvaluation func(*evalHistory)

func (script scriptedEvaluation) Round(t env.Task, e env.Env, rng *rand.Rand) (int, error) {
	var x Evaluation
	if err := x.prepare(t, e, "script"); err != nil {
		return 0, err
	}
	r := x.newHistory(t, e, rng)
	script(r)
	return r.calls, r.err
}

// A key share lock does not conflict with a write, so a one-phase commit does not meet it by itself.
func TestCommitWithAllWritesReleasesEarlierLock(t *testing.T) {
	for _, strength := range rowLocks() {
		t.Run(strength.String(), func(t *testing.T) {
			runRounds(t, scriptedEvaluation(func(r *evalHistory) {
				key := r.anchors[1]
				r.send(batchOf(&kv.PutRequest{Key: key, Value: []byte("v")}), false)
				later := r.floor.Add(1000) // above all drawn state of the replica
				txn := kv.NewTxn(kv.TxnID{1}, "", 1, later, later)
				txn.Key = key

				lock := batchOf(&kv.GetRequest{Key: key, Locking: kv.Locking{Lock: strength, Durability: kv.Replicated}})
				lock.Txn = txn
				r.send(lock, false)
				if r.stats.Locks != 1 {
					r.fail("the read has taken %d locks, want 1", r.stats.Locks)
				}

				commit := batchOf(kv.WithSequence(&kv.PutRequest{Key: key, Value: []byte("w")}, 1),
					kv.WithSequence(&kv.EndTxnRequest{Key: key, Commit: true, LockSpans: []keys.Span{{Key: key}}}, 2))
				commit.Txn = txn
				ended := r.send(commit, false)
				if !commit.IsCompleteTxn() || ended.Status != kv.Committed {
					r.fail("the batch has not committed a whole transaction: %s", describeTxn(ended))
				}
			}), 1)
		})
	}
}
