package integration

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

// A node releases its lease for a schema change while a transaction is open. If the change commits,
// the transaction must fail, because its rows lack entries in the new index. If the change rolls
// back, the transaction commits.
func TestOpenWithoutLease(t *testing.T) {
	w := sqltest.With(t, 3, leases)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		open := func(node int) func(sql string) string {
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
		user, owner := open(1), open(2)
		owner("CREATE TABLE t (k INT PRIMARY KEY, v INT); INSERT INTO t SELECT i, i FROM generate_series(1, 20) AS g(i)")
		for i, end := range []string{"COMMIT", "ROLLBACK"} {
			for range 2 { // its node gets a lease
				task.Sleep(2 * time.Second)
				user("SELECT v FROM t WHERE k = 7")
			}
			task.Sleep(2 * time.Second)
			if out := user("BEGIN; SELECT v FROM t WHERE k = 7"); !strings.Contains(out, "\n  7\n") {
				t.Error(out)
			}
			if out := owner(fmt.Sprintf("BEGIN; CREATE INDEX i%d ON t (v); %s", i, end)); !strings.HasSuffix(out, end+"\n") {
				t.Error(out)
			}
			if out := user(fmt.Sprintf("INSERT INTO t VALUES (%d, 0)", 100+i)); out != "INSERT 0 1\n" {
				t.Error(out)
			}
			out := user("COMMIT")
			if ok := out == "COMMIT\n"; ok != (end == "ROLLBACK") || !ok && !strings.HasPrefix(out, "error 40001") {
				t.Errorf("after the other's %s the transaction ends with %s", end, out)
			}
			user("ROLLBACK")
		}
		return nil
	})
	agree(t, w, "t", "i0", "k, v")
	if n := w.Sim.ProbeCount(conn.ProbeLeaseOver); n < 2 {
		t.Errorf("%d of the two transactions lost their lease before the commit", n)
	}
}

// An idle transaction delays a change of another table for the grace period only, not until its
// node's lease expires. The transaction can still commit.
func TestIdleTransactionHoldsUpBriefly(t *testing.T) {
	w := sqltest.With(t, 1, map[string]int64{"sql.lease": int64(5 * time.Minute)})
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		var conns [2]*conn.Conn
		for i := range conns {
			var err error
			if conns[i], err = w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{}); err != nil {
				return err
			}
		}
		run := func(i int, sql string) {
			if err := conns[i].Query(task, sql, &printer{new(strings.Builder), nil}); err != nil {
				t.Errorf("%s: %v", sql, err)
			}
		}
		run(0, "CREATE TABLE t (k INT PRIMARY KEY); CREATE TABLE u (k INT PRIMARY KEY, v INT)")
		run(0, "SELECT * FROM t")
		task.Sleep(2 * time.Second) // the node has a lease by then
		run(1, "BEGIN; SELECT * FROM t")
		began := e.Mono()
		run(0, "CREATE INDEX ON u (v)")
		if took := e.Mono() - began; took < time.Second || took > 10*time.Second {
			t.Errorf("the index took %v beside an open transaction", took)
		}
		run(1, "COMMIT")
		return nil
	})
	w.ExpectProbes(rules.LeaseGraceEnded, conn.ProbeLeaseOver)
}
