package integration

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// among is amongWithPause for clients that pause for 20 ms.
func among(t *testing.T, w *sqltest.World, setup string, writes func(r *rand.Rand) string, allowed []sqlstate.Code, statements ...string) []string {
	return amongWithPause(t, w, 20*time.Millisecond, setup, writes, allowed, statements...)
}

// amongWithPause runs statements on the first node while a client on each of three nodes writes rows,
// with a pause before each write. It returns the output of each statement, followed by that of SHOW
// JOBS. At least one statement must start a job.
func amongWithPause(t *testing.T, w *sqltest.World, pause time.Duration, setup string, writes func(r *rand.Rand) string, allowed []sqlstate.Code, statements ...string) (said []string) {
	ask := func(sql string) string {
		var out strings.Builder
		w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
			c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
			if err != nil {
				return err
			}
			defer c.Close(task)
			if err := c.Query(task, sql, &printer{&out, nil}); err != nil {
				fail(&out, err)
			}
			return nil
		})
		return out.String()
	}
	if s := ask(setup); strings.Contains(s, "error") {
		t.Fatal(s)
	}
	stop, running, done := false, 0, 0
	for n := range 3 {
		server := w.Cluster.Nodes()[n].Server()
		for client := range 1 {
			running++
			rng := rand.New(rand.NewPCG(uint64(n), uint64(client)))
			server.Env().Go("client", func(task env.Task) {
				defer func() { running-- }()
				c, err := server.SQL().Open(task, conn.Options{})
				if err != nil {
					t.Error(err)
					return
				}
				for !stop && task.Sleep(pause) == nil {
					sql := writes(rng)
					err := c.Query(task, sql, &printer{new(strings.Builder), nil})
					if err == nil {
						done++
						continue
					}
					ok := false
					for _, a := range allowed {
						ok = ok || a == sqlstate.CodeOf(err)
					}
					if !ok {
						t.Errorf("%s: %s %v", sql, sqlstate.CodeOf(err), err)
						return
					}
					if c.Status() != conn.Idle {
						c.Query(task, "ROLLBACK", &printer{new(strings.Builder), nil})
					}
				}
			})
		}
	}
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error { return task.Sleep(3 * time.Second) }) // all nodes have leases by then
	warmup := done
	for _, s := range statements {
		before := done
		said = append(said, ask(s))
		t.Logf("%s: %s after %d writes", s, strings.TrimSpace(said[len(said)-1]), done-before)
	}
	if done == warmup {
		t.Error("no write committed while the statements ran")
	}
	w.ExpectProbes(conn.ProbeJobStep)
	stop = true
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		for running > 0 {
			if err := task.Sleep(1e8); err != nil {
				return err
			}
		}
		return nil
	})
	return append(said, ask("SHOW JOBS"))
}

// agree fails if an index and its table have different rows.
func agree(t *testing.T, w *sqltest.World, table, index, columns string) {
	for _, q := range []string{"SELECT %[3]s FROM %[1]s@primary EXCEPT ALL SELECT %[3]s FROM %[1]s@%[2]s", "SELECT %[3]s FROM %[1]s@%[2]s EXCEPT ALL SELECT %[3]s FROM %[1]s@primary"} {
		var out strings.Builder
		w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
			c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
			if err != nil {
				return err
			}
			defer c.Close(task)
			return c.Query(task, fmt.Sprintf(q, table, index, columns), &printer{&out, nil})
		})
		if !strings.HasSuffix(out.String(), "\nSELECT 0\n") {
			t.Errorf("%s and %s@%s differ:\n%s", table, table, index, out.String())
		}
	}
}

// TestIndexAmongWriters: clients write while an index is made and dropped, and are told of nothing.
func TestIndexAmongWriters(t *testing.T) {
	soak.Slow(t)
	w := sqltest.With(t, 3, leases)
	said := among(t, w, "CREATE TABLE t (k INT PRIMARY KEY, v INT, s STRING); INSERT INTO t SELECT i, i % 7, 'x' FROM generate_series(1, 1000) AS g(i)",
		func(r *rand.Rand) string {
			k := r.IntN(1500)
			return []string{
				fmt.Sprintf("UPSERT INTO t VALUES (%d, %d, 'y')", k, r.IntN(9)),
				fmt.Sprintf("UPDATE t SET v = v + 1 WHERE k = %d", k),
				fmt.Sprintf("DELETE FROM t WHERE k = %d", k),
				fmt.Sprintf("BEGIN; UPDATE t SET v = 3 WHERE k = %d; UPDATE t SET v = 4 WHERE k = %d; COMMIT", k, k+1),
			}[r.IntN(4)]
		}, nil,
		"CREATE INDEX i ON t (v) STORING (s)")
	if said[0] != "CREATE INDEX\n" {
		t.Error(said[0])
	}
	t.Log(said[1])
	agree(t, w, "t", "i", "k, v, s")
}

// TestChangesAmongWriters: each kind of change that concerns rows is made while clients write, and holds for all rows afterwards.
func TestChangesAmongWriters(t *testing.T) {
	soak.Slow(t)
	w := sqltest.With(t, 3, leases)
	said := amongWithPause(t, w, soak.Size(80*time.Millisecond, 20*time.Millisecond), `CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p SELECT i FROM generate_series(0, 9) AS g(i);
		CREATE TABLE t (k INT PRIMARY KEY, v INT, s STRING); INSERT INTO t SELECT i, i % 7, 'x' || i::STRING FROM generate_series(1, 600) AS g(i)`,
		func(r *rand.Rand) string {
			k := r.IntN(900)
			return []string{
				fmt.Sprintf("INSERT INTO t (k, v, s) VALUES (%d, %d, 'y%d') ON CONFLICT (k) DO UPDATE SET v = excluded.v", k, r.IntN(9), k),
				fmt.Sprintf("UPDATE t SET v = (v + 1) %% 9, s = 'z' || k::STRING WHERE k = %d", k),
				fmt.Sprintf("DELETE FROM t WHERE k = %d", k),
			}[r.IntN(3)]
		}, []sqlstate.Code{sqlstate.UniqueViolation, sqlstate.CheckViolation}, // of constraints that do not hold, for as long as they are tried
		"CREATE UNIQUE INDEX u ON t (s)",
		"CREATE INDEX e ON t (v) WHERE v > 3",
		"CREATE INDEX x ON t ((v * 2))",
		"ALTER TABLE t ADD COLUMN c INT NOT NULL DEFAULT 5",
		"ALTER TABLE t ADD COLUMN r UUID NOT NULL DEFAULT gen_random_uuid()",
		"ALTER TABLE t ADD COLUMN d INT AS (v + 1) STORED",
		"ALTER TABLE t ADD CONSTRAINT small CHECK (v < 9)",
		"ALTER TABLE t ADD CONSTRAINT f FOREIGN KEY (v) REFERENCES p",
		"CREATE UNIQUE INDEX no ON t (v)",
		"ALTER TABLE t ADD CONSTRAINT tiny CHECK (v < 3)",
		"DROP INDEX t@e",
		"ALTER TABLE t DROP COLUMN c",
		"CREATE INDEX e ON t (v) WHERE v > 3",
		"SELECT count(*) FROM t WHERE r IS NULL OR d <> v + 1 OR d IS NULL OR v >= 9",
		"SELECT count(*) - count(DISTINCT r) FROM t",
	)
	for i, want := range []string{"CREATE INDEX", "CREATE INDEX", "CREATE INDEX", "ALTER TABLE", "ALTER TABLE", "ALTER TABLE", "ALTER TABLE", "ALTER TABLE",
		"error 23505", "error 23514", "DROP INDEX", "ALTER TABLE", "CREATE INDEX", "count\n  0\n", "?column?\n  0\n"} {
		if !strings.HasPrefix(said[i], want) {
			t.Errorf("statement %d: %s, not %s", i, said[i], want)
		}
	}
	t.Log(said[len(said)-1])
	agree(t, w, "t", "u", "k, s")
	agree(t, w, "t", "x", "k")
	agree(t, w, "t", "t_auto_index_f", "k, v")
}

// A job backfills rows that clients update without a pause. The default value is slow, so the first
// attempt conflicts with them. The next attempt locks the rows, and the job ends.
func TestFillAmongBusyWriters(t *testing.T) {
	w := sqltest.Regions(t, 1, leases)
	said := among(t, w, "CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t SELECT i, i FROM generate_series(1, 100) AS g(i)",
		func(r *rand.Rand) string { return fmt.Sprintf("UPDATE t SET v = v + 1 WHERE k = %d", r.IntN(100)) }, nil,
		"SET statement_timeout = '7s'; ALTER TABLE t ADD COLUMN u TEXT DEFAULT pg_sleep(random() / 200)::TEXT")
	if said[0] != "SET\nALTER TABLE\n" {
		t.Error(said[0])
	}
	w.ExpectProbes(kvclient.ProbeTxnRefreshFailed)
}
