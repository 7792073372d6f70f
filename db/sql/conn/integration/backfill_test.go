package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/schema"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// Each row of a backfill takes about 50 ms, while another session changes the schema every second. The
// job shrinks its steps until they fit between those changes, and ends.
func TestSlowBackfillAmongSchemaChanges(t *testing.T) {
	soak.Slow(t)
	w := sqltest.Regions(t, 1, leases)
	w.Do(func(task env.Task, e env.Env, db *kv.DB) error {
		owner := session(t, task, w, 0)
		owner("CREATE TABLE t (k INT PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 150)")
		done := false
		e.Go("other changes", func(task env.Task) {
			other := session(t, task, w, 0)
			for i := 0; !done && task.Sleep(time.Second) == nil; i++ {
				other(fmt.Sprintf("CREATE SCHEMA s%d", i))
			}
		})
		owner("SET statement_timeout = '2min'")
		owner("ALTER TABLE t ADD COLUMN n TEXT DEFAULT pg_sleep(random() / 10)::TEXT")
		done = true
		var all []*schema.Job
		err := db.Txn(task, func(tx *kv.TxnHandle) (err error) {
			all, err = schema.Jobs(task, tx)
			return err
		})
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(all, func(j *schema.Job) bool { return j.MaxRows > 0 }) {
			t.Error("no step of the backfill was retried with fewer rows")
		}
		return task.Sleep(10 * time.Second)
	})
}

// A commit leaves intents unresolved rather than exceed the largest command that its range can
// replicate.
func TestCommitFitsIntoCommand(t *testing.T) {
	w := sqltest.With(t, 1, map[string]int64{"replica.command.bytes": 64 << 10})
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		run := session(t, task, w, 0)
		run("CREATE TABLE t (k INT PRIMARY KEY, v TEXT)")
		run("BEGIN; INSERT INTO t SELECT i, repeat('x', 1500) FROM generate_series(1, 60) AS g(i)")
		task.Sleep(5 * time.Second) // the commit is pushed, so resolving an intent rewrites its value
		run("INSERT INTO t VALUES (0, ''); COMMIT")
		run("BEGIN" + strings.Repeat("; COMMENT ON TABLE t IS 'each statement saves the descriptor'", 60) + "; COMMIT")
		return nil
	})
	w.ExpectProbes(rules.WriteBelowClosed)
}

// While a job still removes the index of a dropped column, no statement finds the index's
// constraint.
func TestDroppedConstraintIsGoneAtOnce(t *testing.T) {
	w := sqltest.With(t, 3, leases)
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		reader := session(t, task, w, 1)
		reader("CREATE TABLE t (k INT PRIMARY KEY, v INT, CONSTRAINT u UNIQUE (v))")
		for range 3 { // the node takes a lease
			task.Sleep(2 * time.Second)
			reader("SELECT * FROM t")
		}
		reader("BEGIN; SELECT * FROM t") // keeps the job at its first step
		e.Go("schema change", func(task env.Task) { session(t, task, w, 0)("ALTER TABLE t DROP COLUMN v") })
		task.Sleep(time.Second)
		c, err := w.Cluster.Nodes()[2].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		if err := c.Query(task, "BEGIN; ALTER TABLE t DROP CONSTRAINT u", &printer{new(strings.Builder), nil}); err == nil {
			t.Error("the constraint of a dropped column was dropped again")
		}
		c.Close(task)
		const status = "SELECT status FROM [SHOW JOBS] WHERE description LIKE 'ALTER TABLE%'"
		if got := talk(t, task, w)(status); !strings.Contains(got, "running") {
			t.Errorf("the job has not waited for the reader: %s", got)
		}
		reader("COMMIT")
		return task.Sleep(10 * time.Second)
	})
}

// TestBackfillReadsOnlyItsRows: the UPDATE of a backfill assigns no column of a unique constraint,
// whose check would read another index than the primary one.
func TestBackfillReadsOnlyItsRows(t *testing.T) {
	w := sqltest.Regions(t, 1, leases)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		run := session(t, task, w, 0)
		run(`ALTER DATABASE defaultdb PRIMARY REGION "us-east"`)
		run("CREATE TABLE t (u INT UNIQUE, k INT PRIMARY KEY, v INT) LOCALITY REGIONAL BY ROW; INSERT INTO t VALUES (1, 1, 1), (2, 2, 2)")
		run("ALTER TABLE t ALTER COLUMN v TYPE TEXT USING v::TEXT")
		return nil
	})
}

// While DROP COLUMN runs, writers still maintain a unique index whose predicate names the column.
func TestWritesWhilePredicateColumnIsDropped(t *testing.T) {
	w := sqltest.Regions(t, 1, leases)
	s, reader := openSession(t, w, 0), openSession(t, w, 1)
	s.run(`ALTER DATABASE defaultdb PRIMARY REGION "us-east"`)
	s.run("CREATE TABLE t (k INT PRIMARY KEY, u INT, flag INT, UNIQUE INDEX (u) WHERE flag > 0) LOCALITY REGIONAL BY ROW")
	reader.holdLease()
	openSession(t, w, 0).start("ALTER TABLE t DROP COLUMN flag")
	w.Sleep(2500 * time.Millisecond)
	s.expect("SELECT flag FROM t", "error 42703")
	s.run("INSERT INTO t (k, u) VALUES (1, 1) ON CONFLICT DO NOTHING")
	s.run("UPSERT INTO t (k, u) VALUES (2, 2)")
	s.expect("SELECT status FROM [SHOW JOBS] WHERE description LIKE '%DROP COLUMN%'", "status\n  running\n")
}
