package conn_test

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

// TestLoginsWaitForNoTransaction: a client that has changed the schema in a transaction, and leaves that open, holds up no login. What it has
// not committed is not there for others, and what was committed before is.
func TestLoginsWaitForNoTransaction(t *testing.T) {
	w := sqltest.With(t, 3, noLeases)
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		open := func(database string) (*conn.Conn, error) {
			return w.Cluster.Nodes()[1].Server().SQL().Open(task, conn.Options{User: "root", Database: database})
		}
		first, err := open("")
		if err != nil {
			return err
		}
		defer first.Close(task)
		for _, sql := range []string{"CREATE DATABASE old", "BEGIN", "CREATE DATABASE new"} {
			if err := first.Query(task, sql, &printer{new(strings.Builder), nil}); err != nil {
				return err
			}
		}
		if err := task.Sleep(time.Second); err != nil {
			return err
		}
		began := e.Mono()
		second, err := open("old")
		if err != nil {
			t.Errorf("a login beside an open transaction: %v", err)
		} else {
			second.Close(task)
		}
		if took := e.Mono() - began; took > time.Second {
			t.Errorf("a login takes %v beside an open transaction", took)
		}
		if err := first.Query(task, "ROLLBACK", &printer{new(strings.Builder), nil}); err != nil {
			return err
		}
		if _, err := open("new"); sqlstate.CodeOf(err) != sqlstate.InvalidCatalogName {
			t.Errorf("a login to a database that was not committed: %v", err)
		}
		return nil
	})
}
