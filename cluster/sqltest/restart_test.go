package sqltest_test

import (
	"errors"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// An attempt that fails without leaving its node takes no time, so its restarts must let time pass.
func TestRestartsLetTimePass(t *testing.T) {
	sqltest.New(t, 1).Do(func(task env.Task, e env.Env, db *kv.DB) error {
		attempts, until := 0, e.Mono()+50*time.Millisecond
		err := db.Txn(task, func(tx *kv.TxnHandle) error {
			attempts++
			if attempts > 200 {
				return errors.New("200 attempts have taken less than 50 ms")
			}
			if e.Mono() < until {
				tx.SetDeadline(hlc.Timestamp{Wall: 1}) // the coordinator itself then fails the commit
			}
			return nil
		})
		if attempts < 2 {
			t.Error("the transaction has not restarted")
		}
		return err
	})
}
