package norm

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
)

func projectRule(name string, apply func(f *Factory, e *memo.Project) memo.Rel) *Rule {
	return &Rule{name, memo.ProjectOp, func(f *Factory, e memo.Rel) memo.Rel { return apply(f, e.(*memo.Project)) }}
}

func projectRules() []*Rule {
	return []*Rule{
		projectRule("EliminateProject", eliminateProject),
		projectRule("MergeProjects", mergeProjects),
		projectRule("PruneColumns", pruneProject),
		projectRule("ProjectValues", projectValues),
		projectRule("ProjectIndexedExpression", projectIndexed),
	}
}

// eliminateProject removes a projection.
//
// Precondition: it computes nothing and passes on all columns of its input.
func eliminateProject(_ *Factory, e *memo.Project) memo.Rel {
	if len(e.Items) == 0 && e.Pass.Equal(e.Input.Props().Out) {
		return e.Input
	}
	return nil
}

// mergeProjects combines two projections into one.
//
// Precondition: each inner expression is a column, constant or placeholder, or is used at most
// once, outside subqueries. A volatile one is used exactly once.
func mergeProjects(f *Factory, e *memo.Project) memo.Rel {
	in, ok := e.Input.(*memo.Project)
	if !ok {
		return nil
	}
	by := itemMap(in.Items)
	uses := map[scalar.Col]int{}
	for _, it := range e.Items {
		scalar.Walk(it.X, func(x scalar.Expr) bool {
			if v, ok := x.(*scalar.Var); ok {
				uses[v.Col]++
			}
			if s, ok := x.(*scalar.Subquery); ok {
				for _, c := range s.Outer {
					uses[c] += 2
				}
			}
			return true
		})
	}
	var items []memo.Item
	for _, it := range in.Items {
		if e.Pass.Has(it.Col) {
			uses[it.Col]++
			items = append(items, it)
		}
		c := memo.NewCond(it.X)
		if cheap(it.X) {
			continue
		}
		if c.Vol && uses[it.Col] != 1 || uses[it.Col] > 1 {
			return nil
		}
	}
	for _, it := range e.Items {
		items = append(items, memo.Item{Col: it.Col, X: f.Replace(it.X, by)})
	}
	return f.Project(in.Input, e.Pass.Intersect(in.Pass), items)
}

func cheap(e scalar.Expr) bool {
	switch e.(type) {
	case *scalar.Var, *scalar.Const, *scalar.Placeholder:
		return true
	}
	return false
}

// pruneProject removes unused columns from the input of a projection, as far down as possible.
//
// Precondition: Prune can remove one. It keeps volatile expressions, and drops the right input of a
// left join only if that adds neither rows nor used columns.
func pruneProject(f *Factory, e *memo.Project) memo.Rel {
	need := e.Pass
	for _, it := range e.Items {
		need = need.Union(memo.ColsOf(it.X))
	}
	in := f.Prune(e.Input, need)
	if in == e.Input {
		return nil
	}
	return f.Project(in, e.Pass, e.Items)
}

// projectValues folds a projection into a VALUES list.
//
// Precondition: the list has at most one row, and the projection computes only with those of its
// values that are columns, constants or placeholders.
func projectValues(f *Factory, e *memo.Project) memo.Rel {
	in, ok := e.Input.(*memo.Values)
	if !ok || len(in.Rows) > 1 {
		return nil
	}
	n := &memo.Values{Cols: append(e.Pass.List(), itemCols(e.Items).List()...)}
	if len(in.Rows) == 0 {
		return f.Add(n)
	}
	by := map[scalar.Col]scalar.Expr{}
	uses := map[scalar.Col]int{}
	for i, c := range in.Cols {
		by[c] = in.Rows[0][i]
		if memo.NewCond(in.Rows[0][i]).Vol || !cheap(in.Rows[0][i]) {
			uses[c] = 1
		}
	}
	for _, it := range e.Items {
		for _, c := range memo.ColsOf(it.X).List() {
			if uses[c] > 0 {
				return nil
			}
		}
	}
	items := itemMap(e.Items)
	row := make([]scalar.Expr, len(n.Cols))
	for i, c := range n.Cols {
		if x, ok := items[c]; ok {
			row[i] = f.Replace(x, by)
		} else {
			row[i] = by[c]
		}
	}
	n.Rows = [][]scalar.Expr{row}
	return f.Add(n)
}

// Prune returns an expression that gives at least the columns need of e, and as few others as possible. It returns e itself if nothing can go.
//
//house:flat dispatch over all relational expressions
func (f *Factory) Prune(e memo.Rel, need memo.ColSet) memo.Rel {
	if e.Props().Out.In(need) && e.Op() != memo.SelectOp && e.Op() != memo.JoinOp {
		return e
	}
	switch e := e.(type) {
	case *memo.Scan:
		fetch := slices.DeleteFunc(slices.Clone(e.Fetch), func(c plan.Fetch) bool { return !need.Has(c.Col) })
		if len(fetch) == len(e.Fetch) {
			return e
		}
		n := *e
		n.Node, n.Fetch = memo.Node{}, fetch
		return f.Add(&n)
	case *memo.Values:
		return f.pruneValues(e, need)
	case *memo.Select:
		if in := f.Prune(e.Input, need.Union(e.On.Cols())); in != e.Input {
			return f.Select(in, e.On)
		}
	case *memo.Project:
		items := slices.DeleteFunc(slices.Clone(e.Items), func(it memo.Item) bool { return !need.Has(it.Col) && !memo.NewCond(it.X).Vol })
		if pass := e.Pass.Intersect(need); len(items) < len(e.Items) || !pass.Equal(e.Pass) {
			return f.Project(e.Input, pass, items)
		}
	case *memo.Join:
		return f.pruneJoin(e, need)
	case *memo.GroupBy:
		aggs := slices.DeleteFunc(slices.Clone(e.Aggs), func(a memo.AggItem) bool { return !need.Has(a.Col) })
		if len(aggs) < len(e.Aggs) {
			return f.Add(&memo.GroupBy{Input: e.Input, Keys: e.Keys, Aggs: aggs, Scalar: e.Scalar})
		}
	case *memo.DistinctOn:
		if in := f.Prune(e.Input, need.Union(e.Keys).Union(orderCols(e.Order))); in != e.Input {
			return f.Add(&memo.DistinctOn{Input: in, Keys: e.Keys, Order: e.Order, Err: e.Err})
		}
	case *memo.SetOp:
		return f.pruneSetOp(e, need)
	case *memo.Limit:
		if in := f.Prune(e.Input, need.Union(orderCols(e.Order))); in != e.Input {
			return f.Add(&memo.Limit{Input: in, Count: e.Count, Offset: e.Offset, Order: e.Order, Ties: e.Ties})
		}
	case *memo.Window:
		return f.pruneWindow(e, need)
	case *memo.ProjectSet:
		for _, s := range e.Funcs {
			for _, a := range s.Args {
				need = need.Union(memo.ColsOf(a))
			}
		}
		if in := f.Prune(e.Input, need); in != e.Input {
			return f.Add(&memo.ProjectSet{Input: in, Funcs: e.Funcs})
		}
	case *memo.Ordinality:
		if in := f.Prune(e.Input, need.Union(orderCols(e.Order))); in != e.Input {
			return f.Add(&memo.Ordinality{Input: in, Col: e.Col, Order: e.Order})
		}
	case *memo.Barrier:
		if in := f.Prune(e.Input, need); in != e.Input {
			return f.Barrier(in)
		}
	case *memo.OneRow:
		if in := f.Prune(e.Input, need); in != e.Input {
			return f.Add(&memo.OneRow{Input: in})
		}
	case *memo.LockRows:
		if in := f.Prune(e.Input, need.Union(e.Uses())); in != e.Input {
			return f.Add(&memo.LockRows{Input: in, Order: e.Order, Spec: e.Spec})
		}
	case *memo.With:
		if in := f.Prune(e.Input, need); in != e.Input {
			return f.withInput(e, in)
		}
	case *memo.WithScan:
		return f.pruneWithScan(e, need)
	}
	return e
}

func (f *Factory) pruneValues(e *memo.Values, need memo.ColSet) memo.Rel {
	var at []int
	for i, c := range e.Cols {
		vol := slices.ContainsFunc(e.Rows, func(r []scalar.Expr) bool { return !cheap(r[i]) && memo.NewCond(r[i]).Vol })
		if need.Has(c) || vol {
			at = append(at, i)
		}
	}
	if len(at) == len(e.Cols) {
		return e
	}
	n := &memo.Values{Cols: pick(e.Cols, at)}
	for _, r := range e.Rows {
		n.Rows = append(n.Rows, pick(r, at))
	}
	return f.Add(n)
}

func pick[T any](list []T, at []int) []T {
	out := make([]T, len(at))
	for i, j := range at {
		out[i] = list[j]
	}
	return out
}

func (f *Factory) pruneWithScan(e *memo.WithScan, need memo.ColSet) memo.Rel {
	var at []int
	for i, c := range e.Cols {
		if need.Has(c) {
			at = append(at, i)
		}
	}
	if len(at) == len(e.Cols) {
		return e
	}
	return f.Add(&memo.WithScan{ID: e.ID, Name: e.Name, Cols: pick(e.Cols, at), At: pick(e.At, at), Rows: e.Rows, NotNull: e.NotNull.Intersect(need)})
}

// pruneJoin also drops the right side of a left join that adds neither needed columns nor rows.
func (f *Factory) pruneJoin(e *memo.Join, need memo.ColSet) memo.Rel {
	r := e.Right.Props()
	if e.Kind == plan.Left && !need.Intersects(r.Out) && !r.Volatile && (r.Max <= 1 || f.onePartner(e)) {
		return f.Prune(e.Left, need)
	}
	need = need.Union(e.On.Cols())
	left, right := f.Prune(e.Left, need.Union(r.Outer)), f.Prune(e.Right, need)
	if left == e.Left && right == e.Right {
		return e
	}
	return f.Add(&memo.Join{Kind: e.Kind, Left: left, Right: right, On: e.On, Hint: e.Hint})
}

// onePartner tells whether each row of the left side joins one row of the right side at most.
func (f *Factory) onePartner(e *memo.Join) bool {
	var cols memo.ColSet
	l, r := e.Left.Props().Out, e.Right.Props()
	for i := range e.On {
		a, b := e.On[i].EqualCols()
		switch {
		case a == 0:
		case l.Has(a) && r.Out.Has(b):
			cols.Add(b)
		case l.Has(b) && r.Out.Has(a):
			cols.Add(a)
		}
	}
	return r.IsKey(cols)
}

func (f *Factory) pruneSetOp(e *memo.SetOp, need memo.ColSet) memo.Rel {
	if e.Kind != plan.Union {
		return e
	}
	var at []int
	for i, c := range e.Cols {
		if need.Has(c) {
			at = append(at, i)
		}
	}
	if len(at) == len(e.Cols) {
		return e
	}
	n := &memo.SetOp{Kind: e.Kind, All: e.All, LeftCols: pick(e.LeftCols, at), RightCols: pick(e.RightCols, at), Cols: pick(e.Cols, at)}
	n.Left, n.Right = f.Prune(e.Left, memo.SetOf(n.LeftCols...)), f.Prune(e.Right, memo.SetOf(n.RightCols...))
	return f.Add(n)
}

func (f *Factory) pruneWindow(e *memo.Window, need memo.ColSet) memo.Rel {
	funcs := slices.DeleteFunc(slices.Clone(e.Funcs), func(w memo.WindowItem) bool { return !need.Has(w.Col) })
	if len(funcs) == 0 {
		return f.Prune(e.Input, need)
	}
	need = need.Union(memo.SetOf(e.Partition...)).Union(orderCols(e.Order))
	for _, w := range funcs {
		need = need.Union(windowCols(w))
	}
	in := f.Prune(e.Input, need)
	if in == e.Input && len(funcs) == len(e.Funcs) {
		return e
	}
	return f.Add(&memo.Window{Input: in, Partition: e.Partition, Order: e.Order, Funcs: funcs})
}

func windowCols(w memo.WindowItem) memo.ColSet {
	var s memo.ColSet
	for _, x := range append([]scalar.Expr{w.Filter, w.Frame.Start.Offset, w.Frame.End.Offset}, w.Args...) {
		if x != nil {
			s = s.Union(memo.ColsOf(x))
		}
	}
	return s
}

func orderCols(o []plan.Order) memo.ColSet {
	var s memo.ColSet
	for _, x := range o {
		s.Add(x.Col)
	}
	return s
}
