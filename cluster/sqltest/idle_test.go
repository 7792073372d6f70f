package sqltest_test

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// TestIdleSQLCostsNothing claims that tables, and connections that ask for nothing, add no events to a cluster.
func TestIdleSQLCostsNothing(t *testing.T) {
	soak.Slow(t)
	idle := func(tables int) uint64 {
		w := sqltest.New(t, 3)
		w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
			for i := range tables {
				c, err := w.Cluster.Nodes()[i%3].Server().SQL().Open(task, conn.Options{})
				if err != nil {
					return err
				}
				if err := c.Query(task, fmt.Sprintf("CREATE TABLE t%d (a INT PRIMARY KEY, b INT, INDEX (b)); INSERT INTO t%d SELECT i, i FROM generate_series(1, 100) AS g(i)", i, i), nobody{}); err != nil {
					return err
				}
			}
			return task.Sleep(time.Minute) // what follows the last write is over
		})
		before := w.Sim.Events()
		w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error { return task.Sleep(time.Minute) })
		return w.Sim.Events() - before
	}
	without, with := idle(0), idle(12)
	if with > without+without/100 {
		t.Errorf("a minute of an idle cluster has %d events, with 12 tables %d", without, with)
	}
	t.Logf("%d events a minute without tables, %d with 12", without, with)
}
