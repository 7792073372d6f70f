package norm

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

func subqueryRules() []*Rule {
	return []*Rule{
		selectRule("SubqueryToSemiJoin", subqueryToSemiJoin),
		selectRule("HoistSelectSubquery", hoistSelectSubquery),
		projectRule("HoistProjectSubquery", hoistProjectSubquery),
	}
}

// subqueryToSemiJoin turns EXISTS, IN and ANY into semi joins, and NOT EXISTS and ALL into anti
// joins.
//
// Precondition: the subquery is a whole condition of a filter and is not volatile, and its left
// operand is neither volatile nor contains a subquery. For ALL, a comparison that may be NULL
// counts as a match of the anti join.
func subqueryToSemiJoin(f *Factory, e *memo.Select) memo.Rel {
	for i := range e.On {
		if !e.On[i].Sub {
			continue
		}
		x, not := e.On[i].X, false
		if n, ok := x.(*scalar.Not); ok {
			x, not = n.X, true
		}
		q, ok := x.(*scalar.Subquery)
		if !ok {
			continue
		}
		kind, on := f.semiJoin(q, not, e.Input.Props())
		if kind == plan.Inner {
			continue
		}
		in := f.Select(e.Input, without(e.On, func(c memo.Cond) bool { return c.X == e.On[i].X }))
		return f.Join(kind, in, q.Input.(memo.Rel), on)
	}
	return nil
}

func (f *Factory) semiJoin(q *scalar.Subquery, not bool, in *memo.Props) (plan.JoinKind, memo.Conds) {
	r, ok := q.Input.(memo.Rel)
	if !ok || r.Props().Volatile {
		return plan.Inner, nil
	}
	if q.Kind == scalar.ExistsQuery {
		if not {
			return plan.Anti, nil
		}
		return plan.Semi, nil
	}
	// x op ANY (...) may be NULL, which is as good as false for a filter; its negation is not as simple.
	any := q.Kind == scalar.AnyQuery && !not
	all := q.Kind == scalar.AllQuery && !not
	if !any && !all {
		return plan.Inner, nil
	}
	if left := memo.NewCond(q.Left); left.Sub || left.Vol {
		return plan.Inner, nil
	}
	col := r.Props().Out.List()[0]
	right := scalar.Expr(f.M.Var(col))
	if any {
		return plan.Semi, f.Conds(&scalar.Compare{Op: q.Op, Left: q.Left, Right: right})
	}
	// x op ALL (...) holds if no row makes the opposite true or NULL.
	bad := f.Expr(&scalar.Compare{Op: q.Op.Negate(), Left: q.Left, Right: right})
	if memo.Nullable(bad, in.NotNull.Union(r.Props().NotNull)) {
		bad = f.Expr(&scalar.Compare{Op: scalar.IsDistinctFrom, Left: bad, Right: memo.False()})
	}
	return plan.Anti, memo.CondsOf(bad)
}

// hoistSelectSubquery turns a correlated scalar subquery of a filter into a left join.
//
// Precondition: the subquery returns at most one row, is not volatile, is outside CASE and
// COALESCE, and the resulting join can be decorrelated.
func hoistSelectSubquery(f *Factory, e *memo.Select) memo.Rel {
	h := hoister{f: f, in: e.Input}
	on := make(memo.Conds, 0, len(e.On))
	for i := range e.On {
		if !e.On[i].Sub {
			on = append(on, e.On[i])
			continue
		}
		on = append(on, memo.CondsOf(h.expr(e.On[i].X))...)
	}
	if h.in == e.Input {
		return nil
	}
	return f.Project(f.Select(h.in, on), e.Input.Props().Out, nil)
}

// hoistProjectSubquery turns a correlated scalar subquery of a projection into a left join.
//
// Precondition: as for hoistSelectSubquery.
func hoistProjectSubquery(f *Factory, e *memo.Project) memo.Rel {
	h := hoister{f: f, in: e.Input}
	items := slices.Clone(e.Items)
	for i := range items {
		if memo.NewCond(items[i].X).Sub {
			items[i].X = h.expr(items[i].X)
		}
	}
	if h.in == e.Input {
		return nil
	}
	return f.Project(h.in, e.Pass, items)
}

// hoister replaces scalar subqueries in expressions over in by columns that it joins to in.
type hoister struct {
	f  *Factory
	in memo.Rel
	// joined are the result columns of the subqueries that were joined to in.
	joined memo.ColSet
}

func (h *hoister) expr(e scalar.Expr) scalar.Expr {
	switch x := e.(type) {
	case *scalar.Case, *scalar.Coalesce:
		return e // may not be evaluated at all
	case *scalar.Subquery:
		if x.Kind != scalar.ScalarQuery {
			return e
		}
		r, ok := x.Input.(memo.Rel)
		if !ok || r.Props().Max > 1 || r.Props().Volatile || !r.Props().Outer.Intersects(h.in.Props().Out) {
			return e
		}
		// One subquery can occur twice, as the operands of BETWEEN do. A second join would repeat its columns.
		col := r.Props().Out.List()[0]
		if h.joined.Has(col) {
			return h.f.M.Var(col)
		}
		if r.Props().Out.Intersects(h.in.Props().Out) {
			return e
		}
		j := h.f.Join(plan.Left, h.in, r, nil)
		if applies(j, 4) {
			return e
		}
		h.in, h.joined = j, h.joined.With(col)
		return h.f.M.Var(col)
	}
	n := memo.Map(e, h.expr)
	if n == e {
		return e
	}
	return h.f.top(n)
}

// applies tells whether a join that has to run its right side again for each row is among the upper levels of e.
func applies(e memo.Rel, levels int) bool {
	if j, ok := e.(*memo.Join); ok && j.Right.Props().Outer.Intersects(j.Left.Props().Out) {
		return true
	}
	return levels > 0 && slices.ContainsFunc(memo.Inputs(e), func(r memo.Rel) bool { return applies(r, levels-1) })
}

// decorrelateJoin moves the conditions that refer to the left input out of the right input and into
// the join.
//
// Precondition: the join is not a full join, and all references are in conditions without
// subqueries or volatile functions, below only filters, projections, inner joins, left inputs of
// other joins, and groupings. Below a grouping they must be equalities with a column.
func decorrelateJoin(f *Factory, e *memo.Join) memo.Rel {
	l, r := e.Left.Props().Out, e.Right.Props()
	if !r.Outer.Intersects(l) || e.Kind == plan.Full {
		return nil
	}
	right, on, ok := f.unnest(e.Right, l)
	if !ok {
		return nil
	}
	out := l
	if e.Kind != plan.Semi && e.Kind != plan.Anti {
		out = out.Union(r.Out)
	}
	return f.Project(f.rejoin(e, e.Left, right, slices.Concat(e.On, on)), out, nil)
}

// unnest returns e without references to columns of outer, and the conditions that have to hold instead. The result may have more columns.
func (f *Factory) unnest(e memo.Rel, outer memo.ColSet) (memo.Rel, memo.Conds, bool) {
	if !e.Props().Outer.Intersects(outer) {
		return e, nil, true
	}
	switch e := e.(type) {
	case *memo.Select:
		in, on, ok := f.unnest(e.Input, outer)
		if !ok {
			return nil, nil, false
		}
		out, stay := e.On.Split(func(c *memo.Cond) bool { return c.Cols.Intersects(outer) })
		if slices.ContainsFunc(out, func(c memo.Cond) bool { return c.Vol || c.Sub }) {
			return nil, nil, false
		}
		return f.Select(in, stay), append(on, out...), true
	case *memo.Project:
		for _, it := range e.Items {
			if memo.ColsOf(it.X).Intersects(outer) {
				return nil, nil, false
			}
		}
		in, on, ok := f.unnest(e.Input, outer)
		if !ok {
			return nil, nil, false
		}
		return f.Project(in, e.Pass.Union(on.Cols().Intersect(in.Props().Out)), e.Items), on, true
	case *memo.Join:
		return f.unnestJoin(e, outer)
	case *memo.GroupBy:
		if e.Scalar {
			return nil, nil, false
		}
		in, on, ok := f.unnest(e.Input, outer)
		keys, ok2 := correlationKeys(on, in, ok)
		if !ok2 {
			return nil, nil, false
		}
		return f.Add(&memo.GroupBy{Input: in, Keys: e.Keys.Union(keys), Aggs: e.Aggs}), on, true
	case *memo.Barrier:
		// A policy or view has no outer columns, so only conditions that have passed the barrier come back.
		if in, on, ok := f.unnest(e.Input, outer); ok {
			return f.Barrier(in), on, true
		}
	case *memo.OneRow:
		return nil, nil, false
	}
	return nil, nil, false
}

// correlationKeys returns the columns that conditions equate with outer ones. With them among its keys a grouping can be done for all outer rows at once.
func correlationKeys(on memo.Conds, in memo.Rel, ok bool) (memo.ColSet, bool) {
	var keys memo.ColSet
	if !ok {
		return keys, false
	}
	for i := range on {
		c := equalityWith(&on[i], in.Props().Out)
		if c == 0 {
			return keys, false
		}
		keys.Add(c)
	}
	return keys, true
}

func (f *Factory) unnestJoin(e *memo.Join, outer memo.ColSet) (memo.Rel, memo.Conds, bool) {
	l, on, ok := f.unnest(e.Left, outer)
	if !ok {
		return nil, nil, false
	}
	out, stay := e.On.Split(func(c *memo.Cond) bool { return c.Cols.Intersects(outer) })
	if e.Kind == plan.Inner {
		r, more, ok := f.unnest(e.Right, outer)
		if !ok || slices.ContainsFunc(out, func(c memo.Cond) bool { return c.Vol || c.Sub }) {
			return nil, nil, false
		}
		return f.rejoin(e, l, r, stay), slices.Concat(on, more, out), true
	}
	if len(out) > 0 || e.Right.Props().Outer.Intersects(outer) || e.Kind == plan.Full {
		return nil, nil, false
	}
	return f.rejoin(e, l, e.Right, stay), on, true
}

// decorrelateProject moves a projection from the correlated right input of a join above the join.
//
// Precondition: the right input is not volatile, and the join is an inner join, or a left join in
// which every row has a match.
func decorrelateProject(f *Factory, e *memo.Join) memo.Rel {
	p, ok := e.Right.(*memo.Project)
	l := e.Left.Props()
	if !ok || !p.Props().Outer.Intersects(l.Out) || p.Props().Volatile {
		return nil
	}
	one := p.Props().Min >= 1 && len(e.On) == 0 // each row of the left side has a partner
	if e.Kind != plan.Inner && !(e.Kind == plan.Left && one) {
		return nil
	}
	by := itemMap(p.Items)
	on := f.ReplaceConds(e.On, by)
	in := f.rejoin(e, e.Left, p.Input, on)
	return f.Project(in, l.Out.Union(p.Pass), p.Items)
}

// decorrelateAggregate computes a correlated scalar aggregate for all left rows at once, by
// grouping on the correlated columns. Where no group matches, count is 0 and other aggregates are
// NULL.
//
// Precondition: the join is an inner join or an unconditional left join, the aggregates themselves
// do not refer to the left input, and all references are equalities that decorrelateJoin could
// move.
func decorrelateAggregate(f *Factory, e *memo.Join) memo.Rel {
	g, ok := e.Right.(*memo.GroupBy)
	l := e.Left.Props()
	if !ok || !g.Scalar || e.Kind != plan.Inner && e.Kind != plan.Left || len(e.On) > 0 && e.Kind == plan.Left || !g.Props().Outer.Intersects(l.Out) {
		return nil
	}
	for _, a := range g.Aggs {
		if a.Func.UserDefined {
			return nil
		}
		for _, x := range append([]scalar.Expr{a.Filter}, a.Args...) {
			if x != nil && memo.ColsOf(x).Intersects(l.Out) {
				return nil
			}
		}
	}
	in, on, ok := f.unnest(g.Input, l.Out)
	keys, ok := correlationKeys(on, in, ok)
	if !ok || len(on) == 0 {
		return nil
	}
	aggs := slices.Clone(g.Aggs)
	pass := l.Out
	var items []memo.Item
	for i := range aggs {
		a := &aggs[i]
		if !countsNothing(a.Func.Name) {
			pass = pass.With(a.Col)
			continue
		}
		t := f.M.Col(a.Col).Type
		c := f.M.NewCol(f.M.Col(a.Col).Name, t)
		items = append(items, memo.Item{Col: a.Col, X: &scalar.Coalesce{Args: []scalar.Expr{f.M.Var(c), &scalar.Const{Value: types.Int(0), Typ: t}}, Typ: t}})
		a.Col = c
	}
	right := f.Add(&memo.GroupBy{Input: in, Keys: keys, Aggs: aggs})
	j := f.Project(f.Join(plan.Left, e.Left, right, on), pass, items)
	return f.Select(j, e.On)
}

// countsNothing tells whether an aggregate gives 0 for no rows.
func countsNothing(name string) bool {
	return name == "count" || name == "count_rows" || name == "regr_count"
}

// decorrelateNestedJoin rewrites L JOIN (A op B) as (L JOIN A) op B, where B or the condition of op
// refers to L. B then sees L in its own left input, from which decorrelateJoin can separate it.
//
// Precondition: the outer join is an inner join, op is a semi, anti or left join, neither has a
// hint, and nothing on the right side is volatile.
func decorrelateNestedJoin(f *Factory, e *memo.Join) memo.Rel {
	j, ok := e.Right.(*memo.Join)
	if !ok || e.Kind != plan.Inner || j.Kind == plan.Inner || j.Kind == plan.Full || e.Hint != "" || j.Hint != "" || j.Props().Volatile {
		return nil
	}
	if !j.Right.Props().Outer.Union(j.On.Cols()).Intersects(e.Left.Props().Out) {
		return nil
	}
	return f.Select(f.Join(j.Kind, f.Join(plan.Inner, e.Left, j.Left, nil), j.Right, j.On), e.On)
}
