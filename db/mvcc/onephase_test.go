package mvcc

import (
	"errors"
	"testing"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// The lock may be of a later epoch, which only an evaluation in two phases notices.
func TestOnePhaseWriteMeetsOwnLockBeforeItsCondition(t *testing.T) {
	withEngine(t, 1, func(_ env.Task, eng *storage.Engine) {
		k, ts := keys.Key("a"), hlc.Timestamp{Wall: 1}
		txn := kv.NewTxn(kv.TxnID{1}, "", 1, ts, ts)
		var locked, written storage.Batch
		if err := (&Writer{Reader: eng, Batch: &locked, Txn: txn}).AcquireLock(k, kv.LockKeyShare); err != nil {
			t.Error(err)
		}
		eng.Commit(&locked, false, nil)
		w := Writer{Reader: eng, Batch: &written, OnePhaseTxn: txn.ID}
		err := w.ConditionalPut(k, ts, []byte("new"), []byte("old"), true)
		if _, ok := errors.AsType[*LockConflictError](err); !ok {
			t.Errorf("got %v, want a lock conflict", err)
		}
	})
}
