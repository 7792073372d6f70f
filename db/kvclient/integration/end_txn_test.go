package integration

import (
	"errors"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

func TestRollbackAfterSavepointRollbackReleasesLocks(t *testing.T) {
	rooted(t, func(task env.Task, tx *kv.TxnHandle, second, _ *kv.DB) error {
		savepoint, err := tx.Savepoint(task)
		if err := errors.Join(err, tx.Put(task, leafKey("a"), []byte("x")), tx.Step(), tx.RollbackTo(task, savepoint)); err != nil {
			return err
		}
		tx.Rollback(task)
		next, err := second.Begin(task, kv.TxnOptions{})
		if err != nil {
			return err
		}
		next.SetWaitPolicy(kv.WaitError)
		return errors.Join(task.Sleep(300*time.Millisecond), next.Put(task, leafKey("a"), []byte("y")), next.Commit(task))
	})
}

func TestMissedDeadlineOfReadOnlyTxnIsRetryable(t *testing.T) {
	rooted(t, func(task env.Task, tx *kv.TxnHandle, _, _ *kv.DB) error {
		if _, err := tx.Get(task, leafKey("a")); err != nil {
			return err
		}
		tx.SetDeadline(tx.ReadTimestamp())
		if err := tx.Commit(task); err == nil || !kv.AsError(err).Retryable() {
			t.Errorf("the commit returned %v, want a retryable error", err)
		}
		tx.Rollback(task)
		return nil
	})
}
