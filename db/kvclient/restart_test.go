package kvclient_test

import (
	"errors"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// attemptsBesideWriter returns the number of attempts of a transaction that reads a key which changes
// all the time, pauses, and writes another key. Its first pause is longer than closed.lag.
func attemptsBesideWriter(t *testing.T, read kv.Request, laterPauses time.Duration) int {
	t.Helper()
	return attemptsIn(sqltest.New(t, 1), laterPauses, read)
}

// attemptsIn is like attemptsBesideWriter, for any world and reads. The key that changes is "a".
func attemptsIn(w *sqltest.World, laterPauses time.Duration, reads ...kv.Request) (attempts int) {
	w.Do(func(task env.Task, e env.Env, db *kv.DB) error {
		e.Go("writer", func(task env.Task) {
			for task.Sleep(100*time.Millisecond) == nil {
				_, _ = db.Put(task, leafKey("a"), []byte("x")) // without writes there is only one attempt
			}
		})
		pause := 4 * time.Second
		return db.Txn(task, func(tx *kv.TxnHandle) error {
			attempts++
			if attempts > 10 {
				return errors.New("the transaction starves")
			}
			if _, err := tx.Batch(task, kv.Header{}, reads...); err != nil {
				return err
			}
			if err := task.Sleep(pause); err != nil {
				return err
			}
			pause = laterPauses
			return tx.Put(task, leafKey("b"), []byte("x"))
		})
	})
	return attempts
}

func TestRestartBeginsAtThePresent(t *testing.T) {
	if n := attemptsBesideWriter(t, &kv.GetRequest{Key: leafKey("a")}, 300*time.Millisecond); n != 2 {
		t.Errorf("%d attempts, want 2", n)
	}
}

func TestStarvingTransactionLocksItsReads(t *testing.T) {
	a, b := leafKey("a"), leafKey("b")
	for _, read := range []kv.Request{&kv.GetRequest{Key: a}, &kv.ScanRequest{Key: a, EndKey: b}, &kv.ReverseScanRequest{Key: a, EndKey: b}} {
		if n := attemptsBesideWriter(t, read, 4*time.Second); n != 4 {
			t.Errorf("%s: %d attempts, want three without locks and one with them", read.Method(), n)
		}
	}
}

func TestStarvingTransactionDoesNotCondenseItsReads(t *testing.T) {
	w := sqltest.With(t, 1, map[string]int64{"txn.refresh_span_bytes": 1})
	// The span that joins these two includes the key that changes.
	if n := attemptsIn(w, 4*time.Second, &kv.GetRequest{Key: leafKey("0")}, &kv.GetRequest{Key: leafKey("c")}); n != 4 {
		t.Errorf("%d attempts, want three with condensed reads and one without", n)
	}
}
