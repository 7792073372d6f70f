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

// A client prepares a statement while the open transaction of another has changed the schema. With
// descriptor leases it does not wait. Without them it waits until statement_timeout.
func TestPrepareEndsInTime(t *testing.T) {
	t.Run("with leases", func(t *testing.T) { prepareDuringChange(t, leases, false) })
	t.Run("without leases", func(t *testing.T) { prepareDuringChange(t, noLeases, true) })
}

func prepareDuringChange(t *testing.T, knobs map[string]int64, waits bool) {
	w := sqltest.With(t, 1, knobs)
	w.Do(func(task env.Task, e env.Env, _ *kv.DB) error {
		var clients [2]*conn.Conn
		for i := range clients {
			c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
			if err != nil {
				return err
			}
			defer c.Close(task)
			clients[i] = c
		}
		quiet := &printer{new(strings.Builder), nil}
		if err := clients[1].Query(task, "SET statement_timeout = '2s'", quiet); err != nil {
			return err
		}
		if err := clients[0].Query(task, "BEGIN; CREATE TEMPORARY TABLE t (a INT)", quiet); err != nil {
			return err
		}
		began := e.Mono()
		err := clients[1].Prepare(task, "p", "SELECT sum(n) FROM generate_series(1, 10) n", nil)
		took := e.Mono() - began
		if (err != nil) != waits || waits && sqlstate.CodeOf(err) != sqlstate.QueryCanceled || took > 3*time.Second {
			t.Errorf("it ends after %v: %v", took, err)
		}
		return clients[0].Query(task, "ROLLBACK", quiet)
	})
}
