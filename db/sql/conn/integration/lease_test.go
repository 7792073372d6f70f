package integration

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/lease"
	"simulacrum/sim"
	"simulacrum/sim/env"
)

// session opens a connection to a node, counted from 0, and returns a function that runs statements on it. An error fails the test.
func session(t *testing.T, task env.Task, w *sqltest.World, node int) func(sql string) {
	c, err := w.Cluster.Nodes()[node].Server().SQL().Open(task, conn.Options{})
	if err != nil {
		t.Error(err)
		return func(string) {}
	}
	return func(sql string) {
		if err := c.Query(task, sql, &printer{new(strings.Builder), nil}); err != nil {
			t.Errorf("n%d: %s: %v", node+1, sql, err)
		}
	}
}

// TestBackfillWaitsForDeleteOnlyLease: a transaction that sees an index as delete-only inserts no entry. The backfill waits until that
// transaction has ended, and so finds its row. A node that takes the job over waits as well.
func TestBackfillWaitsForDeleteOnlyLease(t *testing.T) {
	t.Run("on the gateway", func(t *testing.T) { insertDuringBackfill(t, false) })
	t.Run("resumed on another node", func(t *testing.T) { insertDuringBackfill(t, true) })
}

// insertDuringBackfill inserts a row with descriptors in which a new index is delete-only, while
// the job waits to backfill it. With resume, another node has taken over the job.
func insertDuringBackfill(t *testing.T, resume bool) {
	w := sqltest.With(t, 3, leases)
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		early, late := session(t, task, w, 1), session(t, task, w, 2)
		early("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 1)")
		for range 3 { // both nodes take leases
			task.Sleep(2 * time.Second)
			early("SELECT * FROM t")
			late("SELECT * FROM t")
		}
		early("BEGIN; SELECT * FROM t") // keeps the job at its first step, delete-only
		e.Go("schema change", func(task env.Task) {
			talk(t, task, w)("CREATE INDEX i ON t (v)") // a pause may fail the statement, but not the job
		})
		task.Sleep(2 * time.Second)
		late("BEGIN; SELECT * FROM t WHERE k = 1")
		early("COMMIT")
		task.Sleep(2 * time.Second) // the index becomes write-only
		if resume {
			early("PAUSE JOBS (SELECT job_id FROM [SHOW JOBS])")
			early("RESUME JOBS (SELECT job_id FROM [SHOW JOBS])")
			task.Sleep(time.Second)
		}
		const status = "SELECT status FROM [SHOW JOBS] WHERE description LIKE 'CREATE INDEX%'"
		if got := talk(t, task, w)(status); !strings.Contains(got, "running") {
			t.Errorf("the job does not wait for the open transaction: %s", got)
		}
		late("INSERT INTO t VALUES (2, 2); COMMIT")
		return task.Sleep(10 * time.Second)
	})
	agree(t, w, "t", "i", "k, v")
	if resume {
		w.ExpectProbes(rules.BackfillWaits)
	}
}

// TestStatementsPassStalledSchemaChange: a schema change that stops before its commit, as when its gateway dies, leaves an intent on the
// version of the catalog. Statements do not wait for that intent, whether their nodes have leases or a claim keeps them from having any.
func TestStatementsPassStalledSchemaChange(t *testing.T) {
	t.Run("with leases", func(t *testing.T) { passStalledChange(t, false) })
	t.Run("under a claim", func(t *testing.T) { passStalledChange(t, true) })
}

// passStalledChange runs statements while the catalog's version has an intent. With claim, no node
// can take a lease meanwhile.
func passStalledChange(t *testing.T, claim bool) {
	w := sqltest.With(t, 3, map[string]int64{"sql.online": 1, "sql.lease": int64(8 * time.Second)})
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		leased, idle := session(t, task, w, 1), session(t, task, w, 2)
		leased("CREATE TABLE t (k INT PRIMARY KEY); SET statement_timeout = '2s'")
		idle("SET statement_timeout = '2s'")
		task.Sleep(30 * time.Second) // idle nodes give their leases back
		leased("SELECT * FROM t")
		task.Sleep(time.Second)

		const versionTable = 1
		prefix := keys.TablePrefix(versionTable)
		rows, err := db.Scan(task, prefix, prefix.PrefixEnd(), 0)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(rows, func(row kv.KeyValue) bool { return bytes.Contains(row.Key, []byte("version")) })
		if i < 0 {
			return errors.New("the catalog has no version key")
		}
		change, err := db.Begin(task, kv.TxnOptions{})
		if err != nil {
			return err
		}
		defer change.Rollback(task)
		if err := change.Put(task, rows[i].Key, []byte("never committed")); err != nil {
			return err
		}
		seconds := 20 // more than two leases
		if claim {
			node := w.Cluster.Nodes()[0].Server()
			c, err := lease.NewClaim(task, node.Env(), db, node.Clock(), "test", 0, func() error { return nil })
			if err != nil {
				return err
			}
			defer c.Release(task)
			seconds = 4 // while the claim counts as alive
		}
		for range seconds {
			idle("UPSERT INTO t VALUES (2)")
			idle("UPSERT INTO t VALUES (3)") // just after its node's attempt to take a lease
			leased("UPSERT INTO t VALUES (1)")
			task.Sleep(time.Second)
		}
		return nil
	})
	if claim {
		w.ExpectProbes(lease.ProbeClaimed)
	}
}

// A transaction that holds a claim stays open for longer than the claim counts as alive. Lease
// renewals wait for it, and do not abort it.
func TestRenewalsSpareOpenSchemaChange(t *testing.T) {
	w := sqltest.With(t, 3, leases)
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		owner := session(t, task, w, 0)
		owner("CREATE TABLE t (k INT PRIMARY KEY, v INT); CREATE TABLE u (k INT PRIMARY KEY); INSERT INTO t VALUES (1, 1)")
		owner("BEGIN; CREATE INDEX i ON t (v)")
		for range 15 {
			e.Go("client", func(task env.Task) { session(t, task, w, 1)("SELECT * FROM u") })
			task.Sleep(time.Second)
			owner("SELECT 1")
		}
		if !slices.ContainsFunc(w.Sim.WaitingTasks(), func(task sim.WaitingTask) bool {
			return task.Machine == "n2" && slices.ContainsFunc(task.Stack, func(call string) bool { return strings.Contains(call, "readClaims") })
		}) {
			t.Error("no lease renewal of n2 waits for the claim")
		}
		owner("COMMIT")
		return task.Sleep(5 * time.Second)
	})
	agree(t, w, "t", "i", "k, v")
}
