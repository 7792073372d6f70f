package search

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// exploration adds equivalent members to the group of an expression.
type exploration struct {
	name  string
	op    memo.Op
	apply func(o *optimizer, g *memo.Group, e memo.Rel)
}

func explorations() []exploration {
	return []exploration{
		{"ReorderJoins", memo.JoinOp, reorderJoins},
		{"SemiJoinToInnerJoin", memo.JoinOp, semiToInner},
		{"DecorrelateByDomain", memo.JoinOp, decorrelateByDomain},
		{"MinMaxToLimit", memo.GroupByOp, minMaxToLimit},
		{"SplitOr", memo.SelectOp, splitOr},
	}
}

// Rules names all exploration and implementation rules. Each can be switched off, as those of package norm can.
func Rules() []string {
	names := []string{
		"CommuteJoin", "ConstrainScan", "HashGroupBy", "HashJoin", "IndexJoin", "LimitScan", "LookupJoin", "MergeJoin",
		"PartialSort", "ReorderOuterJoins", "ReverseScan", "StreamGroupBy", "TopK", "UseIndex",
		"EachValue", "HomeFirst",
	}
	for _, r := range explorations() {
		names = append(names, r.name)
	}
	slices.Sort(names)
	return names
}

// explore applies the exploration rules to a group, once, within the budget of the statement.
func (o *optimizer) explore(g *memo.Group) {
	if o.seen[g] {
		return
	}
	o.seen[g] = true
	e := g.Members[0]
	for _, r := range o.rules {
		if r.op == e.Op() && o.m.Groups() < o.cfg.Budget {
			first, members := g.Members[0], len(g.Members)
			r.apply(o, g, e)
			o.note(r.name, g.Members[0] != first || len(g.Members) != members)
		}
	}
}

// semiToInner writes a semi-join as an inner join with the distinct values of its right side, so that the left side can be looked up by them.
func semiToInner(o *optimizer, g *memo.Group, r memo.Rel) {
	e := r.(*memo.Join)
	l, right := e.Left.Props(), e.Right.Props()
	if e.Kind != plan.Semi || right.Outer.Intersects(l.Out) || len(e.On) == 0 || right.Rows > l.Rows {
		return
	}
	var keys memo.ColSet
	for i := range e.On {
		a, b := e.On[i].EqualCols()
		if right.Out.Has(a) {
			a, b = b, a
		}
		if a == 0 || !l.Out.Has(a) || !right.Out.Has(b) {
			return
		}
		keys.Add(b)
	}
	d := o.f.Add(&memo.GroupBy{Input: e.Right, Keys: keys})
	j := o.m.Add(&memo.Join{Kind: plan.Inner, Left: e.Left, Right: d, On: e.On})
	o.seen[memo.GroupOf(j)] = true
	o.m.AddMember(g, &memo.Project{Input: j, Pass: l.Out})
}

// minMaxToLimit finds min(x) or max(x) as the first value in the order of x that is not NULL.
func minMaxToLimit(o *optimizer, g *memo.Group, r memo.Rel) {
	e := r.(*memo.GroupBy)
	if !e.Scalar || len(e.Aggs) != 1 || e.Aggs[0].Filter != nil || len(e.Aggs[0].Args) != 1 {
		return
	}
	a := e.Aggs[0]
	x, ok := a.Args[0].(*scalar.Var)
	if !ok || a.Func.Name != "min" && a.Func.Name != "max" || !e.Input.Props().Out.Has(x.Col) || e.Input.Props().Max <= 1 {
		return
	}
	desc := a.Func.Name == "max"
	in := o.f.Select(e.Input, o.f.Conds(memo.IsNotNull(x)))
	in = o.f.Add(&memo.Limit{Input: in, Count: &scalar.Const{Value: types.Int(1), Typ: types.IntType}, Order: []plan.Order{{Col: x.Col, Desc: desc, NullsLast: desc}}})
	o.m.AddMember(g, &memo.GroupBy{Input: in, Keys: e.Keys, Aggs: e.Aggs, Scalar: true})
}

// splitOr reads a table once for each side of an OR, each through its own index, and gives rows that both found once.
func splitOr(o *optimizer, g *memo.Group, r memo.Rel) {
	e := r.(*memo.Select)
	scan, ok := e.Input.(*memo.Scan)
	if !ok || len(scan.Table.Indexes) < 2 || scan.Locking.SkipLocked || scan.Table.Primary() == nil {
		return
	}
	for i, c := range e.On {
		or, ok := c.X.(*scalar.Or)
		if !ok || c.Sub || c.Vol || len(or.Args) > 4 || !o.indexed(scan, or) {
			continue
		}
		o.splitAt(g, e, scan, i, or)
		return
	}
}

// indexed tells whether each side of an OR constrains some index, and not all the same one.
func (o *optimizer) indexed(scan *memo.Scan, or *scalar.Or) bool {
	sc := o.scanner(scan, nil)
	first := map[scalar.Col]bool{}
	for _, a := range or.Args {
		found := false
		for i := range scan.Table.Indexes {
			col := sc.cols[scan.Table.Indexes[i].Columns[0].Column]
			if col == 0 {
				continue
			}
			for _, c := range memo.CondsOf(a) {
				if _, _, ok := memo.RangesOf(c.X, col); ok {
					first[col], found = true, true
				}
			}
		}
		if !found {
			return false
		}
	}
	return len(first) > 1
}

func (o *optimizer) splitAt(g *memo.Group, e *memo.Select, scan *memo.Scan, at int, or *scalar.Or) {
	wide := *scan // with the whole key, which tells rows apart
	wide.Node, wide.Fetch = memo.Node{}, slices.Clone(scan.Fetch)
	var key memo.ColSet
	for _, ic := range scan.Table.Primary().Columns {
		i := slices.IndexFunc(wide.Fetch, func(f plan.Fetch) bool { return f.Column == ic.Column })
		if i < 0 {
			i = len(wide.Fetch)
			wide.Fetch = append(wide.Fetch, plan.Fetch{Col: o.m.NewTableCol(scan.Table, scan.Table.Column(ic.Column)), Column: ic.Column})
		}
		key.Add(wide.Fetch[i].Col)
	}
	cols := make([]scalar.Col, len(wide.Fetch))
	for i, f := range wide.Fetch {
		cols[i] = f.Col
	}
	var all memo.Rel
	var allCols []scalar.Col
	for n, a := range or.Args {
		branch, by := o.copyScan(&wide)
		mine := make([]scalar.Col, len(cols))
		for i, f := range branch.Fetch {
			mine[i] = f.Col
		}
		on := slices.Clone(e.On)
		on[at] = memo.NewCond(a)
		var conds memo.Conds
		for _, c := range on {
			conds = append(conds, memo.CondsOf(o.f.Replace(c.X, by))...)
		}
		r := o.f.Select(o.f.Add(branch), conds)
		o.seen[memo.GroupOf(r)] = true // one OR is split, not those within
		if all == nil {
			all, allCols = r, mine
			continue
		}
		out := cols
		if n < len(or.Args)-1 {
			out = make([]scalar.Col, len(cols))
			for i, c := range cols {
				out[i] = o.m.NewTableCol(scan.Table, scan.Table.Column(o.m.Col(c).Column))
			}
		}
		all = o.m.Add(&memo.SetOp{Kind: plan.Union, All: true, Left: all, Right: r, LeftCols: allCols, RightCols: mine, Cols: out})
		allCols = out
	}
	once := &memo.DistinctOn{Input: all, Keys: key}
	if len(wide.Fetch) == len(scan.Fetch) {
		o.m.AddMember(g, once)
		return
	}
	o.m.AddMember(g, &memo.Project{Input: o.m.Add(once), Pass: e.Props().Out})
}
