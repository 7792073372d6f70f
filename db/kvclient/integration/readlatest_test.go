package integration

import (
	"errors"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

func TestReadLatestMovesOnlyTransactionWithoutReads(t *testing.T) {
	for _, hasRead := range []bool{false, true} {
		sqltest.New(t, 1).Do(func(task env.Task, _ env.Env, db *kv.DB) error {
			tx, err := db.Begin(task, kv.TxnOptions{})
			if err != nil {
				return err
			}
			if hasRead {
				_, err = tx.Get(task, leafKey("a"))
			}
			// The pause puts the other write beyond the transaction's uncertainty.
			err = errors.Join(err, tx.Put(task, leafKey("b"), []byte("own")), task.Sleep(2*time.Second))
			_, otherErr := db.Put(task, leafKey("a"), []byte("later"))
			if err = errors.Join(err, otherErr, tx.ReadLatest(task)); err != nil {
				return err
			}
			got, err := tx.Get(task, leafKey("a"))
			if got.Exists == hasRead {
				t.Errorf("with an earlier read %t: got %+v", hasRead, got)
			}
			return errors.Join(err, tx.Commit(task))
		})
	}
}
