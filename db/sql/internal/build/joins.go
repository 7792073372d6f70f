package build

import (
	"slices"
	"strings"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

func (f *fromer) join(e *tree.JoinExpr, left *scope) *query {
	b := f.b
	steps := 0
	if b.locks != nil {
		steps = len(b.locks.Recheck)
	}
	l := f.joinInput(e.Left, left, e.Kind == "RIGHT" || e.Kind == "FULL")
	r := f.joinInput(e.Right, &scope{parent: left, cols: l.cols}, e.Kind == "LEFT" || e.Kind == "FULL")
	if b.err != nil {
		return b.nothing()
	}
	if r.rel.Props().Outer.Intersects(l.rel.Props().Out) && (e.Kind == "RIGHT" || e.Kind == "FULL") {
		b.failf(e.Position(), sqlstate.InvalidColumnReference, "invalid reference to FROM-clause entry: the combining JOIN type must be INNER or LEFT for a LATERAL reference")
		return b.nothing()
	}
	q := &query{cols: slices.Concat(l.cols, r.cols)}
	using := e.Using
	if e.Natural {
		for _, c := range l.cols {
			if !c.hidden && !c.under && slices.ContainsFunc(r.cols, func(x column) bool { return x.name == c.name && !x.hidden && !x.under }) {
				using = append(using, c.name)
			}
		}
	}
	var on []scalar.Expr
	var pairs [][2]column
	for i, name := range using {
		if !e.Natural && slices.Contains(using[:i], name) {
			b.failf(e.Position(), sqlstate.DuplicateColumn, "column name %q appears more than once in USING clause", name)
		}
		lc, n := (&scope{cols: l.cols}).named([]string{name})
		rc, m := (&scope{cols: r.cols}).named([]string{name})
		switch {
		case n == 0:
			b.failf(e.Position(), sqlstate.UndefinedColumn, "column %q specified in USING clause does not exist in left table", name)
		case m == 0:
			b.failf(e.Position(), sqlstate.UndefinedColumn, "column %q specified in USING clause does not exist in right table", name)
		case n > 1 || m > 1:
			side := "left"
			if m > 1 {
				side = "right"
			}
			b.failf(e.Position(), sqlstate.AmbiguousColumn, "common column name %q appears more than once in %s table", name, side)
		default:
			on = append(on, b.operator(e.Position(), "=", b.markRecord(b.value(lc)), b.value(rc)))
			noteRead(e, lc, rc)
			pairs = append(pairs, [2]column{lc, rc})
		}
	}
	if e.On != nil {
		on = append(on, b.boolean(&place{s: &scope{parent: f.outer, cols: q.cols}, clause: "JOIN conditions"}, e.On, "JOIN/ON"))
	}
	if b.err != nil {
		return b.nothing()
	}
	kind := map[string]plan.JoinKind{"LEFT": plan.Left, "RIGHT": plan.Left, "FULL": plan.Full}[e.Kind]
	lr, rr := l.rel, r.rel
	if e.Kind == "RIGHT" {
		lr, rr = rr, lr
	}
	join := &memo.Join{Kind: kind, Left: lr, Right: rr, On: b.f.Conds(on...), Hint: e.Hint}
	b.recheckJoin(join, steps)
	q.rel = b.f.Add(join)
	return f.usingAlias(e, b.merge(e, q, pairs), len(pairs))
}

// joinInput builds one input of a join. padded says that the join adds rows of NULLs for it.
func (f *fromer) joinInput(e tree.TableExpr, left *scope, padded bool) *query {
	defer f.b.within("an outer join", padded)()
	q := f.item(e, left)
	if !padded || f.b.err != nil {
		return q
	}
	var witness scalar.Col
	if i := slices.IndexFunc(q.cols, func(c column) bool { return q.rel.Props().NotNull.Has(c.id) }); i >= 0 {
		witness = q.cols[i].id
	}
	for i := range q.cols {
		if c := &q.cols[i]; !c.padded {
			c.padded, c.witness = true, witness
		}
	}
	return q
}

// usingAlias makes the first n columns of a join, which USING merged, visible under its alias.
func (f *fromer) usingAlias(e *tree.JoinExpr, q *query, n int) *query {
	if e.UsingAlias == "" {
		return q
	}
	for _, l := range f.locking {
		if slices.ContainsFunc(l.Of, func(n *tree.TableName) bool { return n.Table == e.UsingAlias }) {
			f.b.failf(e.Position(), sqlstate.FeatureNotSupported, "FOR %s cannot be applied to a join", l.Strength)
		}
	}
	for _, c := range f.alias(&query{rel: q.rel, cols: q.cols[:n]}, tree.Alias{Name: e.UsingAlias}, "", false, e.Position()).cols {
		c.under = true
		q.cols = append(q.cols, c)
	}
	return q
}

// merge puts one column in the place of each pair of USING: of a full join, whichever is not NULL.
func (b *Builder) merge(e *tree.JoinExpr, q *query, pairs [][2]column) *query {
	if len(pairs) == 0 {
		return q
	}
	var merged []column
	var items []memo.Item
	for _, p := range pairs {
		for i := range q.cols {
			if q.cols[i].id == p[0].id || q.cols[i].id == p[1].id {
				q.cols[i].under = true
			}
		}
		l, r := b.value(p[0]), b.value(p[1])
		t := b.common("JOIN/USING", e.Position(), l, r)
		x := l
		switch e.Kind {
		case "RIGHT":
			x = r
		case "FULL":
			x = &scalar.Coalesce{Args: []scalar.Expr{b.implicit(l, t, 0), b.implicit(r, t, 0)}, Typ: t}
		}
		x = b.f.Expr(b.implicit(x, t, 0))
		id := memo.AsVar(x)
		if id == 0 {
			id = b.m.NewCol(p[0].name, t)
			items = append(items, memo.Item{Col: id, X: x})
		}
		merged = append(merged, column{id: id, name: p[0].name, origin: originOf(x, p[:])})
	}
	if len(items) > 0 {
		recompute(b.locks, items)
		q.rel = b.f.Project(q.rel, q.rel.Props().Out, items)
	}
	q.cols = append(merged, q.cols...)
	return q
}

// subquery builds a query as a value.
func (b *Builder) subquery(p *place, e *tree.Subquery) scalar.Expr {
	if b.noSubquery(p, e.Position()) {
		return memo.Null(types.UnknownType)
	}
	q := b.queryWithin("a subquery", true, e.Query, p.s)
	if b.err != nil {
		return memo.Null(types.UnknownType)
	}
	if e.Kind == tree.ExistsSubquery {
		return b.newSubquery(scalar.ExistsQuery, b.f.Project(q.rel, memo.ColSet{}, nil), types.BoolType)
	}
	cols := visible(q.cols)
	if len(cols) != 1 {
		if e.Kind == tree.ScalarSubquery && len(cols) > 1 && p.row { // a row, as in (a, b) = (SELECT 1, 2)
			t := b.tupleOf(cols)
			id := b.m.NewCol("row", t.Type())
			return b.newSubquery(scalar.ScalarQuery, b.f.Add(&memo.OneRow{Input: b.f.Project(q.rel, memo.ColSet{}, []memo.Item{{Col: id, X: t}})}), t.Type())
		}
		b.failf(e.Position(), sqlstate.SyntaxError, "subquery must return only one column")
		return memo.Null(types.UnknownType)
	}
	t := b.typeOf(cols[0].id)
	if cols[0].unknown && e.Kind == tree.ScalarSubquery {
		t = types.UnknownType // (SELECT '1') = 1
	}
	if e.Kind == tree.ArraySubquery {
		return b.arrayQuery(q, cols[0].id, t)
	}
	return b.markRecord(b.newSubquery(scalar.ScalarQuery, b.f.Add(&memo.OneRow{Input: b.f.Project(q.rel, memo.SetOf(cols[0].id), nil)}), t))
}

// noSubquery fails where no subquery may stand.
func (b *Builder) noSubquery(p *place, pos int) bool {
	if p.stored {
		b.failf(pos, sqlstate.FeatureNotSupported, "cannot use subquery in %s", strings.TrimSuffix(p.clause, "s"))
	}
	return p.stored
}

func (b *Builder) newSubquery(kind scalar.SubqueryKind, r memo.Rel, t *types.Type) *scalar.Subquery {
	return &scalar.Subquery{Kind: kind, Input: r, Outer: r.Props().Outer.List(), Typ: t}
}

// arrayQuery aggregates the query's column, which leaves nothing special to the optimizer.
func (b *Builder) arrayQuery(q *query, col scalar.Col, t *types.Type) scalar.Expr {
	c := b.newCore(&scope{cols: q.cols}, q.rel.Props().Out, q.order)
	name := &tree.Func{Name: []string{"array_agg"}, Args: []tree.Expr{&tree.ColumnRef{Parts: []string{"\x00item"}}}}
	c.s.cols = append(slices.Clone(q.cols), column{id: col, name: "\x00item"})
	agg := b.newAggregate(&place{s: c.s, core: c}, c, name, "array_agg")
	if b.err != nil {
		return memo.Null(types.ArrayOf(t))
	}
	x := b.newSubquery(scalar.ScalarQuery, c.group(q.rel), agg.Type())
	return &scalar.Coalesce{Args: []scalar.Expr{x, &scalar.Const{Value: &types.Array{Elem: t}, Typ: agg.Type()}}, Typ: agg.Type()}
}

// anyQuery builds x op ANY (SELECT ...), which IN is as well, and x op ALL (SELECT ...).
func (b *Builder) anyQuery(p *place, x tree.Expr, s *tree.Select, op scalar.CompareOp, all bool, pos int) scalar.Expr {
	l := b.operand(p, x)
	if b.noSubquery(p, pos) {
		return memo.Null(types.BoolType)
	}
	q := b.queryWithin("a subquery", true, s, p.s)
	if b.err != nil {
		return memo.Null(types.BoolType)
	}
	cols := visible(q.cols)
	width := 1
	if t := l.Type(); t.Family == types.TupleFamily {
		width = len(t.Fields)
		if len(cols) == 1 && b.typeOf(cols[0].id).Family == types.TupleFamily {
			width = 1 // the query's column is a row itself
		}
	}
	if width != len(cols) {
		what := "few"
		if len(cols) > width {
			what = "many"
		}
		b.failf(pos, sqlstate.SyntaxError, "subquery has too %s columns", what)
		return memo.Null(types.BoolType)
	}
	var r scalar.Expr = b.m.Var(cols[0].id)
	if l.Type().Family == types.TupleFamily && (len(cols) > 1 || r.Type().Family != types.TupleFamily) {
		r = b.tupleOf(cols)
	} else {
		b.markRecord(r)
	}
	if len(cols) == 1 && cols[0].unknown && l.Type().Family != types.UnknownFamily {
		r = b.explicit(r, literalType(l.Type()), pos)
	}
	cmp, ok := b.plainOperator(pos, op.String(), l, r).(*scalar.Compare)
	if !ok {
		if b.userOperator(op.String(), []scalar.Expr{l, r}, false) != nil {
			b.failf(pos, sqlstate.FeatureNotSupported, "a user-defined operator with IN, ANY or ALL of a subquery is not supported")
		}
		return memo.Null(types.BoolType)
	}
	id := memo.AsVar(cmp.Right)
	rel := q.rel
	if id == 0 {
		id = b.m.NewCol("", cmp.Right.Type())
		rel = b.f.Project(rel, memo.ColSet{}, []memo.Item{{Col: id, X: b.f.Expr(cmp.Right)}})
	} else {
		rel = b.f.Project(rel, memo.SetOf(id), nil)
	}
	if call, ok := b.inDialectOrder(cmp).(*scalar.Call); ok { // a join knows only the order of indexes
		if cmp.Right.Type().Family == types.ArrayFamily {
			b.failf(pos, sqlstate.FeatureNotSupported, "%s with ANY or ALL of a subquery is not supported for arrays and composite values", op)
		}
		return &scalar.Quantified{Op: op, All: all, Overload: call.Overload, X: cmp.Left, Array: b.arrayQuery(&query{rel: rel}, id, cmp.Right.Type())}
	}
	out := b.newSubquery(scalar.AnyQuery, rel, types.BoolType)
	if all {
		out.Kind = scalar.AllQuery
	}
	out.Left, out.Op = cmp.Left, op
	return out
}
