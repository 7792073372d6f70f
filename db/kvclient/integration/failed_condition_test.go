package integration

import (
	"errors"
	"testing"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

func TestFailedConditionIsRefreshed(t *testing.T) {
	rooted(t, func(task env.Task, tx *kv.TxnHandle, second, _ *kv.DB) error {
		a, value := leafKey("a"), []byte("x")
		_, err := tx.Batch(task, kv.Header{}, &kv.ConditionalPutRequest{Key: a, Value: value, Expected: value, ExpectedExists: true})
		if err == nil || kv.AsError(err).Kind != kv.ConditionFailed {
			t.Errorf("got %v, want a failed condition", err)
		}
		_, err = second.Put(task, a, value)
		if err := errors.Join(err, pushed(task, second, "b")); err != nil {
			return err
		}
		if tx.Put(task, leafKey("b"), value) == nil && tx.Commit(task) == nil {
			t.Error("committed at a timestamp at which the failed condition holds")
		}
		tx.Rollback(task)
		return nil
	})
}
