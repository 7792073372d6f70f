package exec

import (
	"testing"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// kilo is a buffer with n rows of (i, i % 10, i / 2.0), batch by batch.
func kilo(c *Context, n int) *plan.Buffer {
	cols := []plan.Col{{ID: 1, Type: types.IntType}, {ID: 2, Type: types.IntType}, {ID: 3, Type: types.FloatType}}
	s := newSpool(c, cols)
	b := newBatch(cols, types.MaxBatch)
	for i := range n {
		b.Cols[0].Append(types.Int(i))
		b.Cols[1].Append(types.Int(i % 10))
		b.Cols[2].Append(types.Float(float64(i) / 2))
		if b.N++; b.N == types.MaxBatch || i == n-1 {
			if err := s.add(b); err != nil {
				panic(err)
			}
			resetBatch(b)
		}
	}
	c.setBuffer(1, s)
	return &plan.Buffer{B: plan.Base{Cols: cols}, ID: 1, Cols: []int{0, 1, 2}}
}

// BenchmarkFilterAndGroup is SELECT b, count(*), sum(a), max(c) FROM t WHERE a > 1000 AND b <> 3 GROUP BY b, a row an operation.
func BenchmarkFilterAndGroup(b *testing.B) {
	inWorld(b, func(e env.Env, task env.Task) error {
		c := newContext(e, task, 1<<40)
		in := kilo(c, b.N)
		v := func(i scalar.Col) scalar.Expr { return &scalar.Var{Col: i, Typ: in.B.Cols[i-1].Type} }
		k := func(n int) scalar.Expr { return &scalar.Const{Value: types.Int(n), Typ: types.IntType} }
		where := &plan.Filter{B: in.B, Input: in, Cond: &scalar.And{Args: []scalar.Expr{
			&scalar.Compare{Op: scalar.GT, Left: v(1), Right: k(1000)}, &scalar.Compare{Op: scalar.NE, Left: v(2), Right: k(3)},
		}}}
		agg := func(name string, args ...scalar.Expr) plan.Agg {
			var typs []*types.Type
			for _, a := range args {
				typs = append(typs, a.Type())
			}
			f, _, _, err := builtins.ResolveAggregate(name, typs)
			if err != nil {
				b.Fatal(err)
			}
			return plan.Agg{Func: f, Args: args}
		}
		g := &plan.GroupBy{Input: where, Keys: []scalar.Col{2}, Aggs: []plan.Agg{agg("count"), agg("sum", v(1)), agg("max", v(3))}}
		g.B.Cols = []plan.Col{in.B.Cols[1], {ID: 4, Type: types.IntType}, {ID: 5, Type: types.DecimalType}, {ID: 6, Type: types.FloatType}}
		b.ResetTimer()
		b.ReportAllocs()
		_, _, err := c.Run(&plan.Plan{Root: g}, RunOptions{})
		return err
	})
}

// BenchmarkSort sorts rows by a float downwards, a row an operation.
func BenchmarkSort(b *testing.B) {
	inWorld(b, func(e env.Env, task env.Task) error {
		c := newContext(e, task, 1<<40)
		in := kilo(c, b.N)
		b.ResetTimer()
		b.ReportAllocs()
		_, _, err := c.Run(&plan.Plan{Root: &plan.Sort{B: in.B, Input: in, By: []plan.Order{{Col: 3, Desc: true}}}}, RunOptions{})
		return err
	})
}

// BenchmarkHashJoin joins rows with themselves by a unique key, a row of each side an operation.
func BenchmarkHashJoin(b *testing.B) {
	inWorld(b, func(e env.Env, task env.Task) error {
		c := newContext(e, task, 1<<40)
		in := kilo(c, b.N)
		right := &plan.Buffer{ID: 1, Cols: []int{0}}
		right.B.Cols = []plan.Col{{ID: 7, Type: types.IntType}}
		j := &plan.HashJoin{Left: in, Right: right, LeftKeys: []scalar.Col{1}, RightKeys: []scalar.Col{7}}
		j.B.Cols = append(append(j.B.Cols, in.B.Cols...), right.B.Cols...)
		b.ResetTimer()
		b.ReportAllocs()
		_, _, err := c.Run(&plan.Plan{Root: j}, RunOptions{})
		return err
	})
}
