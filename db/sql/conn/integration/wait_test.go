package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// TestWaitsForLocks claims that a statement without a statement_timeout waits for a lock as long as another client thinks, and that a
// cancel request ends the wait at once.
func TestWaitsForLocks(t *testing.T) {
	w := sqltest.New(t, 1)
	server := w.Cluster.Nodes()[0].Server()
	quiet := func() conn.Sink { return &printer{new(strings.Builder), nil} }
	var first, second *conn.Conn
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) (err error) {
		if first, err = server.SQL().Open(task, conn.Options{}); err != nil {
			return err
		}
		if second, err = server.SQL().Open(task, conn.Options{}); err != nil {
			return err
		}
		return first.Query(task, "CREATE TABLE t (a INT PRIMARY KEY, b INT); INSERT INTO t VALUES (1, 1)", quiet())
	})
	type ending struct {
		err  error
		over bool
		at   time.Duration
	}
	change := func(sql string) *ending {
		e := &ending{}
		server.Env().Go("second client", func(task env.Task) {
			e.err = second.Query(task, sql, quiet())
			e.over, e.at = true, server.Env().Mono()
		})
		return e
	}
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		if err := first.Query(task, "BEGIN; UPDATE t SET b = 2 WHERE a = 1", quiet()); err != nil {
			return err
		}
		canceled := change("UPDATE t SET b = b + 10 WHERE a = 1")
		if err := task.Sleep(25 * time.Second); err != nil {
			return err
		}
		if canceled.over {
			t.Fatalf("the wait for a lock ended by itself: %v", canceled.err)
		}
		asked := server.Env().Mono()
		second.Cancel()
		if err := task.Sleep(time.Second); err != nil {
			return err
		}
		if !canceled.over || canceled.at-asked > 100*time.Millisecond || sqlstate.CodeOf(canceled.err) != sqlstate.QueryCanceled || strings.Contains(canceled.err.Error(), "timeout") {
			t.Errorf("a cancel request led to %+v", canceled)
		}
		waits := change("SET statement_timeout = '30s'; UPDATE t SET b = b + 100 WHERE a = 1")
		if err := task.Sleep(25 * time.Second); err != nil {
			return err
		}
		if waits.over {
			t.Errorf("a wait with 30 s to go ended after 25 s: %v", waits.err)
		}
		if err := first.Query(task, "COMMIT", quiet()); err != nil {
			return err
		}
		if err := task.Sleep(time.Second); err != nil {
			return err
		}
		if !waits.over || waits.err != nil {
			t.Errorf("after the lock was released: %+v", waits)
		}
		var out strings.Builder
		if err := first.Query(task, "SELECT b FROM t", &printer{&out, nil}); err != nil {
			return err
		}
		if !strings.Contains(out.String(), "102") {
			t.Errorf("there is %s", out.String())
		}
		return nil
	})
}
