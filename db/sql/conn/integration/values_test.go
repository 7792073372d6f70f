package integration

import (
	"strings"
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// The arguments of these statements are evaluated by a generated query, which the client does not know.
func TestErrorsOfArgumentsHaveNoForeignPosition(t *testing.T) {
	w := sqltest.With(t, 3, nil)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		for _, sql := range []string{"CANCEL JOB 99999999999999999999", "PAUSE JOB absent"} {
			if e := sqlstate.As(c.Query(task, sql, &printer{new(strings.Builder), nil})); e == nil || e.Position != 0 {
				t.Errorf("%s: got %#v, want an error without a position", sql, e)
			}
		}
		return nil
	})
}
