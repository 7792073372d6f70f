package integration

import (
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// TestRowsFitIntoCommands: a statement writes more rows than ranges take in one command.
func TestRowsFitIntoCommands(t *testing.T) {
	soak.Slow(t)
	w := sqltest.With(t, 1, map[string]int64{"replica.command.bytes": 64 << 10})
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		for _, sql := range []string{
			"CREATE TABLE t (k INT PRIMARY KEY, v INT, s STRING, INDEX i (v))",
			"INSERT INTO t SELECT i, i, 'x' FROM generate_series(1, 1500) AS g(i)",
			"INSERT INTO t SELECT i, i, repeat('x', 30000) FROM generate_series(2001, 2006) AS g(i)",
			"UPDATE t SET v = v + 1",
			"ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (k)",
		} {
			if err := c.Query(task, sql, &printer{new(strings.Builder), nil}); err != nil {
				t.Errorf("%s: %v", sql, err)
			}
		}
		return nil
	})
}
