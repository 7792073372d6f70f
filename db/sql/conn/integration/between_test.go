package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/lease"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// TestOpenWhileReplaced: a transaction is open while the table gets another primary key, and others write by that. It does not commit what
// it has made of the old one.
func TestOpenWhileReplaced(t *testing.T) {
	soak.Slow(t)
	w := sqltest.With(t, 3, leases)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		open := func(task env.Task, node int) func(sql string) string {
			c, err := w.Cluster.Nodes()[node].Server().SQL().Open(task, conn.Options{})
			if err != nil {
				t.Fatal(err)
			}
			return func(sql string) string {
				var out strings.Builder
				if err := c.Query(task, sql, &printer{&out, nil}); err != nil {
					fail(&out, err)
				}
				return out.String()
			}
		}
		first, second := open(task, 1), open(task, 2)
		first("SET statement_timeout = '9s'") // where the rule is broken they wait for each other
		second("SET statement_timeout = '9s'")
		first("CREATE TABLE t (k INT PRIMARY KEY, o INT NOT NULL, v INT); INSERT INTO t SELECT i, i, 0 FROM generate_series(1, 4000) AS g(i)")
		task.Sleep(2 * time.Second)
		changed := false
		w.Cluster.Nodes()[0].Server().Env().Go("client", func(task env.Task) {
			if out := open(task, 0)("ALTER TABLE t ALTER PRIMARY KEY USING COLUMNS (o)"); out != "ALTER TABLE\n" {
				t.Error(out)
			}
			changed = true
		})
		is := func(sql string) bool { return strings.Contains(second(sql), "\n  1\n") }
		for !is("SELECT count(*) FROM crdb_internal.jobs WHERE status = 'running' AND running_status LIKE '%rows' AND job_type = 'SCHEMA CHANGE'") {
			if task.Sleep(time.Millisecond); changed {
				t.Fatal("the job has ended before it was seen")
			}
		}
		if out := first("BEGIN; SELECT v FROM t WHERE k = 7"); !strings.Contains(out, "\n  0\n") {
			t.Error(out)
		}
		ended := w.Sim.ProbeCount(lease.ProbeClaimed)
		for range 300 {
			if is("SELECT count(*) FROM [SHOW INDEXES FROM t] WHERE index_name = 't_k_key' AND column_name = 'k'") {
				break
			}
			task.Sleep(10 * time.Millisecond)
		}
		if w.Sim.ProbeCount(lease.ProbeClaimed) == ended {
			t.Error("the key was replaced while the open transaction still had its lease")
		}
		if out := second("UPDATE t SET v = v + 1000 WHERE o = 7"); out != "UPDATE 1\n" {
			t.Error(out)
		}
		first("UPDATE t SET v = v + 1 WHERE k = 7")
		if out := first("COMMIT"); !strings.HasPrefix(out, "error 40001") && out != "ROLLBACK\n" {
			t.Errorf("the transaction ends with %s", out)
		}
		if out := second("SELECT v FROM t WHERE k = 7"); !strings.Contains(out, "\n  1000\n") {
			t.Errorf("an update is lost: %s", out)
		}
		return nil
	})
}
