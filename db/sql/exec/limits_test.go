package exec

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// integers returns a table with one INT column for each function, whose row i holds f(i).
func integers(n int, fs ...func(i int) int) *plan.Values {
	var cols []plan.Col
	for i := range fs {
		cols = append(cols, plan.Col{ID: scalar.Col(i + 1), Type: types.IntType})
	}
	rows := make([][]types.Datum, n)
	for i := range rows {
		for _, f := range fs {
			rows[i] = append(rows[i], types.Int(f(i)))
		}
	}
	return table(cols, rows)
}

func TestSpillingDistinctKeepsOrder(t *testing.T) {
	in := integers(300, func(i int) int { return i * 7 % 100 }, func(i int) int { return i })
	n := &plan.Distinct{B: plan.Base{Cols: in.B.Cols, Ordering: []plan.Order{{Col: 2}}}, Input: in, Keys: []scalar.Col{1}}
	var want []string
	for i := range 100 {
		want = append(want, fmt.Sprint(i*7%100, i))
	}
	inWorld(t, func(e env.Env, task env.Task) error {
		c := withSizes(newContext(e, task, 1<<30), Sizes{Sizes: fetch.Sizes{BatchRows: 4}, SpillBytes: 100})
		got, err := results(c, n)
		if err == nil && (c.files == 0 || !slices.Equal(got, want)) {
			err = fmt.Errorf("with %d files: got %q, want %q", c.files, got, want)
		}
		return err
	})
}

// TestUnspillableStateIsBounded checks operators whose state grows while their number of keys does not.
func TestUnspillableStateIsBounded(t *testing.T) {
	text := &scalar.Const{Value: types.String(strings.Repeat("x", 20_000)), Typ: types.StringType}
	collect, _, array, err := builtins.ResolveAggregate("array_agg", []*types.Type{types.StringType})
	if err != nil {
		t.Fatal(err)
	}
	in := integers(1000, func(int) int { return 0 }, func(i int) int { return i })
	result := plan.Col{ID: 3, Type: array}
	group := func(streaming bool, by []plan.Order) plan.Node {
		return &plan.GroupBy{
			B: plan.Base{Cols: []plan.Col{in.B.Cols[0], result}}, Input: in, Keys: []scalar.Col{1}, Streaming: streaming,
			Aggs: []plan.Agg{{Func: collect, Args: []scalar.Expr{text}, OrderBy: by}},
		}
	}
	for name, n := range map[string]plan.Node{
		"hash group":        group(false, nil),
		"streaming group":   group(true, nil),
		"ordered aggregate": group(true, []plan.Order{{Col: 2}}),
		"window": &plan.Window{
			B: plan.Base{Cols: append(slices.Clone(in.B.Cols), result)}, Input: in, By: []plan.Order{{Col: 2}},
			Funcs: []plan.WindowFunc{{Agg: collect, Args: []scalar.Expr{text}}},
		},
	} {
		inWorld(t, func(e env.Env, task env.Task) error {
			c := withSizes(newContext(e, task, 1<<20), Sizes{Sizes: fetch.Sizes{BatchRows: 10}})
			if _, err := results(c, n); err == nil || sqlstate.CodeOf(err) != sqlstate.OutOfMemory || c.Budget.used != 0 {
				return fmt.Errorf("%s: got error %v with %d bytes accounted, want 53200 and 0", name, err, c.Budget.used)
			}
			return nil
		})
	}
}

// TestRecursionCompilesOnce checks that the rounds of a recursion share compiled join conditions.
func TestRecursionCompilesOnce(t *testing.T) {
	bound := integers(1, func(int) int { return 50 })
	cols := []plan.Col{{ID: 2, Type: types.IntType}}
	n := &scalar.Var{Col: 2, Typ: types.IntType}
	next, err := builtins.NewOperator(scalar.DefaultSettings(), "+", n, &scalar.Const{Value: types.Int(1), Typ: types.IntType})
	if err != nil {
		t.Fatal(err)
	}
	step := &plan.Project{B: plan.Base{Cols: cols}, Exprs: []scalar.Expr{next}, Input: &plan.LoopJoin{
		B: plan.Base{Cols: cols}, Kind: plan.Semi, Left: &plan.Buffer{B: plan.Base{Cols: cols}, ID: 1, Cols: []int{0}}, Right: bound,
		On: &scalar.Compare{Op: scalar.LT, Left: n, Right: &scalar.Var{Col: 1, Typ: types.IntType}},
	}}
	c := newContext(nil, nil, 1<<20)
	got, err := results(c, &plan.Recursive{B: plan.Base{Cols: cols}, Buffer: 1, Initial: integers(1, func(int) int { return 1 }), Step: step})
	if err != nil || len(got) != 50 || len(c.programs) != 2 {
		t.Errorf("got %d rows, %d programs, error %v; want 50 rows and 2 programs", len(got), len(c.programs), err)
	}
}

func TestOperatorProbesAreListed(t *testing.T) {
	nodes := []plan.Node{
		&plan.Scan{}, &plan.HomeFirst{}, &plan.IndexJoin{}, &plan.Gather{}, &plan.Gather{Merge: []plan.Order{{}}}, &plan.VirtualScan{},
		&plan.Values{}, &plan.Filter{}, &plan.Project{}, &plan.GroupBy{}, &plan.GroupBy{Streaming: true}, &plan.GroupBy{Scalar: true},
		&plan.Distinct{}, &plan.Distinct{Streaming: true}, &plan.Sort{}, &plan.Sort{Limit: 1}, &plan.Sort{Prefix: 1}, &plan.Limit{},
		&plan.Limit{Ties: []plan.Order{{}}}, &plan.SetOp{Kind: plan.Except}, &plan.Window{}, &plan.ProjectSet{}, &plan.Ordinality{},
		&plan.OneRow{}, &plan.With{}, &plan.Buffer{}, &plan.Recursive{}, &plan.Mutate{Op: plan.DeleteOp},
		&plan.HashJoin{Kind: plan.Right}, &plan.MergeJoin{Kind: plan.Semi}, &plan.LoopJoin{Kind: plan.Full}, &plan.LookupJoin{}, &plan.Apply{},
	}
	unused := Probes()
	for _, n := range nodes {
		i := slices.Index(unused, operatorProbe(n))
		if i < 0 {
			t.Fatalf("probe %q of %T is not listed, or shared with another operator", operatorProbe(n), n)
		}
		unused = slices.Delete(unused, i, i+1)
	}
}
