package build

import (
	"slices"

	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/norm"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// cte is one name of a WITH.
type cte struct {
	name        string
	id          plan.BufferID
	q           *query // what the buffer holds
	cols        []scalar.Col
	used        int
	materialize bool
	writes      bool
	working     bool // the rows of the round before, inside of a recursion
	// nonlinear is the length of Builder.nonlinear where a recursion was defined.
	nonlinear int
}

// beginWith makes the names of a WITH known, and returns how many names there were before.
func (b *Builder) beginWith(w *tree.With, outer *scope) int {
	before := len(b.ctes)
	if w == nil {
		return before
	}
	for _, e := range b.definitionOrder(w) {
		if slices.ContainsFunc(b.ctes[before:], func(c *cte) bool { return c.name == e.Name }) {
			b.failf(e.Position(), sqlstate.DuplicateAlias, "WITH query name %q specified more than once", e.Name)
		}
		c := &cte{name: e.Name, materialize: e.Materialized != nil && *e.Materialized}
		switch s := e.Query.(type) {
		case *tree.Select:
			if w.Recursive {
				c.q = b.recursive(e, s, outer)
			} else {
				c.q = b.query(s, outer)
			}
		case *tree.Insert, *tree.Update, *tree.Delete:
			if outer != nil || b.depth > 1 {
				b.failf(e.Position(), sqlstate.FeatureNotSupported, "WITH clause containing a data-modifying statement must be at the top level")
			}
			c.q = b.substatement(s)
			c.writes = true
		default:
			b.failf(e.Position(), sqlstate.FeatureNotSupported, "%T is not supported in WITH", s)
		}
		if b.err != nil {
			return before
		}
		c.q = b.renamed(c.q, e)
		c.id = b.m.NewBuffer()
		b.ctes = append(b.ctes, c)
	}
	return before
}

// substatement builds a mutation in WITH or FROM, which other mutations may follow.
func (b *Builder) substatement(s tree.Statement) *query {
	defer func(outer bool) { b.inSubstatement = outer }(b.inSubstatement)
	b.inSubstatement = true
	return b.mutation(s, nil)
}

// renamed applies the column names of WITH x (a, b) AS.
func (b *Builder) renamed(q *query, e *tree.CTE) *query {
	cols := visible(q.cols)
	if len(e.Columns) > len(cols) {
		b.failf(e.Position(), sqlstate.InvalidColumnReference, "table %q has %d columns available but %d columns specified", e.Name, len(cols), len(e.Columns))
		return q
	}
	for i, n := range e.Columns {
		cols[i].name = n
	}
	for i := range cols {
		cols[i].table, cols[i].schema = "", ""
	}
	return &query{rel: q.rel, cols: cols, order: q.order}
}

// postponeUnreadWrites makes a locking query run before the mutations of its WITH that nothing reads,
// as in PostgreSQL. It would otherwise skip the rows that they change.
func (b *Builder) postponeUnreadWrites(before int, q *query) {
	isUnread := func(c *cte) bool { return c.writes && c.used == 0 }
	own := slices.Clone(b.ctes[before:])
	if b.err != nil || !slices.ContainsFunc(own, isUnread) {
		return
	}
	rows := &query{rel: q.rel, cols: slices.Clone(q.cols), order: q.order}
	for _, o := range q.order {
		rows.cols = append(rows.cols, column{id: o.Col})
	}
	result := &cte{name: "locked rows", id: b.m.NewBuffer(), q: rows, materialize: true}
	unread := slices.DeleteFunc(slices.Clone(own), func(c *cte) bool { return !isUnread(c) })
	b.ctes = slices.Concat(b.ctes[:before], slices.DeleteFunc(own, isUnread), []*cte{result}, unread)
	scan := b.scanCTE(result)
	q.rel, q.order = scan.rel, scan.order
	for i := range q.cols {
		q.cols[i].id = scan.cols[i].id
	}
}

// endWith puts the buffers of a WITH around the query that reads them. A query that nothing reads
// runs only if it writes. In the default dialect, a volatile one runs too.
func (b *Builder) endWith(before int, q *query) {
	mine := b.ctes[before:]
	b.ctes = b.ctes[:before]
	if b.err != nil {
		return
	}
	for i, c := range slices.Backward(mine) {
		props := c.q.rel.Props()
		runsUnread := c.writes || props.Mutates || props.Volatile && b.cockroach()
		if runsUnread || norm.Reads(q.rel, c.id) {
			q.rel = b.buffers(mine[i:i+1], q.rel)
		}
	}
}

func (b *Builder) buffers(list []*cte, in memo.Rel) memo.Rel {
	for i := len(list) - 1; i >= 0; i-- {
		c := list[i]
		in = b.f.Add(&memo.With{ID: c.id, Name: c.name, Value: c.q.rel, ValueCols: c.columns(), ValueOrder: c.q.order, Input: in, Materialize: c.materialize})
	}
	return in
}

// columns are those of the buffer; a column that the query gives twice is there once.
func (c *cte) columns() []scalar.Col {
	if c.cols == nil {
		for _, x := range c.q.cols {
			if !slices.Contains(c.cols, x.id) {
				c.cols = append(c.cols, x.id)
			}
		}
	}
	return c.cols
}

func (b *Builder) findCTE(name string) *cte {
	for i := len(b.ctes) - 1; i >= 0; i-- {
		if b.ctes[i].name == name {
			return b.ctes[i]
		}
	}
	return nil
}

// scanCTE reads a buffer, each time under new columns.
func (b *Builder) scanCTE(c *cte) *query {
	c.used++
	if c.working {
		b.checkRecursiveReference(c)
	}
	from := c.columns()
	s := &memo.WithScan{ID: c.id, Name: c.name, Cols: b.copies(from)}
	if c.q.rel != nil {
		s.Rows = c.q.rel.Props().Rows
	}
	for i, col := range from {
		s.At = append(s.At, i)
		if c.q.rel != nil && !c.working && c.q.rel.Props().NotNull.Has(col) {
			s.NotNull.Add(s.Cols[i])
		}
	}
	q := &query{}
	for _, x := range c.q.cols {
		q.cols = append(q.cols, column{id: s.Cols[slices.Index(from, x.id)], name: x.name, table: c.name, null: x.null && !c.working, origin: x.origin})
	}
	q.rel = b.f.Add(s)
	if !c.working {
		for _, o := range c.q.order { // the buffer keeps the order in which it was written
			if i := slices.Index(from, o.Col); i >= 0 {
				o.Col = s.Cols[i]
				q.order = append(q.order, o)
				continue
			}
			break
		}
	}
	return q
}

// recursive builds a name of WITH RECURSIVE, which may refer to itself on the right side of a UNION.
func (b *Builder) recursive(e *tree.CTE, s *tree.Select, outer *scope) *query {
	u, ok := s.Body.(*tree.SetOp)
	if !ok || u.Kind != "UNION" {
		q := b.query(s, outer)
		b.explainSelfReference(e, "recursive query %q does not have the form non-recursive-term UNION [ALL] recursive-term")
		return q
	}
	if s.With != nil {
		before := b.beginWith(s.With, outer)
		b.explainSelfReference(e, "recursive reference to query %q must not appear within a subquery")
		body := *s
		body.With = nil
		q := b.recursive(e, &body, outer)
		b.endWith(before, q)
		return q
	}
	first := b.query(u.Left, outer)
	b.explainSelfReference(e, "recursive reference to query %q must not appear within its non-recursive term")
	if b.err != nil {
		return first
	}
	named := b.renamed(first, e)
	work := &cte{name: e.Name, id: b.m.NewBuffer(), q: named, working: true, nonlinear: len(b.nonlinear)}
	// The buffer has one column for each of the result, in its order.
	first, work.cols = b.inOrder(named)
	work.q = first
	b.ctes = append(b.ctes, work)
	step := b.query(u.Right, outer)
	b.ctes = b.ctes[:len(b.ctes)-1]
	if b.err != nil {
		return first
	}
	if len(s.Locking) > 0 {
		b.failf(s.Position(), sqlstate.FeatureNotSupported, "FOR UPDATE/SHARE in a recursive query is not implemented")
		return first
	}
	if work.used == 0 {
		q := b.combine(u, first, step)
		b.orderResult(q, s.OrderBy)
		b.limit(q, s, outer)
		return q
	}
	if len(s.OrderBy) > 0 {
		b.failf(s.OrderBy[0].Position(), sqlstate.FeatureNotSupported, "ORDER BY in a recursive query is not implemented")
		return first
	}
	q := b.recursion(e, u, work, first, step)
	b.limit(q, s, outer)
	return q
}

// inOrder gives each visible column of a query a column of its own, and returns them.
func (b *Builder) inOrder(q *query) (*query, []scalar.Col) {
	out := &query{}
	var cols []scalar.Col
	var items []memo.Item
	for _, c := range q.cols {
		id := c.id
		if slices.Contains(cols, id) {
			id = b.copies([]scalar.Col{c.id})[0]
			items = append(items, memo.Item{Col: id, X: b.m.Var(c.id)})
		}
		c.id = id
		cols, out.cols = append(cols, id), append(out.cols, c)
	}
	out.rel = b.f.Project(q.rel, memo.SetOf(cols...).Minus(itemCols(items)), items)
	return out, cols
}

func (b *Builder) recursion(e *tree.CTE, u *tree.SetOp, work *cte, first, step *query) *query {
	next := visible(step.cols)
	if len(next) != len(first.cols) {
		b.failf(u.Right.Position(), sqlstate.SyntaxError, "each UNION query must have the same number of columns")
		return first
	}
	r := &memo.Recursive{ID: work.id, Name: e.Name, Initial: first.rel, InitialCols: work.cols, Dedup: !u.All}
	var items []memo.Item
	for i, c := range next {
		t := b.typeOf(work.cols[i])
		v := b.m.Var(c.id)
		if !b.cockroach() && !c.unknown && v.Typ.Family != t.Family {
			b.implicit(v, t, 0) // an explicit cast would silently round or truncate
		}
		r.StepCols, items = b.as(v, t, items, r.StepCols)
	}
	if b.err != nil {
		b.err = sqlstate.New(sqlstate.DatatypeMismatch, "recursive query %q has another type in its recursive term than in its non-recursive term", e.Name).
			WithHint("Cast the output of the non-recursive term to the correct type.").At(e.Position())
		return first
	}
	r.Step = b.f.Project(step.rel, memo.SetOf(r.StepCols...).Minus(itemCols(items)), items)
	r.Cols = b.copies(work.cols)
	q := &query{rel: b.f.Add(r)}
	for i, c := range first.cols {
		c.id, c.null = r.Cols[i], false
		q.cols = append(q.cols, c)
	}
	return q
}
