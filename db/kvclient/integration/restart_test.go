package integration

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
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

// Each refresh meets an intent, and never a new version. Such an error names a key, but no request.
func TestStarvingTransactionLocksReadsThatMetIntents(t *testing.T) {
	a := leafKey("a")
	for _, read := range []kv.Request{&kv.GetRequest{Key: a}, &kv.ScanRequest{Key: leafKey("0"), EndKey: leafKey("b")}} {
		attempts := 0
		sqltest.New(t, 1).Do(func(task env.Task, e env.Env, db *kv.DB) error {
			if _, err := db.Put(task, a, []byte("x")); err != nil {
				return err
			}
			return db.Txn(task, func(tx *kv.TxnHandle) error {
				if attempts++; attempts > 10 {
					return errors.New("the transaction starves")
				}
				if _, err := tx.Batch(task, kv.Header{}, read); err != nil {
					return err
				}
				e.Go("writer", func(task env.Task) {
					_ = db.Txn(task, func(writer *kv.TxnHandle) error {
						return errors.Join(writer.Put(task, a, []byte("y")), task.Sleep(5*time.Second), errors.New("roll back"))
					})
				})
				if err := task.Sleep(4 * time.Second); err != nil { // longer than closed.lag
					return err
				}
				return tx.Put(task, leafKey("c"), []byte("x"))
			})
		})
		if attempts != 4 {
			t.Errorf("%s: %d attempts, want three without locks and one with them", read.Method(), attempts)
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

// A read pushes the writers that it outranks. If its refresh did not, a transaction of high priority
// and a writer that it keeps pushing could fail each other's refreshes for ever.
func TestRefreshPushesWritersThatItOutranks(t *testing.T) {
	const normal = kv.MaxPriority / 2
	for _, c := range []struct {
		reader, writer int32
		commits        bool
	}{
		{kv.MaxPriority, normal, true},
		{normal, kv.MinPriority, true},
		{normal, normal, false},
		{normal, kv.MaxPriority, false},
	} {
		sqltest.New(t, 1).Do(func(task env.Task, _ env.Env, db *kv.DB) error {
			reader, err := db.Begin(task, kv.TxnOptions{Priority: c.reader})
			if err != nil {
				return err
			}
			writer, err := db.Begin(task, kv.TxnOptions{})
			if err != nil {
				return err
			}
			writer.SetPriority(c.writer) // the options cannot name the lowest priority
			if _, err := reader.Batch(task, kv.Header{}, &kv.ScanRequest{Key: leafKey("a"), EndKey: leafKey("b")}); err != nil {
				return err
			}
			if err := writer.Put(task, leafKey("a1"), []byte("x")); err != nil {
				return err
			}
			// The closed timestamp passes the insert, so the reader has to commit above it.
			if err := task.Sleep(4 * time.Second); err != nil {
				return err
			}
			if err := reader.Put(task, leafKey("c"), []byte("x")); err != nil {
				return err
			}
			if err := reader.Commit(task); (err == nil) != c.commits {
				t.Errorf("%+v: the reader's commit returned %v", c, err)
			}
			return writer.Commit(task)
		})
	}
}

// No lock keeps new rows out of the span that the transaction reads, and readers push its write of another new row.
func TestStarvingTransactionWinsAgainstInserts(t *testing.T) {
	sqltest.New(t, 1).Do(func(task env.Task, e env.Env, db *kv.DB) error {
		all := func() kv.Request { return &kv.ScanRequest{Key: leafKey("a"), EndKey: leafKey("c")} }
		attempts := 0
		written := func() keys.Key { return leafKey(fmt.Sprint("d", attempts)) }
		e.Go("reader", func(task env.Task) {
			for task.Sleep(20*time.Millisecond) == nil {
				key := written()
				e.Go("read", func(task env.Task) { _, _ = db.Get(task, key) })
			}
		})
		e.Go("inserter", func(task env.Task) {
			for n := 0; task.Sleep(20*time.Millisecond) == nil; n++ {
				_, _ = db.Put(task, leafKey(fmt.Sprint("a", n)), []byte("x")) // a failure only makes the test easier
			}
		})
		return db.Txn(task, func(tx *kv.TxnHandle) error {
			if attempts++; attempts > 10 {
				return errors.New("the transaction starves")
			}
			if _, err := tx.Batch(task, kv.Header{}, all()); err != nil {
				return err
			}
			if err := task.Sleep(100 * time.Millisecond); err != nil {
				return err
			}
			return tx.Put(task, written(), []byte("x"))
		})
	})
}

// Each attempt outlasts closed.lag, so only one that locks its read can commit. Every second one is aborted.
func TestAbortsDoNotEndProtectionFromStarving(t *testing.T) {
	sqltest.New(t, 1).Do(func(task env.Task, e env.Env, db *kv.DB) error {
		e.Go("writer", func(task env.Task) {
			for task.Sleep(100*time.Millisecond) == nil {
				_, _ = db.Put(task, leafKey("a"), []byte("x")) // it may time out at the lock
			}
		})
		attempts := 0
		return db.Txn(task, func(tx *kv.TxnHandle) error {
			if attempts++; attempts > 10 {
				return errors.New("the transaction starves")
			}
			if err := tx.Put(task, leafKey("b"), []byte("x")); err != nil {
				return err
			}
			if attempts%2 == 0 {
				return db.TxnWith(task, kv.TxnOptions{Priority: kv.MaxPriority}, func(winner *kv.TxnHandle) error {
					return winner.Put(task, leafKey("b"), []byte("y"))
				})
			}
			if _, err := tx.Get(task, leafKey("a")); err != nil {
				return err
			}
			if err := task.Sleep(4 * time.Second); err != nil {
				return err
			}
			return tx.Put(task, leafKey("c"), []byte("x"))
		})
	})
}

// After an abort, the first attempt already locks its read, although it has not written yet. That lock has an
// anchor, so that others can push it, and the commit releases it.
func TestStarvingReadLocksAtOnceAfterAnAbort(t *testing.T) {
	for _, writes := range []bool{true, false} {
		sqltest.New(t, 1).Do(func(task env.Task, e env.Env, db *kv.DB) error {
			put := func(key string) error {
				return db.TxnWith(task, kv.TxnOptions{Priority: kv.MaxPriority}, func(other *kv.TxnHandle) error {
					return other.Put(task, leafKey(key), []byte("y"))
				})
			}
			e.Go("writer", func(task env.Task) {
				for task.Sleep(100*time.Millisecond) == nil {
					_, _ = db.Put(task, leafKey("a"), []byte("x")) // it may time out at the lock
				}
			})
			attempts := 0
			err := db.Txn(task, func(tx *kv.TxnHandle) error {
				attempts++
				if _, err := tx.Get(task, leafKey("a")); err != nil {
					return err
				}
				if attempts == 5 && !tx.Txn().IsLocking() {
					t.Error("the read after the abort has no anchor")
				}
				if attempts == 4 {
					return errors.Join(tx.Put(task, leafKey("b"), []byte("x")), put("b")) // aborts it
				}
				if err := task.Sleep(4 * time.Second); err != nil || attempts == 5 && !writes {
					return err
				}
				return tx.Put(task, leafKey("b"), []byte("x"))
			})
			if attempts != 5 {
				t.Errorf("writes %t: there were %d attempts, want 5", writes, attempts)
			}
			_, putErr := db.Batch(task, kv.Header{LockTimeout: time.Second}, &kv.PutRequest{Key: leafKey("a"), Value: []byte("z")})
			return errors.Join(err, putErr)
		})
	}
}
