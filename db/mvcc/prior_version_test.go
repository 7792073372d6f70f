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

func TestConditionalPutBelowNewerVersionIsTooOld(t *testing.T) {
	withEngine(t, 1, func(_ env.Task, eng *storage.Engine) {
		b := eng.NewBatch()
		w, k := Writer{Reader: eng.NewOverlay(b), Batch: b}, keys.Key("a")
		w.PutNew(k, hlc.Timestamp{Wall: 3}, []byte("new"))
		var tooOld *WriteTooOldError
		if err := w.ConditionalPut(k, hlc.Timestamp{Wall: 2}, nil, nil, false); !errors.As(err, &tooOld) {
			t.Errorf("got %v, want a WriteTooOldError", err)
		}
	})
}

func TestAbortAboveTombstoneKeepsStats(t *testing.T) {
	withEngine(t, 1, func(_ env.Task, eng *storage.Engine) {
		b, k, ts := eng.NewBatch(), keys.Key("a"), hlc.Timestamp{Wall: 3}
		w := Writer{Reader: eng.NewOverlay(b), Batch: b, Local: hlc.Timestamp{Wall: 1}}
		_, deleteErr := w.Delete(k, hlc.Timestamp{Wall: 2})
		w.Txn = kv.NewTxn(kv.TxnID{1}, "", 5, ts, ts)
		w.Txn.Key, w.Txn.Sequence = k, 1
		putErr := w.Put(k, ts, []byte("v"))
		_, err := w.ResolveIntent(k, kv.LockUpdate{Txn: w.Txn.TxnMeta, Status: kv.Aborted})
		if err := errors.Join(deleteErr, putErr, err); err != nil || w.Stats.Live != 0 {
			t.Errorf("%d live keys, want 0; error: %v", w.Stats.Live, err)
		}
	})
}
