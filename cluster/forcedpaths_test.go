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
