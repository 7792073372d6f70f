package norm

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

func selectRule(name string, apply func(f *Factory, e *memo.Select) memo.Rel) *Rule {
	return &Rule{name, memo.SelectOp, func(f *Factory, e memo.Rel) memo.Rel { return apply(f, e.(*memo.Select)) }}
}

func selectRules() []*Rule {
	return []*Rule{
		selectRule("MergeSelects", mergeSelects),
		selectRule("SimplifyConditions", simplifyConditions),
		selectRule("DetectContradiction", detectContradiction),
		selectRule("InferConstants", inferConstants),
		selectRule("PushSelectIntoProject", pushSelectIntoProject),
		selectRule("SimplifyOuterJoin", simplifyOuterJoin),
		selectRule("PushSelectIntoJoin", pushSelectIntoJoin),
		selectRule("PushSelectIntoGroupBy", pushSelectIntoGroupBy),
		selectRule("PushSelectIntoDistinctOn", pushSelectIntoDistinctOn),
		selectRule("PushSelectIntoSetOp", pushSelectIntoSetOp),
		selectRule("PushSelectIntoWindow", pushSelectIntoWindow),
		selectRule("PushSelectIntoProjectSet", pushSelectIntoProjectSet),
		selectRule("PushSelectIntoWith", pushSelectIntoWith),
		selectRule("SelectFromNothing", selectFromNothing),
		selectRule("FilterIndexedExpression", filterIndexed),
	}
}

// mergeSelects combines two filters into one, with the inner conditions first.
//
// Precondition: the input of a filter is a filter.
func mergeSelects(f *Factory, e *memo.Select) memo.Rel {
	in, ok := e.Input.(*memo.Select)
	if !ok {
		return nil
	}
	return f.Select(in.Input, slices.Concat(in.On, e.On))
}

// simplifyConditions removes true and repeated conditions of a filter, and IS NULL of columns that
// cannot be NULL.
//
// Precondition: a repeated condition is not volatile. Only whether a condition is true matters, so
// NULL counts as FALSE.
func simplifyConditions(f *Factory, e *memo.Select) memo.Rel {
	on, changed := cleanConds(f, e.On, e.Input.Props())
	if !changed {
		return nil
	}
	return f.Select(e.Input, on)
}

func cleanConds(f *Factory, on memo.Conds, in *memo.Props) (memo.Conds, bool) {
	var out memo.Conds
	changed := false
	var seen []string
	for i := range on {
		x := f.asCondition(on[i].X, in)
		if x != on[i].X {
			changed = true
			for _, c := range memo.CondsOf(x) {
				if !memo.IsConst(c.X, true) {
					out = append(out, c)
				}
			}
			continue
		}
		if memo.IsConst(x, true) {
			changed = true
			continue
		}
		if len(on) > 1 && len(on) <= 64 && !on[i].Vol && isSmall(x) {
			key := memo.Text(x)
			if slices.Contains(seen, key) {
				changed = true
				continue
			}
			seen = append(seen, key)
		}
		out = append(out, on[i])
	}
	return out, changed
}

// asCondition simplifies what is only asked whether it is true: NULL is as good as FALSE there.
func (f *Factory) asCondition(e scalar.Expr, in *memo.Props) scalar.Expr {
	switch e := e.(type) {
	case *scalar.Const:
		if e.Value == nil {
			return memo.False()
		}
	case *scalar.And:
		return memo.Map(e, func(x scalar.Expr) scalar.Expr { return f.asCondition(x, in) })
	case *scalar.Or:
		n := memo.Map(e, func(x scalar.Expr) scalar.Expr { return f.asCondition(x, in) })
		if n != scalar.Expr(e) {
			return f.top(n)
		}
	case *scalar.IsNull:
		if c := memo.AsVar(e.X); c != 0 && in != nil && in.NotNull.Has(c) && e.X.Type().Family != types.TupleFamily {
			return &scalar.Const{Value: types.Bool(e.Not), Typ: types.BoolType}
		}
	case *scalar.Compare:
		c, ok := e.Right.(*scalar.Const)
		if ok && e.Op == scalar.IsNotDistinctFrom && c.Value == types.Datum(types.Bool(true)) {
			return e.Left
		}
		// Rows with NULL fields can be not distinct without being equal.
		if ok && e.Op == scalar.IsNotDistinctFrom && c.Value != nil && c.Typ.Family != types.TupleFamily {
			return f.top(&scalar.Compare{Op: scalar.EQ, Left: e.Left, Right: e.Right})
		}
	}
	return e
}

// detectContradiction replaces a filter by an empty relation.
//
// Precondition: a condition is FALSE or NULL, or the conditions leave no value for some column, and
// the input writes nothing.
func detectContradiction(f *Factory, e *memo.Select) memo.Rel {
	if contradicts(e.On) && !e.Input.Props().Mutates {
		return f.Empty(e.Input.Props().Out)
	}
	return nil
}

func contradicts(on memo.Conds) bool {
	for i := range on {
		if memo.IsConst(on[i].X, false) || memo.IsNullConst(on[i].X) {
			return true
		}
	}
	var seen memo.ColSet
	for i := range on {
		if on[i].Cols.Len() != 1 || on[i].Cols.In(seen) {
			continue
		}
		seen = seen.Union(on[i].Cols)
		c := on[i].Cols.List()[0]
		r, _, ok := memo.RangesOf(on[i].X, c)
		if !ok { // others may say something of the column
			r = memo.Ranges{{Lo: memo.End{Open: true}, Hi: memo.End{Open: true}}}
		}
		for j := i + 1; j < len(on); j++ {
			if on[j].Cols.Equal(on[i].Cols) {
				if s, _, ok := memo.RangesOf(on[j].X, c); ok && r.Narrows(s) {
					r = r.Intersect(s)
				}
			}
		}
		if len(r) == 0 {
			return true
		}
	}
	return false
}

// inferConstants substitutes 1 for x in the other conditions of a filter that has x = 1.
//
// Precondition: equal values of x's type are identical (types.Exact), and the other condition has
// no subquery. The input is not a join, projection or filter, because x = y may still be needed to
// connect two tables.
func inferConstants(f *Factory, e *memo.Select) memo.Rel {
	switch e.Input.Op() {
	case memo.JoinOp, memo.ProjectOp, memo.SelectOp:
		return nil
	}
	on, changed := substituteConstants(f, e.On)
	if !changed {
		return nil
	}
	return f.Select(e.Input, on)
}

func substituteConstants(f *Factory, on memo.Conds) (memo.Conds, bool) {
	if len(on) < 2 {
		return on, false
	}
	for i := range on {
		c, ok := on[i].X.(*scalar.Compare)
		if !ok || c.Op != scalar.EQ {
			continue
		}
		v, isConst := c.Right.(*scalar.Const)
		col, isVar := c.Left.(*scalar.Var)
		if !isConst || !isVar || v.Value == nil || !types.Exact(col.Typ) {
			continue
		}
		by := map[scalar.Col]scalar.Expr{col.Col: &scalar.Const{Value: v.Value, Typ: col.Typ}}
		out, changed := slices.Clone(on[:i]), false
		for j := range on {
			switch {
			case j < i:
				if on[j].Cols.Has(col.Col) && !on[j].Sub {
					changed = true
					out[j] = memo.NewCond(f.Replace(on[j].X, by))
				}
			case j == i || !on[j].Cols.Has(col.Col) || on[j].Sub:
				out = append(out, on[j])
			default:
				changed = true
				out = append(out, memo.CondsOf(f.Replace(on[j].X, by))...)
			}
		}
		if changed {
			return out, true
		}
	}
	return on, false
}

// pushSelectIntoProject moves conditions below a projection, substituting its expressions.
//
// Precondition: the condition is not volatile, and the columns that it uses are neither volatile
// nor subqueries. A barrier counts as a projection that only leakproof conditions pass.
func pushSelectIntoProject(f *Factory, e *memo.Select) memo.Rel {
	if in, ok := e.Input.(*memo.Barrier); ok {
		push, keep := e.On.Split(func(c *memo.Cond) bool { return f.M.Leakproof(c, in.Props().Out) })
		if len(push) == 0 {
			return nil
		}
		return f.Select(f.Barrier(f.Select(in.Input, push)), keep)
	}
	in, ok := e.Input.(*memo.Project)
	if !ok {
		return nil
	}
	var fixed memo.ColSet // columns whose expressions must not be repeated
	for _, it := range in.Items {
		if c := memo.NewCond(it.X); c.Vol || c.Sub {
			fixed.Add(it.Col)
		}
	}
	push, keep := e.On.Split(func(c *memo.Cond) bool { return !c.Vol && !c.Cols.Intersects(fixed) })
	if len(push) == 0 {
		return nil
	}
	push = f.ReplaceConds(push, itemMap(in.Items))
	return f.Select(f.Project(f.Select(in.Input, push), in.Pass, in.Items), keep)
}

// simplifyOuterJoin turns a left or full join below a filter into an inner or left join.
//
// Precondition: a condition without subqueries rejects NULL in a column of the NULL-extended input.
func simplifyOuterJoin(f *Factory, e *memo.Select) memo.Rel {
	j, ok := e.Input.(*memo.Join)
	if !ok || j.Kind != plan.Left && j.Kind != plan.Full {
		return nil
	}
	kind, l, r := simplerKind(j, e.On)
	if kind == j.Kind && l == j.Left {
		return nil
	}
	return f.Select(f.Add(&memo.Join{Kind: kind, Left: l, Right: r, On: j.On, Hint: j.Hint}), e.On)
}

func simplerKind(j *memo.Join, on memo.Conds) (plan.JoinKind, memo.Rel, memo.Rel) {
	l, r := j.Left.Props().Out, j.Right.Props().Out
	var rejects memo.ColSet
	for i := range on {
		if !on[i].Sub {
			rejects = rejects.Union(memo.Rejects(on[i].X, l.Union(r)))
		}
	}
	left, right := rejects.Intersects(l), rejects.Intersects(r)
	switch {
	case j.Kind == plan.Left && right, j.Kind == plan.Full && left && right:
		return plan.Inner, j.Left, j.Right
	case j.Kind == plan.Full && left: // rows of the left side with all their partners
		return plan.Left, j.Left, j.Right
	case j.Kind == plan.Full && right:
		return plan.Left, j.Right, j.Left
	}
	return j.Kind, j.Left, j.Right
}

// pushSelectIntoJoin moves conditions into the condition of an inner join, or into the left input
// of a left, semi or anti join.
//
// Precondition: the condition is not volatile. For an inner join, a condition with a subquery uses
// one input only; for the others, it uses only the left input.
func pushSelectIntoJoin(f *Factory, e *memo.Select) memo.Rel {
	j, ok := e.Input.(*memo.Join)
	if !ok {
		return nil
	}
	l, r := j.Left.Props().Out, j.Right.Props().Out
	switch j.Kind {
	case plan.Inner:
		// What has a subquery goes down to one side only: between both it would be computed for each pair.
		push, keep := e.On.Split(func(c *memo.Cond) bool { return !c.Vol && (!c.Sub || !c.Cols.Intersects(l) || !c.Cols.Intersects(r)) })
		if len(push) == 0 {
			return nil
		}
		return f.Select(f.Add(&memo.Join{Kind: j.Kind, Left: j.Left, Right: j.Right, On: slices.Concat(j.On, push), Hint: j.Hint}), keep)
	case plan.Left, plan.Semi, plan.Anti:
		push, keep := e.On.Split(func(c *memo.Cond) bool { return !c.Vol && c.Cols.Intersect(j.Props().Out).In(l) })
		if len(push) == 0 {
			return nil
		}
		return f.Select(f.Add(&memo.Join{Kind: j.Kind, Left: f.Select(j.Left, push), Right: j.Right, On: j.On, Hint: j.Hint}), keep)
	}
	return nil
}

// uniformWithin reports whether a condition over in has the same result for all rows with equal
// values of keys. It then keeps or drops whole groups, and can be applied before they are formed.
func (f *Factory) uniformWithin(c *memo.Cond, in memo.Rel, keys memo.ColSet) bool {
	used := c.Cols.Intersect(in.Props().Out)
	return !c.Vol && used.In(keys) && !f.M.Distinguishes(c.X, used)
}

// pushSelectIntoGroupBy moves conditions below GROUP BY or DISTINCT.
//
// Precondition: the grouping is not scalar, and the condition is not volatile, uses only grouping
// columns, and cannot tell equal values apart (see uniformWithin).
func pushSelectIntoGroupBy(f *Factory, e *memo.Select) memo.Rel {
	in, ok := e.Input.(*memo.GroupBy)
	if !ok || in.Scalar {
		return nil
	}
	push, keep := e.On.Split(func(c *memo.Cond) bool { return f.uniformWithin(c, in, in.Keys) })
	if len(push) == 0 {
		return nil
	}
	return f.Select(f.Add(&memo.GroupBy{Input: f.Select(in.Input, push), Keys: in.Keys, Aggs: in.Aggs}), keep)
}

// pushSelectIntoDistinctOn moves conditions below DISTINCT ON.
//
// Precondition: duplicates are not an error, and the condition is not volatile, uses only the
// distinct columns, and cannot tell equal values apart (see uniformWithin).
func pushSelectIntoDistinctOn(f *Factory, e *memo.Select) memo.Rel {
	in, ok := e.Input.(*memo.DistinctOn)
	if !ok || in.Err != nil {
		return nil
	}
	push, keep := e.On.Split(func(c *memo.Cond) bool { return f.uniformWithin(c, in, in.Keys) })
	if len(push) == 0 {
		return nil
	}
	return f.Select(f.Add(&memo.DistinctOn{Input: f.Select(in.Input, push), Keys: in.Keys, Order: in.Order}), keep)
}

// pushSelectIntoSetOp copies conditions into both inputs of a set operation.
//
// Precondition: the condition is not volatile and has no subquery. For INTERSECT and EXCEPT, which
// match rows by equality, it cannot tell equal values apart.
func pushSelectIntoSetOp(f *Factory, e *memo.Select) memo.Rel {
	in, ok := e.Input.(*memo.SetOp)
	if !ok {
		return nil
	}
	push, keep := e.On.Split(func(c *memo.Cond) bool {
		return !c.Vol && !c.Sub && (in.Kind == plan.Union || f.uniformWithin(c, in, in.Props().Out))
	})
	if len(push) == 0 {
		return nil
	}
	side := func(r memo.Rel, cols []scalar.Col, on memo.Conds) memo.Rel {
		by := map[scalar.Col]scalar.Expr{}
		for i, c := range in.Cols {
			by[c] = f.M.Var(cols[i])
		}
		return f.Select(r, f.ReplaceConds(on, by))
	}
	n := &memo.SetOp{Kind: in.Kind, All: in.All, LeftCols: in.LeftCols, RightCols: in.RightCols, Cols: in.Cols}
	n.Left, n.Right = side(in.Left, in.LeftCols, push), side(in.Right, in.RightCols, push)
	return f.Select(f.Add(n), keep)
}

// pushSelectIntoWindow moves conditions below window functions.
//
// Precondition: the condition is not volatile, uses only partition columns, and cannot tell equal
// values apart (see uniformWithin).
func pushSelectIntoWindow(f *Factory, e *memo.Select) memo.Rel {
	in, ok := e.Input.(*memo.Window)
	if !ok {
		return nil
	}
	part := memo.SetOf(in.Partition...)
	push, keep := e.On.Split(func(c *memo.Cond) bool { return f.uniformWithin(c, in, part) })
	if len(push) == 0 {
		return nil
	}
	return f.Select(f.Add(&memo.Window{Input: f.Select(in.Input, push), Partition: in.Partition, Order: in.Order, Funcs: in.Funcs}), keep)
}

// pushSelectIntoProjectSet moves conditions below set-returning functions.
//
// Precondition: the condition is not volatile and uses none of their results.
func pushSelectIntoProjectSet(f *Factory, e *memo.Select) memo.Rel {
	in, ok := e.Input.(*memo.ProjectSet)
	if !ok {
		return nil
	}
	below := in.Input.Props().Out
	push, keep := e.On.Split(func(c *memo.Cond) bool { return !c.Vol && c.Cols.Intersect(in.Props().Out).In(below) })
	if len(push) == 0 {
		return nil
	}
	return f.Select(f.Add(&memo.ProjectSet{Input: f.Select(in.Input, push), Funcs: in.Funcs}), keep)
}

// pushSelectIntoWith moves a filter into the main query of a WITH.
//
// Precondition: none; the buffered query is not filtered.
func pushSelectIntoWith(f *Factory, e *memo.Select) memo.Rel {
	in, ok := e.Input.(*memo.With)
	if !ok {
		return nil
	}
	return f.withInput(in, f.Select(in.Input, e.On))
}

func (f *Factory) withInput(w *memo.With, in memo.Rel) memo.Rel {
	return f.Add(&memo.With{ID: w.ID, Name: w.Name, Value: w.Value, ValueCols: w.ValueCols, ValueOrder: w.ValueOrder, Input: in, Materialize: w.Materialize})
}

// selectFromNothing removes a filter.
//
// Precondition: its input is an empty VALUES list.
func selectFromNothing(_ *Factory, e *memo.Select) memo.Rel {
	if v, ok := e.Input.(*memo.Values); ok && len(v.Rows) == 0 {
		return v
	}
	return nil
}
