package integration

import (
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

// TestErrorBeforeFirstReadChecksSchema checks that a node does not reject a value because of a constraint
// that another node has dropped.
func TestErrorBeforeFirstReadChecksSchema(t *testing.T) {
	w := sqltest.With(t, 2, noLeases)
	for _, step := range []struct {
		node int
		sql  string
	}{
		{0, "CREATE TABLE t (k INT PRIMARY KEY, v INT NOT NULL)"},
		{1, "INSERT INTO t VALUES (1, 1)"},
		{0, "ALTER TABLE t ALTER COLUMN v DROP NOT NULL"},
		{1, "INSERT INTO t VALUES (2, NULL)"},
	} {
		w.DoAt(step.node, func(task env.Task, _ env.Env, _ *kv.DB) error {
			c, err := w.Cluster.Nodes()[step.node].Server().SQL().Open(task, conn.Options{})
			if err != nil {
				return err
			}
			return c.Query(task, step.sql, &client.Result{})
		})
	}
	if n := w.Cluster.Nodes()[1].Server().Counters().Txns.RolledBack; n != 1 {
		t.Errorf("the second node rolled back %d transactions, want the one with old descriptors", n)
	}
}
