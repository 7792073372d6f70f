package integration

import (
	"strings"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/nemesis"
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

// expectLoginRefused checks that a user does not exist for a login at the first node.
func expectLoginRefused(t *testing.T, w *sqltest.World, user string) {
	t.Helper()
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{User: user})
		if err == nil {
			c.Close(task)
		}
		if err == nil || sqlstate.CodeOf(err) != "28000" {
			t.Errorf("the login of the dropped user %s: error %v, want 28000", user, err)
		}
		return nil
	})
}

// delayExplicitCommit keeps the next parallel commit staging for a second after it was acknowledged.
// Only a transaction that writes to several ranges commits in parallel.
func delayExplicitCommit(t *testing.T, w *sqltest.World) {
	var held nemesis.Effect
	w.Cluster.OnProbe(func(node string, p env.Probe) {
		if p == kvclient.ProbeTxnStaged && held == nil {
			held = w.Cluster.Intercept(node, env.MessagePrefix+"commit", nemesis.Hold)
			w.Sim.Schedule(time.Second, "heal", held.Heal)
		}
	})
	t.Cleanup(func() {
		if held == nil {
			t.Error("no transaction committed in parallel")
		}
	})
}

func TestLoginSeesAcknowledgedCommit(t *testing.T) {
	w := sqltest.With(t, 1, noLeases)
	s := openSession(t, w, 0)
	s.run("CREATE USER u; CREATE TABLE t (k INT PRIMARY KEY)")
	s.run("ALTER TABLE t SPLIT AT VALUES (0)")
	s.run("BEGIN; DROP USER u; INSERT INTO t VALUES (1)")
	delayExplicitCommit(t, w)
	s.run("COMMIT")
	expectLoginRefused(t, w, "u")
}
