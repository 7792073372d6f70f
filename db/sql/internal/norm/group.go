package norm

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

func groupRules() []*Rule {
	group := func(name string, apply func(f *Factory, e *memo.GroupBy) memo.Rel) *Rule {
		return &Rule{name, memo.GroupByOp, func(f *Factory, e memo.Rel) memo.Rel { return apply(f, e.(*memo.GroupBy)) }}
	}
	return []*Rule{
		group("PruneGroupByInput", pruneGroupBy),
		group("EliminateDistinct", eliminateDistinct),
		group("EliminateAggregateDistinct", eliminateAggDistinct),
		group("DistinctOfDistinct", distinctOfDistinct),
		{"EliminateDistinctOn", memo.DistinctOnOp, eliminateDistinctOn},
	}
}

// pruneGroupBy removes input columns that no key, argument, FILTER or ORDER BY of a grouping uses.
//
// Precondition: Prune can remove one; it keeps volatile expressions.
func pruneGroupBy(f *Factory, e *memo.GroupBy) memo.Rel {
	need := e.Keys
	for _, a := range e.Aggs {
		need = need.Union(orderCols(a.OrderBy))
		for _, x := range append([]scalar.Expr{a.Filter}, a.Args...) {
			if x != nil {
				need = need.Union(memo.ColsOf(x))
			}
		}
	}
	in := f.Prune(e.Input, need)
	if in == e.Input {
		return nil
	}
	return f.Add(&memo.GroupBy{Input: in, Keys: e.Keys, Aggs: e.Aggs, Scalar: e.Scalar})
}

// eliminateDistinct replaces DISTINCT by a projection.
//
// Precondition: the grouping has no aggregates, is not scalar, and its columns are a key of the
// input.
func eliminateDistinct(f *Factory, e *memo.GroupBy) memo.Rel {
	if len(e.Aggs) > 0 || e.Scalar || !e.Input.Props().IsKey(e.Keys) {
		return nil
	}
	return f.Project(e.Input, e.Keys, nil)
}

// eliminateAggDistinct removes DISTINCT from an aggregate.
//
// Precondition: the aggregate ignores duplicates (min, max, bool_and, bool_or, every), or its
// arguments and the grouping columns are a key of the input and its result does not show their
// order.
func eliminateAggDistinct(f *Factory, e *memo.GroupBy) memo.Rel {
	in := e.Input.Props()
	aggs, changed := slices.Clone(e.Aggs), false
	for i, a := range aggs {
		if !a.Distinct {
			continue
		}
		cols := e.Keys
		for _, x := range a.Args {
			if c := memo.AsVar(x); c != 0 {
				cols = cols.With(c)
			}
		}
		switch a.Func.Name {
		case "min", "max", "bool_and", "bool_or", "every":
		default:
			if !in.IsKey(cols) || showsOrder(f.M.Col(a.Col).Type) {
				continue
			}
		}
		aggs[i].Distinct, changed = false, true
	}
	if !changed {
		return nil
	}
	return f.Add(&memo.GroupBy{Input: e.Input, Keys: e.Keys, Aggs: aggs, Scalar: e.Scalar})
}

// distinctOfDistinct removes a DISTINCT below another one.
//
// Precondition: neither grouping has aggregates or is scalar, and no column is computed between
// them.
func distinctOfDistinct(f *Factory, e *memo.GroupBy) memo.Rel {
	below := e.Input
	if p, ok := below.(*memo.Project); ok && len(p.Items) == 0 {
		below = p.Input
	}
	in, ok := below.(*memo.GroupBy)
	if !ok || in.Scalar || len(in.Aggs) > 0 || len(e.Aggs) > 0 || e.Scalar {
		return nil
	}
	return f.Add(&memo.GroupBy{Input: in.Input, Keys: e.Keys})
}

// eliminateDistinctOn removes DISTINCT ON.
//
// Precondition: its columns are a key of the input.
func eliminateDistinctOn(f *Factory, r memo.Rel) memo.Rel {
	e := r.(*memo.DistinctOn)
	if !e.Input.Props().IsKey(e.Keys) {
		return nil
	}
	return e.Input
}

func limitRules() []*Rule {
	limit := func(name string, apply func(f *Factory, e *memo.Limit) memo.Rel) *Rule {
		return &Rule{name, memo.LimitOp, func(f *Factory, e memo.Rel) memo.Rel { return apply(f, e.(*memo.Limit)) }}
	}
	return []*Rule{
		limit("EliminateLimit", eliminateLimit),
		limit("LimitZero", limitZero),
		limit("SimplifyLimitOrder", simplifyLimitOrder),
		limit("PushLimitIntoProject", pushLimitIntoProject),
		limit("PushLimitIntoUnion", pushLimitIntoUnion),
		limit("PushLimitIntoLeftJoin", pushLimitIntoLeftJoin),
	}
}

// eliminateLimit removes a limit that drops no row.
//
// Precondition: there is no offset, and either there is neither a count nor an order, or the count
// is a constant that the input cannot exceed.
func eliminateLimit(_ *Factory, e *memo.Limit) memo.Rel {
	if e.Offset != nil && limitOf(e.Offset) != 0 {
		return nil
	}
	if e.Count == nil && len(e.Order) == 0 || e.Count != nil && isKnown(e.Count) && e.Input.Props().Max <= limitOf(e.Count) {
		return e.Input
	}
	return nil
}

// limitZero replaces LIMIT 0 by an empty relation.
//
// Precondition: the input writes nothing.
func limitZero(f *Factory, e *memo.Limit) memo.Rel {
	if e.Count == nil || limitOf(e.Count) != 0 || e.Input.Props().Mutates {
		return nil
	}
	return f.Empty(e.Input.Props().Out)
}

// simplifyLimitOrder removes columns from the order of a limit.
//
// Precondition: earlier columns of the order determine them, and the limit is not WITH TIES.
func simplifyLimitOrder(f *Factory, e *memo.Limit) memo.Rel {
	o := SimplifyOrder(e.Order, e.Input.Props())
	if len(o) == len(e.Order) || e.Ties {
		return nil
	}
	return f.Add(&memo.Limit{Input: e.Input, Count: e.Count, Offset: e.Offset, Order: o})
}

// SimplifyOrder leaves out columns of an order that those before them determine.
func SimplifyOrder(o []plan.Order, p *memo.Props) []plan.Order {
	var seen memo.ColSet
	out := o[:0:0]
	for _, x := range o {
		if len(p.Keys)+p.Const.Len()+len(p.Equal) > 0 && p.Closure(seen).Has(x.Col) || seen.Has(x.Col) {
			continue
		}
		seen = seen.With(x.Col)
		out = append(out, x)
	}
	return out
}

// pushLimitIntoProject limits rows before a projection computes columns of them.
//
// Precondition: the order uses only input columns, and no computed column is volatile: its side
// effects would be lost for the rows that OFFSET skips.
func pushLimitIntoProject(f *Factory, e *memo.Limit) memo.Rel {
	in, ok := e.Input.(*memo.Project)
	if !ok || slices.ContainsFunc(in.Items, func(it memo.Item) bool { return memo.NewCond(it.X).Vol }) || !orderCols(e.Order).In(in.Input.Props().Out) {
		return nil
	}
	return f.Project(f.Add(&memo.Limit{Input: in.Input, Count: e.Count, Offset: e.Offset, Order: e.Order, Ties: e.Ties}), in.Pass, in.Items)
}

// pushLimitIntoUnion copies a limit to both inputs of UNION ALL.
//
// Precondition: the count is a constant of at most 10,000 that an input can exceed, and there is
// neither an offset nor WITH TIES.
func pushLimitIntoUnion(f *Factory, e *memo.Limit) memo.Rel {
	in, ok := e.Input.(*memo.SetOp)
	if !ok || in.Kind != plan.Union || e.Count == nil || !isKnown(e.Count) || e.Offset != nil || e.Ties || limitOf(e.Count) > 10000 {
		return nil
	}
	n := limitOf(e.Count)
	if in.Left.Props().Max <= n && in.Right.Props().Max <= n {
		return nil
	}
	side := func(r memo.Rel, cols []scalar.Col) memo.Rel {
		o := slices.Clone(e.Order)
		for i := range o {
			o[i].Col = cols[slices.Index(in.Cols, o[i].Col)]
		}
		return f.Add(&memo.Limit{Input: r, Count: e.Count, Order: o})
	}
	s := f.Add(&memo.SetOp{Kind: in.Kind, All: in.All, LeftCols: in.LeftCols, RightCols: in.RightCols, Cols: in.Cols, Left: side(in.Left, in.LeftCols), Right: side(in.Right, in.RightCols)})
	return f.Add(&memo.Limit{Input: s, Count: e.Count, Order: e.Order})
}

// pushLimitIntoLeftJoin copies a limit to the left input of a left join, each row of which gives at
// least one result row.
//
// Precondition: the count is a constant that the left input can exceed, there is neither an offset
// nor WITH TIES, the order uses only left columns, and the right input is not volatile.
func pushLimitIntoLeftJoin(f *Factory, e *memo.Limit) memo.Rel {
	j, ok := e.Input.(*memo.Join)
	if !ok || j.Kind != plan.Left || e.Count == nil || !isKnown(e.Count) || e.Offset != nil || e.Ties {
		return nil
	}
	if !orderCols(e.Order).In(j.Left.Props().Out) || j.Left.Props().Max <= limitOf(e.Count) || j.Right.Props().Volatile {
		return nil
	}
	l := f.Add(&memo.Limit{Input: j.Left, Count: e.Count, Order: e.Order})
	return f.Add(&memo.Limit{Input: f.rejoin(j, l, j.Right, j.On), Count: e.Count, Order: e.Order})
}

func otherRules() []*Rule {
	return []*Rule{
		{"EliminateOneRow", memo.OneRowOp, eliminateOneRow},
		{"SetOpWithNothing", memo.SetOpOp, setOpWithNothing},
		{"MergeValues", memo.SetOpOp, mergeValues},
		{"InlineWith", memo.WithOp, inlineWith},
	}
}

// eliminateOneRow removes the check that a subquery returns at most one row.
//
// Precondition: the input cannot have more than one row.
func eliminateOneRow(_ *Factory, r memo.Rel) memo.Rel {
	if in := r.(*memo.OneRow).Input; in.Props().Max <= 1 {
		return in
	}
	return nil
}

// setOpWithNothing replaces a set operation by its other input, made distinct if necessary, or by
// an empty relation.
//
// Precondition: one input is known to be empty, and neither writes.
func setOpWithNothing(f *Factory, r memo.Rel) memo.Rel {
	e := r.(*memo.SetOp)
	l, right := e.Left.Props(), e.Right.Props()
	if l.Mutates || right.Mutates {
		return nil
	}
	rename := func(in memo.Rel, cols []scalar.Col) memo.Rel {
		var items []memo.Item
		for i, c := range e.Cols {
			items = append(items, memo.Item{Col: c, X: f.M.Var(cols[i])})
		}
		out := f.Project(in, memo.ColSet{}, items)
		if e.Kind != plan.Union && !e.All {
			return f.Add(&memo.GroupBy{Input: out, Keys: memo.SetOf(e.Cols...)})
		}
		return out
	}
	switch {
	case e.Kind == plan.Union && right.Max == 0, e.Kind == plan.Except && right.Max == 0 && l.Max > 0:
		return rename(e.Left, e.LeftCols)
	case e.Kind == plan.Union && l.Max == 0:
		return rename(e.Right, e.RightCols)
	case e.Kind != plan.Union && l.Max == 0, e.Kind == plan.Intersect && right.Max == 0:
		return f.Empty(memo.SetOf(e.Cols...))
	}
	return nil
}

// mergeValues combines SELECT 1 UNION ALL SELECT 2 into one VALUES list.
//
// Precondition: both inputs of UNION ALL are VALUES lists.
func mergeValues(f *Factory, r memo.Rel) memo.Rel {
	e := r.(*memo.SetOp)
	l, okL := e.Left.(*memo.Values)
	right, okR := e.Right.(*memo.Values)
	if e.Kind != plan.Union || !okL || !okR {
		return nil
	}
	n := &memo.Values{Cols: e.Cols}
	add := func(v *memo.Values, cols []scalar.Col) {
		at := make([]int, len(cols))
		for i, c := range cols {
			at[i] = slices.Index(v.Cols, c)
		}
		for _, row := range v.Rows {
			n.Rows = append(n.Rows, pick(row, at))
		}
	}
	add(l, e.LeftCols)
	add(right, e.RightCols)
	return f.Add(n)
}

// inlineWith removes an unused WITH, or substitutes its query for its only reference.
//
// Precondition: the query is not volatile and writes nothing. For substitution it is also
// unordered, not MATERIALIZED, and referenced once, outside subqueries and recursions.
func inlineWith(f *Factory, r memo.Rel) memo.Rel {
	e := r.(*memo.With)
	if e.Value.Props().Mutates {
		return nil
	}
	n := countScans(e.Input, e.ID)
	if n == 0 && !e.Value.Props().Volatile {
		return e.Input
	}
	if n != 1 || e.Materialize || e.Value.Props().Volatile || len(e.ValueOrder) > 0 {
		return nil
	}
	return f.inline(e.Input, e)
}

// Reads reports whether e or one of its subqueries reads a buffer.
func Reads(e memo.Rel, id plan.BufferID) bool { return countScans(e, id) > 0 }

// countScans counts where a buffer is read. What stands in a subquery or in the step of a recursion counts as often: it may run often.
func countScans(e memo.Rel, id plan.BufferID) int {
	if s, ok := e.(*memo.WithScan); ok && s.ID == id {
		return 1
	}
	n := 0
	memo.Rebuild(e, func(r memo.Rel) memo.Rel {
		c := countScans(r, id)
		if loop, ok := e.(*memo.RowLoop); ok && r == loop.Body || e.Op() == memo.RecursiveOp {
			c *= 2
		}
		n += c
		return r
	}, func(x scalar.Expr) scalar.Expr {
		scalar.Walk(x, func(y scalar.Expr) bool {
			if q, ok := y.(*scalar.Subquery); ok {
				if in, ok := q.Input.(memo.Rel); ok {
					n += 2 * countScans(in, id)
				}
			}
			return true
		})
		return x
	})
	return n
}

func (f *Factory) inline(e memo.Rel, w *memo.With) memo.Rel {
	if s, ok := e.(*memo.WithScan); ok && s.ID == w.ID {
		var items []memo.Item
		for i, c := range s.Cols {
			items = append(items, memo.Item{Col: c, X: f.M.Var(w.ValueCols[s.At[i]])})
		}
		return f.Project(w.Value, memo.ColSet{}, items)
	}
	if countScans(e, w.ID) == 0 {
		return e
	}
	return f.Add(memo.Rebuild(e, func(r memo.Rel) memo.Rel { return f.inline(r, w) }, func(x scalar.Expr) scalar.Expr { return x }))
}

// showsOrder reports whether an aggregate with this result type lists its inputs. DISTINCT sorts
// them, as in PostgreSQL, so it has an effect even where there are no duplicates.
func showsOrder(t *types.Type) bool {
	return t.Family == types.ArrayFamily || t.Family == types.StringFamily || t.Family == types.BytesFamily || t.Family == types.JSONFamily
}
