package exec

import (
	"fmt"
	"testing"

	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// A small partition reaches the disk only when the operator is about to read it back. If that write
// fails, the statement fails, and the operator can still be closed.
func TestLastWriteOfSpillFileFails(t *testing.T) {
	in := integers(20, func(i int) int { return i })
	other := table([]plan.Col{{ID: 2, Type: types.IntType}}, [][]types.Datum{{types.Int(1)}, {types.Int(2)}, {types.Int(3)}})
	keys := []scalar.Col{1}
	for name, n := range map[string]plan.Node{
		"distinct":  &plan.Distinct{B: in.B, Input: in, Keys: keys},
		"group by":  &plan.GroupBy{B: in.B, Input: in, Keys: keys},
		"hash join": &plan.HashJoin{B: in.B, Kind: plan.Semi, Left: in, Right: other, LeftKeys: keys, RightKeys: []scalar.Col{2}},
		"except":    &plan.SetOp{B: in.B, Kind: plan.Except, Left: in, Right: other},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(e env.Env, task env.Task) error {
				full := e.(testEnv).disk.Full(0)
				c := withSizes(newContext(e, task, 1<<30), Sizes{Sizes: fetch.Sizes{BatchRows: 2}, SpillBytes: 1})
				_, err := results(c, n)
				if err == nil || sqlstate.CodeOf(err) != sqlstate.DiskFull || c.files == 0 || full.Count() == 0 {
					return fmt.Errorf("got error %v after %d files and %d failed writes, want 53100", err, c.files, full.Count())
				}
				left, err := e.FS().List(spillDir)
				if len(left) > 0 || c.Budget.used != 0 {
					return fmt.Errorf("files %q and %d bytes of the budget are left", left, c.Budget.used)
				}
				return err
			})
		})
	}
}
