package integration

import (
	"errors"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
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

// The deletion finds c in one range and waits in the next, where it then meets a newer version. Its
// retry finds a and b first. Its response must still match the deleted keys.
func TestRetriedDeleteRangeSparesItsResumeSpan(t *testing.T) {
	for _, level := range []kv.Isolation{kv.Serializable, kv.ReadCommitted} {
		t.Run(level.String(), func(t *testing.T) {
			sqltest.ReadCommitted(t, 1).Do(func(task env.Task, e env.Env, db *kv.DB) error {
				value := []byte("v")
				_, splitErr := db.Batch(task, kv.Header{}, &kv.AdminSplitRequest{Key: leafKey("m")})
				_, putErr := db.Put(task, leafKey("c"), value)
				writer, beginErr := db.Begin(task, kv.TxnOptions{})
				if err := errors.Join(splitErr, putErr, beginErr, writer.Put(task, leafKey("x"), value)); err != nil {
					return err
				}
				e.Go("writer", func(task env.Task) {
					if err := errors.Join(task.Sleep(time.Second), writer.Put(task, leafKey("a"), value), writer.Put(task, leafKey("b"), value), writer.Commit(task)); err != nil {
						t.Error(err)
					}
				})
				tx, err := db.Begin(task, kv.TxnOptions{Isolation: level})
				if err != nil {
					return err
				}
				br, err := tx.Batch(task, kv.Header{MaxKeys: 2}, &kv.DeleteRangeRequest{Key: leafKey("a"), EndKey: leafKey("z")})
				if err != nil {
					return err
				}
				if got := br.Responses[0].(*kv.DeleteRangeResponse); got.Count != 2 || !got.Resume.Key.Equal(leafKey("c")) {
					t.Errorf("deleted %d keys and left %s, want 2 and the span from c", got.Count, got.Resume)
				}
				rows, err := tx.Scan(task, leafKey("a"), leafKey("z"), 0)
				if len(rows) != 2 || !rows[0].Key.Equal(leafKey("c")) {
					t.Errorf("%v remain, want c and x", rows)
				}
				return errors.Join(err, tx.Commit(task))
			})
		})
	}
}
