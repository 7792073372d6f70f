package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

// talk opens a connection to the first node, and returns what asks it: the answer is what a dialogue prints.
func talk(t *testing.T, task env.Task, w *sqltest.World) func(sql string) string {
	c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
	if err != nil {
		t.Error(err)
		return func(string) string { return "" }
	}
	return func(sql string) string {
		var out strings.Builder
		if err := c.Query(task, sql, &printer{&out, nil}); err != nil {
			fail(&out, err)
		}
		return out.String()
	}
}

// TestRangesGoWhereStatementsPutThem: replicas and leases move, and the rows are still there.
func TestRangesGoWhereStatementsPutThem(t *testing.T) {
	w := sqltest.With(t, 5, map[string]int64{"allocator.interval": 0})
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		ask := talk(t, task, w)
		const where = "SELECT replicas, lease_holder FROM [SHOW RANGE FROM TABLE t FOR ROW (15, 'x')]"
		for _, step := range [][2]string{
			{"CREATE TABLE t (a INT PRIMARY KEY, b STRING); INSERT INTO t VALUES (5), (15), (25)", "INSERT 0 3"},
			{"ALTER TABLE t SPLIT AT VALUES (10), (20); ALTER TABLE t EXPERIMENTAL_RELOCATE VALUES (ARRAY[5, 2, 4], 12)", "ALTER TABLE\nALTER TABLE"},
			{where, "{2,4,5} | 5"},
			{"ALTER TABLE t EXPERIMENTAL_RELOCATE LEASE VALUES (2, 10)", "ALTER TABLE"},
			{where, "{2,4,5} | 2"},
			{"ALTER TABLE t EXPERIMENTAL_RELOCATE LEASE VALUES (3, 10)", "store 3 has no voting replica"},
			{"ALTER TABLE t EXPERIMENTAL_RELOCATE VALUES (ARRAY[1, 6], 10)", "not in the cluster"},
			{"ALTER TABLE t EXPERIMENTAL_RELOCATE SELECT ARRAY[1, 2, 3], 10 * i FROM generate_series(0, 2) AS g(i)", "ALTER TABLE"},
			{"SELECT count(DISTINCT lease_holder) FROM [SHOW RANGES FROM TABLE t]", "  1\n"},
			{"ALTER TABLE t SCATTER", "ALTER TABLE"},
			{"SELECT count(DISTINCT lease_holder) FROM [SHOW RANGES FROM TABLE t]", "  3\n"},
			{"SELECT sum(a) FROM t", "45"},
		} {
			if got := ask(step[0]); !strings.Contains(got, step[1]) {
				t.Errorf("%s gives %q, without %q", step[0], got, step[1])
			}
		}
		return nil
	})
}

// TestCancelQueryEndsAnotherSessionsStatement: and that session goes on.
func TestCancelQueryEndsAnotherSessionsStatement(t *testing.T) {
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		var slept string
		e.Go("sleeper", func(task env.Task) {
			ask := talk(t, task, w)
			slept = ask("SELECT pg_sleep(100)") + ask("SELECT 'awake'")
		})
		if err := task.Sleep(time.Second); err != nil {
			return err
		}
		if got := talk(t, task, w)("CANCEL QUERIES SELECT query_id FROM [SHOW QUERIES] WHERE query LIKE 'SELECT pg_sleep%'"); got != "CANCEL QUERIES 1\n" {
			t.Errorf("CANCEL QUERIES gives %q", got)
		}
		err := task.Sleep(time.Second)
		if !strings.Contains(slept, "error 57014") || !strings.Contains(slept, "awake") {
			t.Errorf("the other session was told %q", slept)
		}
		return err
	})
}
