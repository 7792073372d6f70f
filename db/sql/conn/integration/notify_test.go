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

// TestNotifications checks that a session receives exactly the notifications of its channels that
// other nodes commit while it listens, in order.
func TestNotifications(t *testing.T) {
	w := sqltest.New(t, 3)
	var conns [3]*conn.Conn
	run := func(node int, sql string) {
		w.DoAt(node, func(task env.Task, _ env.Env, _ *kv.DB) (err error) {
			if conns[node] == nil {
				if conns[node], err = w.Cluster.Nodes()[node].Server().SQL().Open(task, conn.Options{}); err != nil {
					return err
				}
			}
			return conns[node].Query(task, sql, &printer{&strings.Builder{}, nil})
		})
	}
	expect := func(want string) {
		t.Helper()
		w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error { return task.Sleep(time.Second) })
		list, err := conns[0].Notifications()
		var got []string
		for _, n := range list {
			got = append(got, n.Channel+":"+n.Payload)
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("got %v, %v; want %s", got, err, want)
		}
	}
	run(1, "CREATE TABLE t (k INT PRIMARY KEY); NOTIFY a, 'early'")
	run(0, "LISTEN a; LISTEN b; NOTIFY b, 'own'")
	run(0, "BEGIN; LISTEN c; UNLISTEN a; ROLLBACK")
	expect("b:own")
	run(1, "BEGIN; NOTIFY a, 'second'; NOTIFY a, 'second'; SAVEPOINT s; NOTIFY a, 'undone'; ROLLBACK TO s; NOTIFY c")
	run(2, "NOTIFY a, 'first'")
	expect("a:first")
	run(1, "COMMIT")
	run(2, "BEGIN; NOTIFY a, 'aborted'; ROLLBACK")
	run(2, "INSERT INTO t VALUES (length(pg_notify('b', 'in a write')::text))")
	run(1, "NOTIFY a, 'before a write'; INSERT INTO t VALUES (1)")
	run(2, "NOTIFY a, 'before a read'; SELECT * FROM t WHERE k = 1")
	expect("a:second b:in a write a:before a write a:before a read")
	run(1, "NOTIFY a, 'before UNLISTEN'")
	run(0, "UNLISTEN a")
	expect("a:before UNLISTEN")
	run(1, "NOTIFY a; NOTIFY b")
	run(2, "SET database = postgres; NOTIFY b, 'elsewhere'")
	expect("b:")
	if run(0, "DISCARD ALL"); conns[0].Listening() {
		t.Error("the session still listens after DISCARD ALL")
	}
}
