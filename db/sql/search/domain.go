package search

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// decorrelateByDomain adds a plan for a semi or anti join whose right input normalization could
// not decorrelate, such as an EXISTS inside an EXISTS that refers to the outermost query. It follows
// Neumann and Kemper's "Unnesting Arbitrary Queries":
//
//	L SEMI R(c)  =  WITH l AS L: l SEMI (D JOIN R(d)) ON c is not distinct from d
//	where D is SELECT DISTINCT c AS d FROM l
//
// Normalization can usually decorrelate the inner join. If it cannot, R still runs once for each
// distinct value, and not for each row.
//
// Precondition: R is not volatile, and equal values of the columns c are identical (types.Exact).
func decorrelateByDomain(o *optimizer, g *memo.Group, r memo.Rel) {
	e := r.(*memo.Join)
	left, right := e.Left.Props(), e.Right.Props()
	if e.Kind != plan.Semi && e.Kind != plan.Anti || right.Volatile || left.Max <= 1 {
		return
	}
	correlated := right.Outer.Intersect(left.Out).List()
	if len(correlated) == 0 || slices.ContainsFunc(correlated, func(c scalar.Col) bool { return !types.Exact(o.m.Col(c).Type) }) {
		return
	}
	cols, id := left.Out.List(), o.m.NewBuffer()
	rows := &memo.WithScan{ID: id, Name: "outer rows", Cols: cols, Rows: left.Rows, NotNull: left.NotNull}
	for i := range cols {
		rows.At = append(rows.At, i)
	}
	values := &memo.WithScan{ID: id, Name: rows.Name, Rows: left.Rows}
	renamed := map[scalar.Col]scalar.Expr{}
	on := slices.Clone(e.On)
	for _, c := range correlated {
		meta := *o.m.Col(c)
		d := o.m.NewCol(meta.Name, meta.Type)
		*o.m.Col(d) = meta // for the statistics of the column
		values.Cols, values.At = append(values.Cols, d), append(values.At, slices.Index(cols, c))
		renamed[c] = o.m.Var(d)
		on = append(on, memo.NewCond(nullSafeEquality(o.m.Var(c), o.m.Var(d), left.NotNull.Has(c))))
	}
	domain := o.f.Add(&memo.GroupBy{Input: o.f.Add(values), Keys: memo.SetOf(values.Cols...)})
	matches := o.f.Join(plan.Inner, domain, o.f.ReplaceRel(e.Right, renamed), nil)
	join := o.f.Join(e.Kind, o.f.Add(rows), matches, on)
	o.m.AddMember(g, &memo.With{ID: id, Name: rows.Name, Value: e.Left, ValueCols: cols, Input: join})
}

// nullSafeEquality returns a condition like a IS NOT DISTINCT FROM b that can be the key of a hash
// join. Hash joins match by =, under which NULL elements of arrays are equal.
func nullSafeEquality(a, b scalar.Expr, notNull bool) scalar.Expr {
	if !notNull {
		t := types.ArrayOf(a.Type())
		a, b = &scalar.Array{Items: []scalar.Expr{a}, Typ: t}, &scalar.Array{Items: []scalar.Expr{b}, Typ: t}
	}
	return &scalar.Compare{Op: scalar.EQ, Left: a, Right: b}
}
