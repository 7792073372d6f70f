package exec

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
	_ "simulacrum/internal/host/roomy"
	"simulacrum/sim"
	"simulacrum/sim/disk"
	"simulacrum/sim/env"
)

// testEnv is a process with a disk and no network.
type testEnv struct {
	*sim.Proc
	env.Network
	disk *disk.Disk
	fs   vfs.FS
}

func (e testEnv) FS() vfs.FS { return e.fs }

// failing is what testing.TB and rapid.T have in common.
type failing interface {
	Helper()
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

// inWorld runs fn as a task of a simulated process with a disk, and fails with its error.
func inWorld(t failing, fn func(e env.Env, task env.Task) error) {
	t.Helper()
	var err error
	s := sim.New(sim.Config{Seed: 1})
	defer s.Close()
	d := disk.New(s, "n1", disk.Config{})
	p := s.Machine("n1", sim.MachineConfig{}).Start("test")
	e := testEnv{Proc: p, disk: d, fs: d.Mount(p)}
	task := e.Go("test", func(task env.Task) { err = fn(e, task) })
	for !task.Done() && p.Alive() {
		if !s.Step() {
			t.Fatal("nothing left to happen, and the task waits")
		}
	}
	for _, f := range s.Findings() {
		t.Fatalf("%s\n%s", f.String(), f.Stack)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func newContext(e env.Env, task env.Task, budget int64) *Context {
	return &Context{Task: task, Env: e, Eval: &scalar.Context{Settings: &scalar.Settings{}}, Budget: &Budget{Limit: budget}}
}

func withSizes(c *Context, s Sizes) *Context {
	c.Sizes = s
	return c
}

// drawSizes draws thresholds that small tables cross.
func drawSizes(t *rapid.T) Sizes {
	return Sizes{
		Sizes:      fetch.Sizes{BatchRows: rapid.SampledFrom([]int64{1, 2, 3, 7, types.MaxBatch}).Draw(t, "batch rows")},
		SpillBytes: rapid.SampledFrom([]int64{0, 1, 200}).Draw(t, "spill bytes"),
	}
}

// table makes a Values node of constants.
func table(cols []plan.Col, rows [][]types.Datum) *plan.Values {
	v := &plan.Values{B: plan.Base{Cols: cols}}
	for _, r := range rows {
		var exprs []scalar.Expr
		for i, d := range r {
			exprs = append(exprs, &scalar.Const{Value: d, Typ: cols[i].Type})
		}
		v.Rows = append(v.Rows, exprs)
	}
	return v
}

// results runs a node and returns its rows as text, in order.
func results(c *Context, n plan.Node) ([]string, error) {
	var out []string
	_, _, err := c.Run(&plan.Plan{Root: n}, RunOptions{Out: func(b *types.Batch) error {
		for i := range b.N {
			var parts []string
			for _, v := range b.Cols {
				parts = append(parts, show(v.Get(i)))
			}
			out = append(out, strings.Join(parts, " "))
		}
		return nil
	}})
	if err == nil && c.Budget.used != 0 {
		err = fmt.Errorf("%d bytes are still accounted", c.Budget.used)
	}
	return out, err
}

// expectSpills returns a function that records the result of running an operator. At the end of the
// test, each of the named operators must have spilled to disk in a run without an error.
func expectSpills(t *testing.T, names ...string) (record func(name string, c *Context, err error)) {
	t.Cleanup(func() {
		if len(names) > 0 && !t.Failed() {
			t.Errorf("no case made these operators spill: %q", names)
		}
	})
	return func(name string, c *Context, err error) {
		if err == nil && c.files > 0 {
			names = slices.DeleteFunc(names, func(n string) bool { return n == name })
		}
	}
}

func show(d types.Datum) string {
	switch d := d.(type) {
	case nil:
		return "-"
	case types.Decimal:
		return d.String()
	}
	return fmt.Sprint(d)
}

func sorted(s []string) []string {
	s = slices.Clone(s)
	slices.Sort(s)
	return s
}
