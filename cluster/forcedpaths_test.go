package cluster_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/server"
	"simulacrum/sim/env"
)

// A plan may force any path at a rate of 100 %. A retry loop that then takes no virtual time hangs the run.
func TestRetriesTakeTimeOnForcedPaths(t *testing.T) {
	w := sqltest.New(t, 1)
	for _, path := range server.Probes() {
		if !strings.HasPrefix(string(path), env.BuggifyPrefix) {
			continue
		}
		fault := w.Cluster.Buggify("n1", path, 1_000_000)
		w.Do(func(task env.Task, e env.Env, db *kv.DB) (spinning error) {
			task.SetDeadline(e.Mono() + 100*time.Millisecond)
			attempts := 0
			_ = db.Txn(task, func(tx *kv.TxnHandle) error { // it may time out
				if attempts++; attempts > 10_000 {
					spinning = fmt.Errorf("%s: %d attempts in 100 ms", path, attempts)
					return spinning
				}
				return tx.Put(task, keys.ClientStart.Next(), []byte("v"))
			})
			return spinning
		})
		fault.Heal()
	}
}

// A waiting push queries the pusher's record whenever the lock table is cleared. If the query cleared
// the table, it would never rest.
func TestWaiterRestsWhileLocksAreForgotten(t *testing.T) {
	const path env.Probe = env.BuggifyPrefix + "forget-locks"
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		_, err := db.Get(task, keys.ClientStart)
		return err
	})
	w.Sleep(time.Second) // a transaction that is older than the lease counts as aborted
	w.Do(func(task env.Task, e env.Env, db *kv.DB) error {
		var txns []kv.TxnMeta
		for _, key := range []keys.Key{keys.ClientStart, keys.ClientStart.Next()} {
			tx, err := db.Begin(task, kv.TxnOptions{})
			if err == nil {
				err = tx.Put(task, key, []byte("v"))
			}
			if err != nil {
				return err
			}
			txns = append(txns, tx.Txn().TxnMeta)
		}
		w.Cluster.Buggify("n1", path, 1_000_000)
		task.SetDeadline(e.Mono() + 20*time.Millisecond)
		push := &kv.PushTxnRequest{Key: txns[0].Key, Pushee: txns[0], Pusher: txns[1], Type: kv.PushAbort}
		if _, err := db.Batch(task, kv.Header{}, push); task.Err() == nil {
			return fmt.Errorf("the push did not wait: %v", err)
		}
		return nil
	})
	if n := w.Sim.ProbeCount(path); n > 50 {
		t.Errorf("the lock table was cleared %d times in 20 ms", n)
	}
}
