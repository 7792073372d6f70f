package norm

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

func joinRule(name string, apply func(f *Factory, e *memo.Join) memo.Rel) *Rule {
	return &Rule{name, memo.JoinOp, func(f *Factory, e memo.Rel) memo.Rel { return apply(f, e.(*memo.Join)) }}
}

func joinRules() []*Rule {
	return []*Rule{
		joinRule("SimplifyJoinConditions", simplifyJoinConditions),
		joinRule("PushJoinConditions", pushJoinConditions),
		joinRule("JoinWithNothing", joinWithNothing),
		joinRule("SimplifyOuterInput", simplifyOuterInput),
		joinRule("JoinWithOneRow", joinWithOneRow),
		joinRule("HoistProjectFromSemiJoin", hoistSemiProject),
		joinRule("PruneSemiJoin", pruneSemiJoin),
		joinRule("JoinFunction", joinFunction),
		joinRule("DecorrelateJoin", decorrelateJoin),
		joinRule("DecorrelateProject", decorrelateProject),
		joinRule("DecorrelateAggregate", decorrelateAggregate),
		joinRule("DecorrelateNestedJoin", decorrelateNestedJoin),
	}
}

func (f *Factory) rejoin(e *memo.Join, l, r memo.Rel, on memo.Conds) memo.Rel {
	return f.Add(&memo.Join{Kind: e.Kind, Left: l, Right: r, On: on, Hint: e.Hint})
}

// simplifyJoinConditions removes true and repeated join conditions, and replaces contradictory ones
// by FALSE.
//
// Precondition: a repeated condition is not volatile. Only whether a condition is true matters, so
// NULL counts as FALSE.
func simplifyJoinConditions(f *Factory, e *memo.Join) memo.Rel {
	if on, changed := cleanConds(f, e.On, nil); changed {
		return f.rejoin(e, e.Left, e.Right, on)
	}
	if len(e.On) < 2 && (len(e.On) == 0 || !memo.IsNullConst(e.On[0].X)) || !contradicts(e.On) || len(e.On) == 1 && memo.IsConst(e.On[0].X, false) {
		return nil
	}
	return f.rejoin(e, e.Left, e.Right, memo.Conds{memo.NewCond(memo.False())})
}

// pushJoinConditions moves conditions that use one input into that input, and derives b.x = 5 from
// a.x = b.x and a.x = 5.
//
// Precondition: the condition is not volatile, and the join does not return unmatched rows of that
// input: left for inner and semi joins, right for all but full joins. Constants are derived only
// for types whose equal values are identical (types.Exact).
func pushJoinConditions(f *Factory, e *memo.Join) memo.Rel {
	l, r := e.Left.Props(), e.Right.Props()
	canLeft := e.Kind == plan.Inner || e.Kind == plan.Semi
	canRight := e.Kind != plan.Full
	var left, right, keep memo.Conds
	for i := range e.On {
		c := e.On[i]
		inLeft, inRight := c.Cols.Intersects(l.Out), c.Cols.Intersects(r.Out)
		switch {
		case c.Vol:
			keep = append(keep, c)
		case canLeft && !inRight:
			left = append(left, c)
		case canRight && !inLeft:
			right = append(right, c)
		default:
			keep = append(keep, c)
		}
	}
	right = append(right, f.impliedBy(e, l, r, canRight)...)
	if canLeft {
		left = append(left, f.impliedBy(e, r, l, true)...)
	}
	if len(left) == 0 && len(right) == 0 {
		return nil
	}
	newLeft, newRight := f.Select(e.Left, left), f.Select(e.Right, right)
	// A constant that an input's properties do not show, as in a lateral join, would be derived forever.
	if len(keep) == len(e.On) && newLeft.Props().Const.In(l.Const) && newRight.Props().Const.In(r.Const) {
		return nil
	}
	return f.rejoin(e, newLeft, newRight, keep)
}

// impliedBy finds columns of one side that equal a column of the other that is compared with a constant there: with a.x = b.x, a.x = 5 holds for b.x too.
// Computed columns are left out: a condition on them turns into one on what they are computed of, and they would not be known to be constant afterwards.
func (f *Factory) impliedBy(e *memo.Join, from, to *memo.Props, may bool) memo.Conds {
	if !may {
		return nil
	}
	side := e.Left
	if from != e.Left.Props() {
		side = e.Right
	}
	var out memo.Conds
	for i := range e.On {
		a, b := e.On[i].EqualCols()
		if a == 0 {
			continue
		}
		if from.Out.Has(b) {
			a, b = b, a
		}
		if !from.Out.Has(a) || !to.Out.Has(b) || !from.Const.Has(a) || to.Const.Has(b) || !isStored(f.M.Col(b)) || !types.Exact(f.M.Col(a).Type) || !types.Exact(f.M.Col(b).Type) {
			continue
		}
		if v := constantOf(side, a); v != nil {
			out = append(out, f.Conds(&scalar.Compare{Op: scalar.EQ, Left: f.M.Var(b), Right: v})...)
		}
	}
	return out
}

// constantOf looks for the condition that makes a column constant.
func constantOf(e memo.Rel, col scalar.Col) scalar.Expr {
	switch e := e.(type) {
	case *memo.Select:
		for i := range e.On {
			c, ok := e.On[i].X.(*scalar.Compare)
			if ok && c.Op == scalar.EQ && memo.AsVar(c.Left) == col {
				switch c.Right.(type) {
				case *scalar.Const, *scalar.Placeholder:
					return c.Right
				}
			}
		}
		return constantOf(e.Input, col)
	case *memo.Join:
		if e.Left.Props().Out.Has(col) && e.Kind != plan.Full {
			return constantOf(e.Left, col)
		}
		if e.Right.Props().Out.Has(col) && e.Kind == plan.Inner {
			return constantOf(e.Right, col)
		}
	case *memo.Barrier:
		return constantOf(e.Input, col)
	case *memo.Project:
		if e.Pass.Has(col) {
			return constantOf(e.Input, col)
		}
	}
	return nil
}

// simplifyOuterInput turns an outer join below another join into an inner or left join.
//
// Precondition: the upper condition rejects the NULL-extended rows, and the upper join drops
// unmatched rows of that input.
func simplifyOuterInput(f *Factory, e *memo.Join) memo.Rel {
	simpler := func(in memo.Rel) memo.Rel {
		j, ok := in.(*memo.Join)
		if !ok || j.Kind != plan.Left && j.Kind != plan.Full {
			return in
		}
		kind, l, r := simplerKind(j, e.On)
		if kind == j.Kind && l == j.Left {
			return in
		}
		return f.Add(&memo.Join{Kind: kind, Left: l, Right: r, On: j.On, Hint: j.Hint})
	}
	l, r := e.Left, e.Right
	if e.Kind == plan.Inner || e.Kind == plan.Semi {
		l = simpler(l)
	}
	if e.Kind != plan.Full {
		r = simpler(r)
	}
	if l == e.Left && r == e.Right {
		return nil
	}
	return f.rejoin(e, l, r, e.On)
}

// joinWithNothing replaces a join by an empty relation or by one input, NULL-extended if necessary.
//
// Precondition: an input is known to be empty or the condition is FALSE, and neither input writes.
func joinWithNothing(f *Factory, e *memo.Join) memo.Rel {
	l, r := e.Left.Props(), e.Right.Props()
	if l.Mutates || r.Mutates {
		return nil
	}
	never := len(e.On) == 1 && memo.IsConst(e.On[0].X, false)
	out := l.Out
	if e.Kind != plan.Semi && e.Kind != plan.Anti {
		out = out.Union(r.Out)
	}
	switch {
	case l.Max == 0 && e.Kind != plan.Full, (r.Max == 0 || never) && (e.Kind == plan.Inner || e.Kind == plan.Semi):
		return f.Empty(out)
	case (r.Max == 0 || never) && e.Kind == plan.Anti:
		return e.Left
	case (r.Max == 0 || never) && e.Kind == plan.Left, r.Max == 0 && e.Kind == plan.Full:
		return f.padded(e.Left, r.Out)
	case l.Max == 0 && e.Kind == plan.Full:
		return f.padded(e.Right, l.Out)
	}
	return nil
}

// padded adds columns that are NULL.
func (f *Factory) padded(e memo.Rel, cols memo.ColSet) memo.Rel {
	var items []memo.Item
	for _, c := range cols.List() {
		items = append(items, memo.Item{Col: c, X: memo.Null(f.M.Col(c).Type)})
	}
	return f.Project(e, e.Props().Out, items)
}

// joinWithOneRow replaces an inner join with a single row of VALUES by a projection.
//
// Precondition: the row is not volatile, and its expressions are columns, constants or placeholders
// unless the other input has at most one row.
func joinWithOneRow(f *Factory, e *memo.Join) memo.Rel {
	if e.Kind != plan.Inner {
		return nil
	}
	in, v := e.Left, oneRow(e.Right)
	if v == nil {
		in, v = e.Right, oneRow(e.Left)
	}
	if v == nil {
		return nil
	}
	by := map[scalar.Col]scalar.Expr{}
	var items []memo.Item
	for i, c := range v.Cols {
		if !cheap(v.Rows[0][i]) && in.Props().Max > 1 {
			return nil
		}
		by[c] = v.Rows[0][i]
		items = append(items, memo.Item{Col: c, X: v.Rows[0][i]})
	}
	in = f.ReplaceRel(in, by)
	return f.Project(f.Select(in, f.ReplaceConds(e.On, by)), in.Props().Out, items)
}

func oneRow(e memo.Rel) *memo.Values {
	if v, ok := e.(*memo.Values); ok && len(v.Rows) == 1 && !v.Props().Volatile {
		return v
	}
	return nil
}

// hoistSemiProject moves a projection from the right input of a semi or anti join into the join
// condition.
//
// Precondition: the right input is not volatile, and the projection has no subquery.
func hoistSemiProject(f *Factory, e *memo.Join) memo.Rel {
	p, ok := e.Right.(*memo.Project)
	if !ok || e.Kind != plan.Semi && e.Kind != plan.Anti || p.Props().Volatile {
		return nil
	}
	for _, it := range p.Items {
		if memo.NewCond(it.X).Sub {
			return nil
		}
	}
	return f.rejoin(e, e.Left, p.Input, f.ReplaceConds(e.On, itemMap(p.Items)))
}

// pruneSemiJoin removes unused columns, DISTINCT and LIMIT from the right input of a semi or anti
// join.
//
// Precondition: for DISTINCT, every join condition is not volatile, uses only the distinct columns,
// and cannot tell equal values apart (see uniformWithin). For LIMIT, there is no join condition and
// no offset, and the count is a constant of at least 1.
func pruneSemiJoin(f *Factory, e *memo.Join) memo.Rel {
	if e.Kind != plan.Semi && e.Kind != plan.Anti {
		return nil
	}
	r := f.Prune(e.Right, e.On.Cols())
	uniform := func(keys memo.ColSet) bool {
		return !slices.ContainsFunc(e.On, func(c memo.Cond) bool { return !f.uniformWithin(&c, r, keys) })
	}
	switch in := r.(type) {
	case *memo.GroupBy:
		if len(in.Aggs) == 0 && !in.Scalar && uniform(in.Keys) {
			r = in.Input
		}
	case *memo.DistinctOn:
		if in.Err == nil && uniform(in.Keys) {
			r = in.Input
		}
	case *memo.Limit:
		if len(e.On) == 0 && in.Offset == nil && limitOf(in.Count) >= 1 && in.Count != nil && isKnown(in.Count) {
			r = in.Input
		}
	}
	if r == e.Right {
		return nil
	}
	return f.rejoin(e, e.Left, r, e.On)
}

// joinFunction evaluates a lateral set-returning function directly over the rows of the left input.
//
// Precondition: the join is an inner join, and its right input consists of the function calls alone
// and refers to the left input.
func joinFunction(f *Factory, e *memo.Join) memo.Rel {
	p, ok := e.Right.(*memo.ProjectSet)
	if !ok || e.Kind != plan.Inner || !p.Props().Outer.Intersects(e.Left.Props().Out) {
		return nil
	}
	v := oneRow(p.Input)
	if v == nil || len(v.Cols) > 0 {
		return nil
	}
	return f.Select(f.Add(&memo.ProjectSet{Input: e.Left, Funcs: p.Funcs}), e.On)
}

func isKnown(e scalar.Expr) bool {
	c, ok := e.(*scalar.Const)
	return ok && c.Value != nil
}

// equalityWith returns the column of out that a condition equates with something else, if it does.
func equalityWith(c *memo.Cond, out memo.ColSet) scalar.Col {
	x, ok := c.X.(*scalar.Compare)
	if !ok || x.Op != scalar.EQ {
		return 0
	}
	if l := memo.AsVar(x.Left); l != 0 && out.Has(l) && !memo.ColsOf(x.Right).Intersects(out) {
		return l
	}
	if r := memo.AsVar(x.Right); r != 0 && out.Has(r) && !memo.ColsOf(x.Left).Intersects(out) {
		return r
	}
	return 0
}

func without[T any](list []T, drop func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), drop)
}

// isStored reports whether a column is read from a table, and not computed from other columns.
func isStored(c *memo.ColMeta) bool { return c.Table != nil && !c.Table.Column(c.Column).Virtual }
