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

// TestLeaseEndsWithEpoch: a node stops answering while it holds a descriptor lease of ten minutes.
// A schema change waits only until the node's liveness record has expired. When the node resumes,
// its open transaction must not commit a row without an entry in the new index.
func TestLeaseEndsWithEpoch(t *testing.T) {
	w := sqltest.With(t, 3, map[string]int64{"sql.online": 1, "sql.lease": int64(10 * time.Minute)})
	var open *conn.Conn
	query := func(task env.Task, sql string) error {
		return open.Query(task, sql, &printer{new(strings.Builder), nil})
	}
	w.DoAt(2, func(task env.Task, _ env.Env, _ *kv.DB) (err error) {
		run := session(t, task, w, 2)
		run("CREATE TABLE t (k INT PRIMARY KEY, v INT)")
		for range 3 { // the node takes a lease
			task.Sleep(2 * time.Second)
			run("SELECT * FROM t")
		}
		if open, err = w.Cluster.Nodes()[2].Server().SQL().Open(task, conn.Options{}); err != nil {
			return err
		}
		return query(task, "BEGIN; SELECT * FROM t")
	})
	w.Cluster.Pause("n3")
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		start := e.Mono()
		session(t, task, w, 0)("CREATE INDEX i ON t (v)")
		if took := e.Mono() - start; took < 5*time.Second || took > 30*time.Second {
			t.Errorf("the schema change took %v", took)
		}
		return nil
	})
	w.Cluster.Resume("n3")
	w.DoAt(2, func(task env.Task, _ env.Env, _ *kv.DB) error {
		if query(task, "INSERT INTO t VALUES (1, 1); COMMIT") == nil {
			t.Error("a transaction committed with the lease of an ended epoch")
		}
		return nil
	})
	agree(t, w, "t", "i", "k, v")
}
