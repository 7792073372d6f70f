package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// TestJobsAreControlled: from another node a schema change is paused, resumed and canceled. The client that waits for it is told, a resumed
// job goes on where it was, and of a canceled one nothing is left.
func TestJobsAreControlled(t *testing.T) {
	soak.Slow(t)
	w := sqltest.With(t, 3, leases)
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		ask := func(t env.Task, node int, sql string) string {
			var out strings.Builder
			c, err := w.Cluster.Nodes()[node].Server().SQL().Open(t, conn.Options{})
			if err != nil {
				return err.Error()
			}
			defer c.Close(t)
			if err := c.Query(t, sql, &printer{&out, nil}); err != nil {
				fail(&out, err)
			}
			return strings.TrimSpace(out.String())
		}
		expect := func(got, want string) {
			t.Helper()
			if !strings.Contains(got, want) {
				t.Errorf("%s\nwant %s", got, want)
			}
		}
		start := func(sql string) (said func() string) {
			out, done := "", false
			w.Cluster.Nodes()[0].Server().Env().Go("client", func(t env.Task) { out, done = ask(t, 0, sql), true })
			return func() string {
				for !done && task.Sleep(10*time.Millisecond) == nil {
				}
				return out
			}
		}
		until := func(sql, want string) {
			for i := 0; !strings.Contains(ask(task, 1, sql), want); i++ {
				if i > 500 {
					t.Fatalf("%s never gives %s: %s", sql, want, ask(task, 1, "SHOW JOBS"))
				}
				task.Sleep(5 * time.Millisecond)
			}
		}
		expect(ask(task, 0, "CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t SELECT i, i % 7 FROM generate_series(1, 4000) AS g(i)"), "INSERT 0 4000")
		running := "SELECT count(*) FROM [SHOW JOBS] WHERE status = 'running' AND description LIKE 'CREATE%'"
		jobs := " JOBS (SELECT job_id FROM [SHOW JOBS] WHERE finished IS NULL AND description LIKE 'CREATE%')"

		said := start("CREATE INDEX CONCURRENTLY i ON t (v)")
		until(running, "\n  1\n")
		expect(ask(task, 1, "PAUSE"+jobs), "PAUSE JOBS 1")
		expect(said(), "error 55000: job ")
		expect(ask(task, 1, "PAUSE"+jobs), "error 55000: job with status paused cannot be paused")
		task.Sleep(time.Minute) // no node takes it over
		expect(ask(task, 2, "SELECT status FROM [SHOW JOBS] WHERE description LIKE 'CREATE%'"), "paused")
		expect(ask(task, 2, "UPDATE t SET v = v + 1 WHERE k < 100"), "UPDATE 99")
		expect(ask(task, 2, "SELECT count(*) FROM t@i"), "error 42704")
		expect(ask(task, 2, "RESUME"+jobs), "RESUME JOBS 1")
		until("SELECT status FROM [SHOW JOBS] WHERE description LIKE 'CREATE%'", "succeeded")
		expect(ask(task, 2, "SELECT count(*) FROM t@i WHERE v = 7"), "\n  14\n")

		said = start("CREATE INDEX j ON t (v)")
		until(running, "\n  1\n")
		expect(ask(task, 1, "CANCEL"+jobs), "CANCEL JOBS 1")
		expect(said(), "error 57014: job canceled by user")
		expect(ask(task, 1, "SELECT count(*) FROM [SHOW INDEXES FROM t] WHERE index_name = 'j'"), "\n  0\n")
		expect(ask(task, 1, "CANCEL JOB 5"), "error 42704: job with ID 5 does not exist")
		expect(ask(task, 1, "CREATE INDEX j ON t (v)"), "CREATE INDEX")
		return nil
	})
}
