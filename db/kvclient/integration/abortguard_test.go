package integration

import (
	"errors"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/server"
	"simulacrum/sim/env"
)

// afterSilence calls read 20 s after a transaction has written "a". It has sent no heartbeat
// meanwhile. With abort, a rival has aborted it, and the entry of the abort span has been collected.
func afterSilence(t *testing.T, abort bool, read func(env.Task, *kv.TxnHandle, *kv.DB) error) (result error) {
	t.Helper()
	knobs := map[string]int64{"txn.heartbeat": int64(time.Minute), "txn.expiration": int64(2 * time.Second),
		"gc.abort_notes": int64(10 * time.Second), "gc.interval": int64(time.Second), "gc.ttl": int64(time.Minute),
		"txn.pipelining": 0} // the proof of a pipelined write would notice its loss
	sqltest.With(t, 1, knobs).Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		if _, err := db.Get(task, leafKey("a")); err != nil { // a new lease would forbid the record
			return err
		}
		tx, err := db.Begin(task, kv.TxnOptions{})
		if err != nil {
			return err
		}
		err = tx.Put(task, leafKey("a"), []byte("own"))
		if err == nil && abort {
			_, err = db.Get(task, leafKey("a"))
		}
		if err := errors.Join(err, task.Sleep(20*time.Second)); err != nil {
			return err
		}
		result = read(task, tx, db)
		return nil
	})
	return result
}

func TestAbortedTransactionStopsReading(t *testing.T) {
	a, own := leafKey("a"), []byte("own")
	replace := &kv.ConditionalPutRequest{Key: a, Value: own, Expected: own, ExpectedExists: true}
	for name, read := range map[string]func(env.Task, *kv.TxnHandle, *kv.DB) error{
		"get": func(task env.Task, tx *kv.TxnHandle, _ *kv.DB) error {
			_, err := tx.Get(task, a)
			return err
		},
		"condition": func(task env.Task, tx *kv.TxnHandle, _ *kv.DB) error {
			_, err := tx.Batch(task, kv.Header{}, replace)
			return err
		},
		"condition with the commit": func(task env.Task, tx *kv.TxnHandle, _ *kv.DB) error {
			_, err := tx.CommitWith(task, kv.Header{}, replace)
			return err
		},
		"leaf": func(task env.Task, tx *kv.TxnHandle, db *kv.DB) error {
			_, err := through(task, tx, db, "a")
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			if err := afterSilence(t, false, read); err != nil {
				t.Errorf("without an abort: %v", err)
			}
			err := afterSilence(t, true, read)
			if e, ok := errors.AsType[*kv.Error](err); !ok || e.Kind != kv.TransactionAborted || e.Detail.Abort != kv.AbortRecordFound {
				t.Errorf("got %v, want an abort that the record shows", err)
			}
		})
	}
}

func TestAbortSpanOutlastsUnconfirmedReads(t *testing.T) {
	for _, k := range server.Knobs() {
		if k.Name == "gc.abort_notes" && k.Min >= int64(10*time.Second) {
			return
		}
	}
	t.Error("the minimum of gc.abort_notes must be at least twice maxUnconfirmed")
}
