package integration

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/client"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// A point read runs without a transaction, and still sees another node's updates, truncations and
// new columns. If the client has received a description with other columns, it gets an error.
func TestPointSeesOtherNodes(t *testing.T) {
	w := sqltest.With(t, 2, noLeases)
	var conns [2]*conn.Conn
	var log strings.Builder
	f := types.DefaultFormat()
	out := &printer{out: &log, format: &f}
	for i := range conns {
		w.DoAt(i, func(task env.Task, _ env.Env, _ *kv.DB) (err error) {
			conns[i], err = w.Cluster.Nodes()[i].Server().SQL().Open(task, conn.Options{})
			return err
		})
	}
	do := func(node int, sql string) {
		t.Helper()
		w.DoAt(node, func(task env.Task, _ env.Env, _ *kv.DB) error { return conns[node].Query(task, sql, out) })
	}
	run := func(want string) {
		t.Helper()
		log.Reset()
		w.DoAt(0, func(task env.Task, _ env.Env, _ *kv.DB) error {
			return conns[0].Run(task, "s", []types.Datum{types.Int(1)}, out)
		})
		if got := strings.Join(strings.Fields(log.String()), " "); got != want {
			t.Errorf("%q, not %q", got, want)
		}
	}
	do(1, "CREATE TABLE t (a INT PRIMARY KEY, b INT); INSERT INTO t VALUES (1, 10)")
	w.DoAt(0, func(task env.Task, _ env.Env, _ *kv.DB) error {
		return conns[0].Prepare(task, "s", "SELECT * FROM t WHERE a = $1", nil)
	})
	run("a | b 1 | 10 SELECT 1")
	run("a | b 1 | 10 SELECT 1") // the first run was in the transaction of Prepare; this one makes the point read
	do(1, "UPDATE t SET b = 11")
	gateway := w.Cluster.Nodes()[0].Server()
	begun := gateway.Counters().Txns.Begun
	run("a | b 1 | 11 SELECT 1")
	if n := gateway.Counters().Txns.Begun - begun; n != 0 {
		t.Errorf("the point read began %d transactions", n)
	}
	do(1, "TRUNCATE t")
	run("a | b SELECT 0")
	do(1, "INSERT INTO t VALUES (1, NULL)")
	run("a | b 1 | NULL SELECT 1")

	w.DoAt(0, func(task env.Task, _ env.Env, _ *kv.DB) error {
		if err := conns[0].Bind(task, "", "s", []types.Datum{types.Int(1)}); err != nil {
			return err
		}
		_, err := conns[0].DescribePortal(task, "")
		return err
	})
	do(1, "ALTER TABLE t ADD COLUMN c INT DEFAULT 3")
	w.DoAt(0, func(task env.Task, _ env.Env, _ *kv.DB) error {
		err := conns[0].ExecuteSync(task, "", out)
		if sqlstate.As(err).Code != sqlstate.FeatureNotSupported {
			t.Errorf("rows of two columns were announced, and there are three: %v", err)
		}
		return nil
	})
	run("a | b | c 1 | NULL | 3 SELECT 1")
	w.ExpectProbes(rules.PointQuerySawSchemaChange)
}

// TestPointReadFollowsArguments checks that a plan which was made for the first arguments of a prepared
// statement does not serve later ones.
func TestPointReadFollowsArguments(t *testing.T) {
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err == nil {
			err = c.Query(task, "CREATE TABLE t (k INT PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3)", &client.Result{})
		}
		if err == nil {
			err = c.Prepare(task, "s", "SELECT k FROM t WHERE k IN ($1, $2)", nil)
		}
		for k := types.Int(1); k <= 3 && err == nil; k++ {
			var r client.Result
			err = c.Run(task, "s", []types.Datum{k, nil}, &r)
			if got, want := fmt.Sprint(r.Texts()), fmt.Sprintf("[[%d]]", k); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
		return err
	})
}
