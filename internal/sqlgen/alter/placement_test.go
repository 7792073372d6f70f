package alter_test

import (
	"testing"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/internal/sqlgen/alter"
	"simulacrum/sim/env"
)

// discard is a conn.Sink that ignores all results.
type discard struct{}

func (discard) Columns([]conn.Column) error { return nil }
func (discard) Rows(*types.Batch) error     { return nil }
func (discard) Done(string) error           { return nil }
func (discard) Notice(*sqlstate.Error)      {}
func (discard) Parameter(_, _ string)       {}

// The set-up repeats a statement whose outcome is unknown, so both executions may commit.
func TestReferenceAcceptsItsRegionsTwice(t *testing.T) {
	create := alter.RegionsOnReference("east", "west")
	w := sqltest.New(t, 1)
	w.Do(func(task env.Task, _ env.Env, _ *kv.DB) error {
		c, err := w.Cluster.Nodes()[0].Server().SQL().Open(task, conn.Options{})
		if err != nil {
			return err
		}
		for _, sql := range []string{create, create, "SELECT 'west'::crdb_internal_region"} {
			if err := c.Query(task, sql, discard{}); err != nil {
				t.Errorf("%s: %v", sql, err)
			}
		}
		return nil
	})
}
