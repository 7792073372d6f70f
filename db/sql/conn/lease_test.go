package conn_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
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
		late("INSERT INTO t VALUES (2, 2); COMMIT")
		return task.Sleep(10 * time.Second)
	})
	agree(t, w, "t", "i", "k, v")
}

// TestStatementsPassStalledSchemaChange: a schema change that stops before its commit, as when its gateway dies, leaves an intent on the
// version of the catalog. Nodes take and renew their leases all the same, and statements do not wait for the intent.
func TestStatementsPassStalledSchemaChange(t *testing.T) {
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
		for _, row := range rows {
			if !bytes.Contains(row.Key, []byte("version")) {
				continue
			}
			change, err := db.Begin(task, kv.TxnOptions{})
			if err != nil {
				return err
			}
			if err := change.Put(task, row.Key, []byte("never committed")); err != nil {
				return err
			}
			idle("UPSERT INTO t VALUES (2)")
			for range 20 { // more than two leases
				leased("UPSERT INTO t VALUES (1)")
				task.Sleep(time.Second)
			}
			change.Rollback(task)
			return nil
		}
		return errors.New("the catalog has no version key")
	})
}
