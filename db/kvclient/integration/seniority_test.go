package integration

import (
	"errors"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// afterAborts runs a transaction whose first attempts are aborted, and calls last in the next attempt.
// It calls first at the start of the first attempt.
func afterAborts(task env.Task, db *kv.DB, aborts int, first, last func(*kv.TxnHandle) error) error {
	attempts := 0
	return db.Txn(task, func(tx *kv.TxnHandle) error {
		if attempts++; attempts > aborts {
			return last(tx)
		}
		if attempts == 1 {
			if err := first(tx); err != nil {
				return err
			}
		}
		if err := tx.Put(task, leafKey("a"), []byte("x")); err != nil {
			return err
		}
		return db.TxnWith(task, kv.TxnOptions{Priority: kv.MaxPriority}, func(winner *kv.TxnHandle) error {
			return winner.Put(task, leafKey("a"), []byte("y"))
		})
	})
}

// A rival holds a lock for a minute. Only a starving transaction that began earlier may abort it.
func TestStarvingTransactionOvertakesYoungerOnes(t *testing.T) {
	for _, c := range []struct {
		name         string
		aborts       int
		rivalIsOlder bool
		overtakes    bool
	}{
		{"younger rival", 3, false, true},
		{"older rival", 3, true, false},
		{"not yet starving", 2, false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			sqltest.New(t, 1).Do(func(task env.Task, e env.Env, db *kv.DB) error {
				startRival := func() error {
					rival, err := db.Begin(task, kv.TxnOptions{})
					if err != nil {
						return err
					}
					e.Go("rival", func(task env.Task) {
						if task.Sleep(time.Minute) == nil {
							if err := rival.Commit(task); (err != nil) != c.overtakes {
								t.Errorf("the rival's commit returned %v", err)
							}
						}
					})
					return errors.Join(rival.Put(task, leafKey("b"), []byte("x")), task.Sleep(time.Second))
				}
				if c.rivalIsOlder {
					if err := startRival(); err != nil {
						return err
					}
				}
				first := func(*kv.TxnHandle) error {
					if c.rivalIsOlder {
						return nil
					}
					return errors.Join(task.Sleep(time.Second), startRival())
				}
				err := afterAborts(task, db, c.aborts, first, func(tx *kv.TxnHandle) error {
					write := &kv.PutRequest{Key: leafKey("b"), Value: []byte("y")}
					if _, err := tx.Batch(task, kv.Header{LockTimeout: time.Second}, write); (err == nil) != c.overtakes {
						t.Errorf("the write of the rival's key returned %v", err)
					}
					return nil
				})
				return errors.Join(err, task.Sleep(2*time.Minute))
			})
		})
	}
}

func TestLowPriorityIsNeverRaised(t *testing.T) {
	sqltest.New(t, 1).Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		lower := func(tx *kv.TxnHandle) error {
			tx.SetPriority(kv.MinPriority)
			return nil
		}
		return afterAborts(task, db, 5, lower, func(tx *kv.TxnHandle) error {
			if got := tx.Txn().Priority; got != kv.MinPriority {
				t.Errorf("the last attempt has the priority %d", got)
			}
			return nil
		})
	})
}
