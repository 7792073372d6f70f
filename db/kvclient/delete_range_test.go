package kvclient_test

import (
	"errors"
	"testing"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

func TestPushedDeleteRangeDoesNotMissInsert(t *testing.T) {
	rooted(t, func(task env.Task, tx *kv.TxnHandle, second, _ *kv.DB) error {
		_, deleteErr := tx.Batch(task, kv.Header{}, &kv.DeleteRangeRequest{Key: leafKey("a"), EndKey: leafKey("c")})
		_, putErr := second.Put(task, leafKey("b"), []byte("x"))
		if err := errors.Join(deleteErr, putErr, pushed(task, second, "c")); err != nil {
			return err
		}
		if tx.Put(task, leafKey("c"), []byte("x")) == nil && tx.Commit(task) == nil {
			t.Error("the deletion committed above a key that it has not deleted")
		}
		tx.Rollback(task)
		return nil
	})
}
