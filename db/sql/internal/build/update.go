package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

func (b *Builder) update(s *tree.Update, outer *scope) *query {
	m := b.target(&s.Table, plan.UpdateOp, catalog.Update|catalog.Select)
	if m == nil {
		return b.nothing()
	}
	if s.Backfill {
		m = b.newMutator(m.t, m.alias, plan.UpdateOp, nil)
	}
	shown, passed := m.find(&s.Table, s.From, s.Where, s.OrderBy, s.Limit, outer)
	if b.err != nil {
		return b.nothing()
	}
	now := m.set(m.tableAssignments(s.Set), &scope{parent: outer, cols: slices.Concat(shown, m.system, passed)})
	if b.err != nil {
		return b.nothing()
	}
	for _, c := range m.cols {
		m.spec.Old = append(m.spec.Old, m.oldCol(c.ID))
	}
	m.beforeUpdate(now)
	m.assignRowID(now)
	m.compute(now)
	m.spec.New = now
	m.conditions(now, m.spec.Old)
	return m.finish(s.Returning, passed)
}

func (b *Builder) delete(s *tree.Delete, outer *scope) *query {
	m := b.target(&s.Table, plan.DeleteOp, catalog.Delete|catalog.Select)
	if m == nil {
		return b.nothing()
	}
	_, passed := m.find(&s.Table, s.Using, s.Where, s.OrderBy, s.Limit, outer)
	if b.err != nil {
		return b.nothing()
	}
	for _, c := range m.cols {
		m.spec.Old = append(m.spec.Old, m.oldCol(c.ID))
	}
	m.beforeDelete()
	m.conditions(nil, m.spec.Old)
	return m.finish(s.Returning, passed)
}

// find builds the query for the rows to change. It returns the columns of the target as the statement
// sees them, and those of the other tables.
func (m *mutator) find(ref *tree.TableRef, others []tree.TableExpr, where tree.Expr, by []*tree.Order, limit tree.Expr, outer *scope) (shown, passed []column) {
	b := m.b
	b.findsRows = true
	defer func() { b.findsRows = false }()
	if m.rel = m.read(true); b.err != nil {
		return nil, nil
	}
	if ref.Index != "" || ref.IndexID != 0 || len(ref.Hints) > 0 || ref.NoJoin {
		if s, ok := m.rel.(*memo.Scan); ok {
			n := *s
			n.Node = memo.Node{}
			b.hints(&n, m.t, ref)
			m.rel = b.f.Add(&n)
		}
	}
	if m.tree != nil {
		m.system = []column{m.tree.scan.tableOID}
	} else {
		m.system = b.tableOID(&m.rel, m.t, m.alias)
	}
	shown = m.restrict()
	if len(others) > 0 {
		q := b.from(others, outer, nil)
		if b.err != nil {
			return nil, nil
		}
		for _, c := range q.cols {
			if c.table == m.alias {
				b.failf(ref.Position(), sqlstate.DuplicateAlias, "table name %q specified more than once", m.alias)
				return nil, nil
			}
		}
		passed = q.cols
		m.rel = b.f.Join(plan.Inner, m.rel, q.rel, nil)
	}
	s := &scope{parent: outer, cols: slices.Concat(shown, m.system, passed)}
	if cursor, ok := where.(*tree.CurrentOf); ok {
		m.currentOf(cursor)
	} else if where != nil {
		m.rel = b.f.Select(m.rel, recheck(m.lock, b.f.Conds(b.boolean(&place{s: s, clause: "WHERE"}, where, "WHERE"))))
	}
	if len(others) > 0 && b.err == nil && m.t.Kind != catalog.ViewKind { // a row that joins several others is changed once, by any of them
		m.rel = b.f.Add(&memo.DistinctOn{Input: m.rel, Keys: m.primary()})
	}
	if len(by) > 0 || limit != nil {
		q := &query{rel: m.rel, cols: s.cols}
		b.orderResult(q, by)
		b.limit(q, &tree.Select{Limit: limit}, outer)
		m.rel = q.rel
	}
	return shown, passed
}

// set types assignments and returns the columns of the new row.
func (m *mutator) set(list []*tree.Assignment, s *scope) []scalar.Col {
	b := m.b
	now := make([]scalar.Col, len(m.cols))
	for i, c := range m.cols {
		now[i] = m.oldCol(c.ID)
	}
	changed := map[catalog.ColumnID]bool{}
	var items []memo.Item
	assign := func(name string, x scalar.Expr, pos int) {
		c := m.settable(name, pos)
		if c == nil {
			return
		}
		if changed[c.ID] {
			b.failf(pos, sqlstate.SyntaxError, "multiple assignments to same column %q", name)
			return
		}
		changed[c.ID] = true
		if x == nil {
			x = m.updateDefault(c)
		} else if c.Identity == "ALWAYS" {
			b.fail(generatedAlways(c, "column %q can only be updated to DEFAULT").At(pos))
		}
		id := b.m.NewCol(c.Name, c.Type)
		items = append(items, memo.Item{Col: id, X: m.onlyOnConflict(b.assign(x, c, pos))})
		now[slices.Index(m.cols, c)] = id
	}
	p := &place{s: s, clause: "UPDATE"}
	for i, a := range list {
		switch {
		case len(a.Columns) == 1 && m.defaultsComputed(a.Columns[0], a.X):
		case !assignsPartOf(a, a.Columns[0]):
			m.assignment(p, a, assign)
			m.spec.Written = append(m.spec.Written, a.Columns...)
		case !slices.ContainsFunc(list[:i], func(o *tree.Assignment) bool { return assignsPartOf(o, a.Columns[0]) }):
			m.assignParts(p, list[i:], assign)
		}
	}
	items = append(items, m.onUpdate(now)...)
	m.lockUpdated(now, items)
	m.project(items)
	return now
}

// onlyOnConflict guards an assignment or a computed column in the update of an upsert. Rows without
// a conflict pass through the same projection, and must get neither its errors nor its side effects.
func (m *mutator) onlyOnConflict(x scalar.Expr) scalar.Expr {
	switch x.(type) {
	case *scalar.Var, *scalar.Const:
		return x
	}
	if m.spec.Canary == 0 {
		return x
	}
	conflicts := &scalar.IsNull{X: m.b.m.Var(m.spec.Canary), Not: true}
	return &scalar.Case{Whens: []scalar.When{{Cond: conflicts, Then: x}}, Else: memo.Null(x.Type()), Typ: x.Type()}
}

// onUpdate returns the ON UPDATE expressions of the columns that the new row has not been assigned,
// and puts their results into it. The caller must project them.
func (m *mutator) onUpdate(row []scalar.Col) (items []memo.Item) {
	for i, c := range m.cols {
		if c.OnUpdate != "" && row[i] == m.oldCol(c.ID) {
			row[i] = m.b.m.NewCol(c.Name, c.Type)
			items = append(items, memo.Item{Col: row[i], X: m.b.stored(inDefault, c.OnUpdate, nil, c.Type)})
		}
	}
	return items
}

func assignsPartOf(a *tree.Assignment, column string) bool {
	return (a.Subscripts != nil || a.Fields != nil) && a.Columns[0] == column
}

// assignParts applies, in order, the assignments with subscripts or fields to the column of list[0].
func (m *mutator) assignParts(p *place, list []*tree.Assignment, assign func(string, scalar.Expr, int)) {
	name, pos := list[0].Columns[0], list[0].Position()
	c := m.settable(name, pos)
	if c == nil {
		return
	}
	var x scalar.Expr = m.b.m.Var(m.oldCol(c.ID))
	for i, a := range list {
		if !assignsPartOf(a, name) {
			continue
		}
		if i >= maxDepth {
			m.b.failf(a.Position(), sqlstate.StatementTooComplex, "more than %d assignments to parts of column %q", maxDepth, name)
			return
		}
		x = m.b.assignPart(p, x, a)
	}
	assign(name, x, pos)
}

func (m *mutator) settable(name string, pos int) *catalog.Column {
	c := m.t.ColumnNamed(name)
	switch {
	case c == nil:
		m.b.failf(pos, sqlstate.UndefinedColumn, "column %q of relation %q does not exist", name, m.t.Name)
	case c.Computed != "":
		m.b.failf(pos, sqlstate.ObjectNotInPrerequisiteState, "cannot write directly to computed column %q", name)
	default:
		return c
	}
	return nil
}

// assignment handles a = x, (a, b) = (x, y) and (a, b) = (SELECT ...). A nil expression is DEFAULT.
func (m *mutator) assignment(p *place, a *tree.Assignment, assign func(string, scalar.Expr, int)) {
	b := m.b
	value := func(e tree.Expr) scalar.Expr {
		if _, ok := e.(*tree.DefaultLit); ok {
			return nil
		}
		return b.expr(p, e)
	}
	if len(a.Columns) == 1 {
		c := m.t.ColumnNamed(a.Columns[0])
		if _, ok := a.X.(*tree.Row); !ok || c != nil && c.Type.Family == types.TupleFamily {
			assign(a.Columns[0], value(a.X), a.X.Position())
			return
		}
	}
	wrong := func(n int) bool {
		if n != len(a.Columns) {
			b.failf(a.X.Position(), sqlstate.SyntaxError, "number of columns does not match number of values")
			return true
		}
		return false
	}
	switch x := a.X.(type) {
	case *tree.Row:
		items := b.expand(p.s, x.Items)
		if wrong(len(items)) {
			return
		}
		for i, y := range items {
			if !m.defaultsComputed(a.Columns[i], y) {
				assign(a.Columns[i], value(y), y.Position())
			}
		}
	case *tree.Subquery:
		// The query is joined once for all of its columns.
		q := b.query(x.Query, p.s)
		cols := visible(q.cols)
		if b.err != nil || wrong(len(cols)) {
			return
		}
		m.lockOld()
		m.rel = b.f.Join(plan.Left, m.rel, b.f.Add(&memo.OneRow{Input: q.rel}), nil)
		for i, c := range cols {
			assign(a.Columns[i], b.m.Var(c.id), x.Position())
		}
	default:
		r := b.expr(p, a.X)
		if r.Type().Family != types.TupleFamily {
			b.failf(a.X.Position(), sqlstate.SyntaxError, "source for a multiple-column UPDATE item must be a sub-SELECT or ROW() expression")
			return
		}
		if wrong(len(r.Type().Fields)) {
			return
		}
		for i, name := range a.Columns {
			assign(name, b.fieldAt(r, i, a.X.Position()), a.X.Position())
		}
	}
}
