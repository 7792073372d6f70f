package build

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// query builds a SELECT with everything around it. outer is the scope of the query that it stands in.
func (b *Builder) query(s *tree.Select, outer *scope) *query {
	if b.err != nil || !b.enter(s.Position()) {
		return b.nothing()
	}
	defer b.leave()
	for { // in (SELECT ...) ORDER BY x, x may be a column of FROM as well
		in, ok := s.Body.(*tree.Select)
		if !ok || in.With != nil || len(in.OrderBy) > 0 || in.Limit != nil || in.Offset != nil || len(in.Locking) > 0 {
			break
		}
		c := *s
		c.Body, s = in.Body, &c
	}
	scope := b.beginWith(s.With, outer)
	var q *query
	if c, ok := s.Body.(*tree.SelectCore); ok {
		q = b.selectCore(c, s, outer)
	} else if in, ok := s.Body.(*tree.Select); ok {
		q = b.query(locked(in, s.Locking), outer)
		b.orderResult(q, s.OrderBy)
	} else {
		q = b.body(s.Body, outer)
		if len(s.Locking) > 0 {
			b.failf(s.Position(), sqlstate.FeatureNotSupported, "FOR %s is not allowed with UNION/INTERSECT/EXCEPT or VALUES", s.Locking[0].Strength)
		}
		b.orderResult(q, s.OrderBy)
	}
	b.limit(q, s, outer)
	if b.cfg.RowLocks && len(s.Locking) > 0 {
		b.postponeUnreadWrites(scope, q)
	}
	b.endWith(scope, q)
	return q
}

// nothing stands for a query that is wrong.
func (b *Builder) nothing() *query {
	id := b.m.NewCol("", types.UnknownType)
	return &query{rel: b.m.Add(&memo.Values{Cols: []scalar.Col{id}}), cols: []column{{id: id}}}
}

func (b *Builder) body(s tree.Body, outer *scope) *query {
	switch s := s.(type) {
	case *tree.Select:
		return b.query(s, outer)
	case *tree.SelectCore:
		return b.selectCore(s, &tree.Select{Pos: s.Pos}, outer)
	case *tree.Values:
		return b.values(s, outer)
	case *tree.SetOp:
		return b.setOp(s, outer)
	}
	b.failf(0, sqlstate.FeatureNotSupported, "%T is not supported as a query", s)
	return b.nothing()
}

// orderResult orders by columns of the result, which is all that VALUES and set operations have.
func (b *Builder) orderResult(q *query, by []*tree.Order) {
	if len(by) == 0 {
		return
	}
	q.order = nil
	s := &scope{cols: q.cols}
	var items []memo.Item
	for _, o := range by {
		if o.Index != nil {
			b.failf(o.Position(), sqlstate.FeatureNotSupported, "only a SELECT with FROM can be ordered by an index")
			return
		}
		b.noConstant(o.X, "ORDER BY")
		var col scalar.Col
		if n, ok := o.X.(*tree.NumLit); ok {
			i, ok := ordinal(n)
			if !ok || i < 1 || i > len(q.cols) {
				b.failf(o.X.Position(), sqlstate.InvalidColumnReference, "ORDER BY position %s is not in select list", n.Text)
				return
			}
			col = q.cols[i-1].id
		} else {
			x := b.f.Expr(b.known(b.expr(&place{s: s, clause: "ORDER BY"}, o.X)))
			if col = memo.AsVar(x); col == 0 {
				col = b.m.NewCol("", x.Type())
				items = append(items, memo.Item{Col: col, X: x})
			}
		}
		q.order = append(q.order, b.orderBy(o, col))
	}
	if len(items) > 0 && b.err == nil {
		q.rel = b.f.Project(q.rel, q.rel.Props().Out, items)
	}
}

// values builds VALUES.
func (b *Builder) values(v *tree.Values, outer *scope) *query {
	v = b.expandRows(v, outer)
	p := &place{s: &scope{parent: outer}, clause: "VALUES"}
	rows := make([][]scalar.Expr, len(v.Rows))
	for i, r := range v.Rows {
		if len(r) != len(v.Rows[0]) {
			b.failf(r[0].Position(), sqlstate.SyntaxError, "VALUES lists must all be the same length")
			return b.nothing()
		}
		rows[i] = make([]scalar.Expr, len(r))
		for j, x := range r {
			rows[i][j] = b.expr(p, x)
		}
	}
	q := &query{}
	n := &memo.Values{Rows: rows}
	for j := range v.Rows[0] {
		col := make([]scalar.Expr, len(rows))
		unknown := true
		for i := range rows {
			col[i] = rows[i][j]
			unknown = unknown && col[i].Type().Family == types.UnknownFamily
		}
		t := b.common("VALUES", v.Rows[0][j].Position(), col...)
		name := "column" + itoa(j+1)
		id := b.m.NewCol(name, t)
		n.Cols, q.cols = append(n.Cols, id), append(q.cols, column{id: id, name: name, unknown: unknown, null: !slices.ContainsFunc(col, func(x scalar.Expr) bool { return !bareNull(x) })})
		for i := range rows {
			rows[i][j] = b.f.Expr(b.valuesItem(rows[i][j], t, v.Rows[i][j].Position()))
		}
	}
	q.rel = b.f.Add(n)
	return q
}

// valuesItem gives an item of VALUES the type of its column. A literal that does not read as this type is text among other types, which
// CockroachDB refuses as a mismatch.
func (b *Builder) valuesItem(x scalar.Expr, t *types.Type, pos int) scalar.Expr {
	if b.err != nil || x.Type().Family != types.UnknownFamily {
		return b.implicit(x, t, pos)
	}
	out := b.implicit(x, t, pos)
	if b.err != nil && sqlstate.CodeOf(b.err) == sqlstate.InvalidTextRepresentation {
		b.err = sqlstate.New(sqlstate.DatatypeMismatch, "VALUES types %s and %s cannot be matched", types.StringType, t).At(pos).WithDetail("%s", sqlstate.As(b.err).Message)
	}
	return out
}

// setOp builds UNION, INTERSECT and EXCEPT. A long chain of them nests to the left.
func (b *Builder) setOp(s *tree.SetOp, outer *scope) *query {
	left := b.queryWithin(s.Kind, s.Kind != "UNION" && s.All, s.Left, outer)
	return b.combine(s, left, b.queryWithin(s.Kind, s.Kind == "EXCEPT" || s.Kind == "INTERSECT" && s.All, s.Right, outer))
}

func (b *Builder) combine(s *tree.SetOp, l, r *query) *query {
	lc, rc := visible(l.cols), visible(r.cols)
	if b.err != nil {
		return b.nothing()
	}
	if len(lc) != len(rc) {
		b.failf(s.Right.Position(), sqlstate.SyntaxError, "each %s query must have the same number of columns", s.Kind)
		return b.nothing()
	}
	n := &memo.SetOp{All: s.All, Kind: map[string]plan.SetKind{"UNION": plan.Union, "INTERSECT": plan.Intersect, "EXCEPT": plan.Except}[s.Kind]}
	q := &query{}
	var li, ri []memo.Item
	for i := range lc {
		lv, rv := b.m.Var(lc[i].id), b.m.Var(rc[i].id)
		var t *types.Type
		switch { // NULL and '1' are what the other side is
		case lc[i].unknown && lc[i].null:
			t = rv.Typ
		case rc[i].unknown && rc[i].null:
			t = lv.Typ
		case lc[i].unknown:
			t = literalType(rv.Typ)
		case rc[i].unknown:
			t = literalType(lv.Typ)
		default:
			t = b.common(s.Kind, s.Right.Position(), lv, rv)
		}
		n.LeftCols, li = b.as(lv, t, li, n.LeftCols)
		n.RightCols, ri = b.as(rv, t, ri, n.RightCols)
		id := b.m.NewCol(lc[i].name, t)
		n.Cols, q.cols = append(n.Cols, id), append(q.cols, column{id: id, name: lc[i].name, unknown: lc[i].unknown && rc[i].unknown, null: lc[i].null && rc[i].null})
	}
	if n.Kind != plan.Union || !s.All {
		b.checkComparable("equality", n.Cols...)
	}
	if b.err != nil {
		return b.nothing()
	}
	n.Left = b.f.Project(l.rel, memo.SetOf(n.LeftCols...).Minus(itemCols(li)), li)
	n.Right = b.f.Project(r.rel, memo.SetOf(n.RightCols...).Minus(itemCols(ri)), ri)
	q.rel = b.f.Add(n)
	if n.Kind == plan.Union && !s.All {
		q.rel = b.f.Add(&memo.GroupBy{Input: q.rel, Keys: memo.SetOf(n.Cols...)})
	}
	return q
}

// as converts a column to a type, by an item if it has another one; each place in the list gets a column of its own.
func (b *Builder) as(v *scalar.Var, t *types.Type, items []memo.Item, cols []scalar.Col) ([]scalar.Col, []memo.Item) {
	x := b.explicit(v, t, 0)
	if x == scalar.Expr(v) && !slices.Contains(cols, v.Col) {
		return append(cols, v.Col), items
	}
	id := b.m.NewCol(b.m.Col(v.Col).Name, t)
	return append(cols, id), append(items, memo.Item{Col: id, X: b.f.Expr(x)})
}

func itemCols(items []memo.Item) memo.ColSet {
	var s memo.ColSet
	for _, it := range items {
		s.Add(it.Col)
	}
	return s
}

func visible(cols []column) []column {
	return slices.DeleteFunc(slices.Clone(cols), func(c column) bool { return c.hidden })
}

// result is an item of the SELECT list.
type result struct {
	name    string
	x       scalar.Expr
	null    bool // the literal NULL
	unknown bool // a literal whose type nothing has decided: text, unless a set operation has another one
}

// selectCore builds SELECT ... FROM ... with the ORDER BY behind it, which sees the columns of FROM too.
func (b *Builder) selectCore(e *tree.SelectCore, s *tree.Select, outer *scope) *query {
	locks, inherited := b.locksOf(s)
	defer b.collectLocks(locks)()
	from := b.from(e.From, outer, s.Locking)
	sc := &scope{parent: outer, cols: from.cols}
	rel := from.rel
	if e.Where != nil {
		rel = b.f.Select(rel, recheck(locks, b.f.Conds(b.boolean(&place{s: sc, clause: "WHERE"}, e.Where, "WHERE"))))
	}
	if b.err != nil {
		return b.nothing()
	}
	c := b.newCore(sc, from.rel.Props().Out, from.order)
	b.nameWindows(c, e.Windows)
	c.groupBy(e.GroupBy, e.Items)
	c.open = true
	var having scalar.Expr
	if e.Having != nil {
		c.grouping = true
		having = b.boolean(&place{s: sc, clause: "HAVING", core: c}, e.Having, "HAVING")
	}
	list := b.results(c, e.Items)
	c.bindKeys(list)
	order := b.orderKeys(c, s.OrderBy, list, e.Items)
	var on []scalar.Expr
	for _, x := range e.DistinctOn {
		on = append(on, b.outputExpr(c, x, list, e.Items, "DISTINCT ON"))
	}
	b.checkUnusedWindows(c, sc)
	if b.err != nil {
		return b.nothing()
	}
	c.lockable(e, s)
	c.checkRecursiveAggregates(e)
	orderItems, onItems := resultIndexes(list, order, on)
	// From here on the expressions are over the groups.
	having = c.grouped(having)
	c.regroup(list, order, on)
	out := &projection{b: b, local: c.local}
	if inherited {
		out.pass = out.pass.Union(rel.Props().Out)
	} else {
		rel = c.lockSelected(rel, order, orderItems)
	}
	q := &query{}
	for _, r := range list {
		id := out.col(r.x, r.name)
		q.cols = append(q.cols, column{id: id, name: r.name, unknown: r.unknown, null: r.null, origin: originOf(r.x, from.cols)})
	}
	shown := len(out.cols)
	for i, k := range order {
		q.order = append(q.order, b.orderOn(out.key(k.x, orderItems[i]), k))
		b.checkComparable("ordering", q.order[len(q.order)-1].Col)
	}
	var keys memo.ColSet
	for i, x := range on {
		keys.Add(out.key(x, onItems[i]))
	}
	if len(s.OrderBy) == 0 && !c.grouping {
		q.order = from.order
		for _, o := range from.order {
			out.pass.Add(o.Col)
		}
	}
	c.regroupWindows()
	rel = c.group(rel)
	rel = c.overWindows(b.f.Select(rel, b.f.Conds(having)))
	if b.err != nil {
		return b.nothing()
	}
	if inherited {
		recompute(locks, out.items)
	}
	q.rel = b.project(q, rel, out, e, s)
	b.distinct(q, e, s, keys, out.cols[:shown])
	return q
}

// regroup rewrites the results and the keys of ORDER BY and DISTINCT ON to read the keys of GROUP BY.
func (c *core) regroup(list []result, order []sortKey, on []scalar.Expr) {
	if c.groups != nil {
		c.bindConstantKeys(list, order, on)
	}
	for i := range list {
		list[i].x = c.b.f.Expr(c.grouped(list[i].x))
	}
	for i := range order {
		order[i].x = c.b.f.Expr(c.grouped(order[i].x))
	}
	for i := range on {
		on[i] = c.b.f.Expr(c.grouped(on[i]))
	}
}

// distinct leaves out repeated rows.
func (b *Builder) distinct(q *query, e *tree.SelectCore, s *tree.Select, keys memo.ColSet, shown []scalar.Col) {
	switch {
	case len(e.DistinctOn) > 0:
		b.checkComparable("equality", keys.List()...)
		// Keys come first in the order, so that the first row of each is the one that the rest of the order names.
		seen := 0
		for _, o := range q.order {
			if !keys.Has(o.Col) {
				break
			}
			seen++
		}
		if len(q.order) > 0 && seen < min(len(q.order), keys.Len()) {
			b.failf(e.DistinctOn[0].Position(), sqlstate.InvalidColumnReference, "SELECT DISTINCT ON expressions must match initial ORDER BY expressions")
			return
		}
		q.rel = b.f.Add(&memo.DistinctOn{Input: q.rel, Keys: keys, Order: q.order})
	case e.Distinct:
		b.checkComparable("equality", shown...)
		list := memo.SetOf(shown...)
		if len(s.OrderBy) == 0 {
			q.order = nil // what a subquery was ordered by
		}
		for _, o := range q.order {
			if !list.Has(o.Col) {
				b.failf(e.Position(), sqlstate.InvalidColumnReference, "for SELECT DISTINCT, ORDER BY expressions must appear in select list")
				return
			}
		}
		q.rel = b.f.Add(&memo.GroupBy{Input: q.rel, Keys: list})
	}
}

// projection collects the columns of a SELECT list; equal expressions share one.
type projection struct {
	b     *Builder
	local func(scalar.Col) bool // columns that can be passed on
	pass  memo.ColSet
	items []memo.Item
	text  []string
	cols  []scalar.Col
}

func (p *projection) col(x scalar.Expr, name string) scalar.Col {
	if v := memo.AsVar(x); p.local(v) && p.b.m.Col(v).Type == x.Type() {
		p.pass.Add(v)
		p.cols = append(p.cols, v)
		return v
	}
	c := memo.NewCond(x)
	text := memo.Text(x)
	for i, t := range p.text {
		if t == text && !c.Vol {
			p.cols = append(p.cols, p.items[i].Col)
			return p.items[i].Col
		}
	}
	id := p.b.m.NewCol(name, x.Type())
	p.items, p.text, p.cols = append(p.items, memo.Item{Col: id, X: x}), append(p.text, text), append(p.cols, id)
	return id
}

// key returns the column for an expression of ORDER BY or DISTINCT ON. item is its index in the
// SELECT list, or -1. Unlike col, key shares volatile expressions: rows are sorted by the values
// that they show.
func (p *projection) key(x scalar.Expr, item int) scalar.Col {
	if item >= 0 {
		return p.cols[item]
	}
	if i := slices.Index(p.text, memo.Text(x)); i >= 0 {
		return p.items[i].Col
	}
	return p.col(x, "")
}

// resultIndexes returns, for each key of ORDER BY and DISTINCT ON, the index of the result that it
// refers to by position or name, or -1.
func resultIndexes(list []result, order []sortKey, on []scalar.Expr) (orderItems, onItems []int) {
	index := func(x scalar.Expr) int { return slices.IndexFunc(list, func(r result) bool { return r.x == x }) }
	for _, k := range order {
		orderItems = append(orderItems, index(k.x))
	}
	for _, x := range on {
		onItems = append(onItems, index(x))
	}
	return orderItems, onItems
}

// results types the SELECT list.
func (b *Builder) results(c *core, items []tree.SelectItem) []result {
	var out []result
	p := &place{s: c.s, clause: "SELECT", core: c}
	for _, it := range items {
		star, ok := it.X.(*tree.Star)
		switch {
		case ok && star.X == nil:
			for _, col := range b.star(c.s, star) {
				if _, ok := b.names[col.id]; !ok {
					b.names[col.id] = star.Position()
				}
				out = append(out, result{name: col.name, x: b.m.Var(col.id), null: col.null, unknown: col.unknown})
			}
		case ok:
			x := b.composite(p, star)
			if b.err != nil {
				return nil
			}
			t := x.Type()
			for i := range t.Fields {
				name := "f" + itoa(i+1)
				if i < len(t.Labels) {
					name = t.Labels[i]
				}
				out = append(out, result{name: name, x: b.fieldAt(x, i, star.Position())})
			}
		default:
			name := it.As
			if name == "" {
				name = figureName(it.X)
			}
			if a, ok := it.X.(*tree.ArrayLit); ok && len(a.Items) == 0 {
				b.failf(a.Position(), sqlstate.IndeterminateDatatype, "cannot determine type of empty array")
			}
			x := b.expr(p, it.X)
			out = append(out, result{name: name, x: b.known(x), null: bareNull(x), unknown: x.Type().Family == types.UnknownFamily})
		}
	}
	return out
}
