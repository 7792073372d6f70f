package integration

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// Bulk steps of a backfill agree with concurrent writers, and find duplicates within a step and
// between steps.
func TestBulkBackfill(t *testing.T) {
	w := sqltest.With(t, 3, map[string]int64{"sql.backfill.bulk.after": 1, "sql.backfill.rows": 10})
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		run := session(t, task, w, 0)
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		run("CREATE TABLE t (id INT PRIMARY KEY, k INT, near INT, far INT)")
		run("INSERT INTO t SELECT i, i * 37 % 1009, least(i, 599), i % 599 FROM generate_series(1, 600) AS g(i)")
		for _, column := range []string{"near", "far"} {
			err := c.Query(task, "CREATE UNIQUE INDEX ON t ("+column+")", new(client.Result))
			if sqlstate.CodeOf(err) != sqlstate.UniqueViolation {
				t.Errorf("a unique index on %s: %v", column, err)
			}
		}
		done := false
		writer := e.Go("writer", func(task env.Task) {
			write := session(t, task, w, 0)
			for i := 1; !done && task.Sleep(time.Millisecond) == nil; i++ {
				write(fmt.Sprintf("UPDATE t SET k = k + 1009 WHERE id = %d; DELETE FROM t WHERE id = %d", i*53%600, i*101%600))
			}
		})
		run("CREATE UNIQUE INDEX by_k ON t (k) STORING (far)")
		for done = true; !writer.Done() && task.Sleep(time.Millisecond) == nil; {
		}
		const table, index = "SELECT id, k, far FROM t@primary", "SELECT id, k, far FROM t@by_k"
		var diff client.Result
		err = c.Query(task, "("+table+" EXCEPT ALL "+index+") UNION ALL ("+index+" EXCEPT ALL "+table+")", &diff)
		if len(diff.Values) > 0 {
			t.Errorf("table and index differ in %v", diff.Texts())
		}
		return err
	})
	w.ExpectProbes(rules.BackfillSkippedKey) // a bulk step met an entry of the writer
}
