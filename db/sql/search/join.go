package search

import (
	"math"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// joiner offers the plans of one join.
type joiner struct {
	o    *optimizer
	e    *memo.Join
	l, r memo.Rel
	kind plan.JoinKind
	to   *slot
	keys []joinKey
	rest memo.Conds // conditions that are no keys
}

// joinKey is a condition that equates an expression of each side.
type joinKey struct {
	l, r scalar.Expr
	cond memo.Cond
}

// join offers a plan for each enabled join algorithm, and for both orders of an inner join. With the
// hint PreferLookup, it offers the others only if no index allows a lookup join.
func (o *optimizer) join(e *memo.Join, s *slot) {
	j := &joiner{o: o, e: e, l: e.Left, r: e.Right, kind: e.Kind, to: s}
	if e.Right.Props().Outer.Intersects(e.Left.Props().Out) {
		j.apply()
		return
	}
	j.findKeys()
	had := s.best
	if e.Hint == memo.PreferLookup {
		if j.lookup(); s.best != had {
			return
		}
	}
	if len(j.keys) > 0 && e.Hint != "MERGE" && e.Hint != "LOOKUP" && o.on("HashJoin") {
		j.hash()
	}
	if len(j.keys) > 0 && e.Hint != "HASH" && e.Hint != "LOOKUP" && o.on("MergeJoin") {
		j.merge()
	}
	if e.Hint != "HASH" && e.Hint != "MERGE" && o.on("LookupJoin") {
		j.lookup()
	}
	mayCommute := e.Hint == "" || e.Hint == memo.PreferLookup
	if e.Kind == plan.Inner && mayCommute && o.on("CommuteJoin") {
		uncommuted := s.best
		c := &joiner{o: o, e: e, l: e.Right, r: e.Left, kind: e.Kind, to: s, rest: j.rest}
		for _, k := range j.keys {
			c.keys = append(c.keys, joinKey{k.r, k.l, k.cond})
		}
		if len(c.keys) > 0 && o.on("HashJoin") {
			c.hash()
		}
		if o.on("LookupJoin") {
			c.lookup()
		}
		if len(c.keys) == 0 {
			c.loop()
		}
		o.note("CommuteJoin", s.best != uncommuted)
	}
	if s.best != nil && o.recorder == nil && slices.ContainsFunc(j.keys, j.isCatalogKey) {
		return
	}
	if len(j.keys) == 0 || s.best == had || o.recorder != nil || j.l.Props().Rows*j.r.Props().Rows < 1000 {
		j.loop()
	}
}

// isCatalogKey reports whether one side of a key is a column of a virtual table. Such tables have no
// indexes for a lookup join, but a hash join passes its keys to their scans.
func (j *joiner) isCatalogKey(k joinKey) bool {
	return slices.ContainsFunc([]scalar.Expr{k.l, k.r}, func(x scalar.Expr) bool {
		t := j.o.m.Col(memo.AsVar(x)).Table
		return t != nil && t.Kind == catalog.VirtualKind && t.Schema != 0 // a transition table has no schema
	})
}

// findKeys divides the conditions into keys and others.
func (j *joiner) findKeys() {
	l, r := j.l.Props().Out, j.r.Props().Out
	for _, c := range j.e.On {
		x, ok := c.X.(*scalar.Compare)
		if !ok || x.Op != scalar.EQ || c.Sub && !j.isCatalogKey(joinKey{l: x.Left, r: x.Right}) || c.Vol ||
			x.Left.Type().Family == types.TupleFamily || !sameKeys(x.Left.Type(), x.Right.Type()) {
			j.rest = append(j.rest, c)
			continue
		}
		a, b := memo.ColsOf(x.Left), memo.ColsOf(x.Right)
		switch {
		case a.Intersects(l) && !a.Intersects(r) && b.Intersects(r) && !b.Intersects(l):
			j.keys = append(j.keys, joinKey{x.Left, x.Right, c})
		case a.Intersects(r) && !a.Intersects(l) && b.Intersects(l) && !b.Intersects(r):
			j.keys = append(j.keys, joinKey{x.Right, x.Left, c})
		default:
			j.rest = append(j.rest, c)
		}
	}
}

// base is what a join gives: the columns of both sides, or of the left one alone.
func (j *joiner) base(l, r plan.Node) plan.Base {
	cols := l.Base().Cols
	if j.kind != plan.Semi && j.kind != plan.Anti {
		cols = append(cols[:len(cols):len(cols)], r.Base().Cols...)
	}
	return plan.Base{Cols: cols, Rows: j.to.e.Props().Rows}
}

// withKeys adds columns for keys that are expressions, and returns the columns of all keys.
func (o *optimizer) withKeys(c *cand, keys []scalar.Expr) (*cand, []scalar.Col) {
	in := c.node.Base()
	out := make([]scalar.Col, len(keys))
	var n *plan.Project
	for i, x := range keys {
		if v := memo.AsVar(x); v != 0 && slices.ContainsFunc(in.Cols, func(c plan.Col) bool { return c.ID == v }) {
			out[i] = v
			continue
		}
		if n == nil {
			n = &plan.Project{B: plan.Base{Cols: in.Cols[:len(in.Cols):len(in.Cols)], Ordering: in.Ordering, Rows: in.Rows}, Input: c.node}
			for _, col := range in.Cols {
				n.Exprs = append(n.Exprs, &scalar.Var{Col: col.ID, Typ: col.Type})
			}
		}
		out[i] = o.m.NewCol("key", x.Type())
		n.B.Cols = append(n.B.Cols, plan.Col{ID: out[i], Type: x.Type(), Name: "key"})
		n.Exprs = append(n.Exprs, o.scalar(x))
	}
	if n == nil {
		return c, out
	}
	n.B.Cost = c.total + float64(in.Rows*rowCompute)
	return &cand{n, c.start, n.B.Cost}, out
}

func (j *joiner) sides() (l, r []scalar.Expr) {
	for _, k := range j.keys {
		l, r = append(l, k.l), append(r, k.r)
	}
	return l, r
}

func (j *joiner) hash() {
	o := j.o
	l, r := o.optimize(j.l, all(nil)), o.optimize(j.r, all(nil))
	nl, nr, rows := l.node.Base().Rows, r.node.Base().Rows, j.to.e.Props().Rows
	right := j.kind == plan.Left && o.on("CommuteJoin")
	least := l.total + r.total + float64(rows*rowPass)
	if j.to.beaten(r.total+float64(nr*rowBuild), least+float64(nr*rowBuild)+float64(nl*rowProbe)) && (!right || j.to.beaten(l.total+float64(nl*rowBuild), least+float64(nl*rowBuild)+float64(nr*rowProbe))) {
		return
	}
	lk, rk := j.sides()
	l, lc := o.withKeys(l, lk)
	r, rc := o.withKeys(r, rk)
	on, row, once := o.condCost(j.rest)
	n := &plan.HashJoin{B: j.base(l.node, r.node), Kind: j.kind, Left: l.node, Right: r.node, LeftKeys: lc, RightKeys: rc, On: on}
	build := r.total + float64(nr*rowBuild) + once
	j.to.offer(&cand{n, build + l.start, build + l.total + float64(nl*rowProbe) + float64(n.B.Rows*(row+rowPass))})
	if right {
		// The smaller side is the one to be kept.
		b := append(slices.Clone(r.node.Base().Cols), l.node.Base().Cols...)
		m := &plan.HashJoin{B: plan.Base{Cols: b, Rows: n.B.Rows}, Kind: plan.Right, Left: r.node, Right: l.node, LeftKeys: rc, RightKeys: lc, On: on}
		build := l.total + float64(nl*rowBuild) + once
		j.to.offer(&cand{m, build + r.start, build + r.total + float64(nr*rowProbe) + float64(n.B.Rows*(row+rowPass))})
	}
}

// merge joins two sides that come in the order of their keys. It tries the orders that indexes give.
func (j *joiner) merge() {
	var cols [][2]scalar.Col
	for _, k := range j.keys {
		cols = append(cols, [2]scalar.Col{memo.AsVar(k.l), memo.AsVar(k.r)})
	}
	tried := map[string]bool{}
	for side, in := range []memo.Rel{j.l, j.r} {
		for _, order := range j.o.orders(in, 0) {
			var lo, ro []plan.Order
			var used []int
			for _, x := range order {
				i := slices.IndexFunc(cols, func(c [2]scalar.Col) bool { return c[side] == x.Col && c[1-side] != 0 })
				if i < 0 || slices.Contains(used, i) || x.Postgres { // a merge join compares as indexes do
					break
				}
				used = append(used, i)
				a, b := x, x
				a.Col, b.Col = cols[i][0], cols[i][1]
				lo, ro = append(lo, a), append(ro, b)
			}
			if k := orderKey(lo); len(lo) > 0 && !tried[k] {
				tried[k] = true
				j.mergeBy(lo, ro, used)
			}
		}
	}
}

func (j *joiner) mergeBy(lo, ro []plan.Order, used []int) {
	o := j.o
	l, r := o.optimize(j.l, all(lo)), o.optimize(j.r, all(ro))
	if j.to.beaten(l.start+r.start, l.total+r.total+float64((l.node.Base().Rows+r.node.Base().Rows)*rowMerge)) {
		return
	}
	rest := slices.Clone(j.rest)
	var by memo.Conds
	for i, k := range j.keys {
		if slices.Contains(used, i) {
			by = append(by, k.cond)
		} else {
			rest = append(rest, k.cond)
		}
	}
	on, row, once := o.condCost(rest)
	n := &plan.MergeJoin{B: j.base(l.node, r.node), Kind: j.kind, Left: l.node, Right: r.node, On: on}
	for i := range lo {
		n.LeftKeys, n.RightKeys, n.Desc = append(n.LeftKeys, lo[i].Col), append(n.RightKeys, ro[i].Col), append(n.Desc, lo[i].Desc)
	}
	if j.kind != plan.Full {
		n.B.Ordering = lo
	}
	nl, nr := l.node.Base().Rows, r.node.Base().Rows
	pairs := n.B.Rows
	if len(by) < len(j.keys) { // all that have this part of the keys in common are compared
		pairs = max(pairs, nl*nr*o.m.Selectivity(by))
	}
	j.to.offer(&cand{n, l.start + r.start + once, l.total + r.total + once + float64((nl+nr)*rowMerge) + float64(pairs*(row+rowPass))})
}

// loop compares all pairs.
func (j *joiner) loop() {
	o := j.o
	order := j.to.n.order
	if !orderIn(order, j.l.Props().Out) {
		order = nil
	}
	l, r := o.optimize(j.l, need{order, math.Inf(1)}), o.optimize(j.r, all(nil))
	if j.to.beaten(r.total+l.start, l.total+r.total+float64(l.node.Base().Rows*max(r.node.Base().Rows, 1)*rowPass)) {
		return
	}
	on, row, once := o.condCost(append(j.conds(), j.rest...))
	n := &plan.LoopJoin{B: j.base(l.node, r.node), Kind: j.kind, Left: l.node, Right: r.node, On: on}
	if j.kind != plan.Full {
		n.B.Ordering = l.node.Base().Ordering
	}
	nl, nr := l.node.Base().Rows, r.node.Base().Rows
	first := r.total + float64(nr*rowBuffer) + once
	j.to.offer(&cand{n, first + l.start, first + l.total + float64(nl*max(nr, 1)*(row+rowPass))})
}

func (j *joiner) conds() memo.Conds {
	var on memo.Conds
	for _, k := range j.keys {
		on = append(on, k.cond)
	}
	return on
}

func orderIn(o []plan.Order, cols memo.ColSet) bool {
	return !slices.ContainsFunc(o, func(x plan.Order) bool { return !cols.Has(x.Col) })
}

// apply runs the right side again for each row of the left one.
func (j *joiner) apply() {
	o := j.o
	order := j.to.n.order
	if !orderIn(order, j.l.Props().Out) {
		order = nil
	}
	l := o.optimize(j.l, need{order, childRows(j.to.n.rows, j.l.Props().Rows, j.to.e.Props().Rows)})
	want := math.Inf(1)
	if len(j.e.On) == 0 && (j.kind == plan.Semi || j.kind == plan.Anti) {
		want = 1
	}
	r := o.optimize(j.r, need{nil, want})
	on, row, once := o.condCost(j.e.On)
	n := &plan.Apply{B: j.base(l.node, r.node), Kind: j.kind, Left: l.node, Right: r.node, On: on}
	n.B.Ordering = l.node.Base().Ordering
	nl, nr := l.node.Base().Rows, r.node.Base().Rows
	j.to.offer(&cand{n, l.start + r.start + once, l.total + once + float64(nl*(r.cost(want)+float64(nr*row)+rowBuild))})
}

// orders returns orders that e can come in without a sort.
func (o *optimizer) orders(e memo.Rel, depth int) [][]plan.Order {
	g := memo.GroupOf(e)
	out, ok := o.given[g]
	if !ok {
		out = o.findOrders(e, depth)
		o.given[g] = out
	}
	return out
}

func (o *optimizer) findOrders(e memo.Rel, depth int) [][]plan.Order {
	const most = 6
	if depth > 12 {
		return nil
	}
	switch e := e.(type) {
	case *memo.Scan:
		sc := o.scanner(e, nil)
		var out [][]plan.Order
		for i := range e.Table.Indexes {
			if x := sc.ordering(&e.Table.Indexes[i], false); len(x) > 0 && len(out) < most {
				out = append(out, x)
			}
		}
		return out
	case *memo.Select:
		return o.orders(e.Input, depth+1)
	case *memo.Barrier:
		return o.orders(e.Input, depth+1)
	case *memo.Project:
		return renamed(e, o.orders(e.Input, depth+1))
	case *memo.Join:
		if e.Kind == plan.Full {
			return nil
		}
		out := o.orders(e.Left, depth+1)
		if e.Kind == plan.Inner {
			out = append(out[:len(out):len(out)], o.orders(e.Right, depth+1)...)
		}
		return out[:min(len(out), most)]
	case *memo.Limit:
		if len(e.Order) > 0 {
			return [][]plan.Order{e.Order}
		}
		return o.orders(e.Input, depth+1)
	}
	return nil
}
