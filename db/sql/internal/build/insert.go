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

func (b *Builder) insert(s *tree.Insert, outer *scope) *query {
	need := catalog.Insert
	op := plan.InsertOp
	if s.Upsert || s.OnConflict != nil && s.OnConflict.Update != nil {
		need |= catalog.Update | catalog.Select
		op = plan.UpsertOp
	}
	if slices.ContainsFunc(s.Returning, func(it tree.SelectItem) bool { _, number := it.X.(*tree.NumLit); return !number && !isConstant(it.X) }) {
		need |= catalog.Select
	}
	if oc := s.OnConflict; oc != nil && (oc.Columns != nil || oc.Constraint != "") && !b.cockroach() {
		need |= catalog.Select
	}
	m := b.target(&tree.TableRef{Pos: s.Table.Pos, Name: s.Table, Alias: tree.Alias{Name: s.Alias}}, op, need)
	if m == nil {
		return b.nothing()
	}
	if s.Upsert && m.t.Kind == catalog.ViewKind {
		b.failf(s.Position(), sqlstate.FeatureNotSupported, "UPSERT into a view is not supported")
	}
	if oc := s.OnConflict; oc != nil && (oc.Columns != nil || oc.Constraint != "") {
		m.noteRead("")
	}
	s = m.withoutComputedDefaults(m.tableInsert(s, outer), outer)
	given := m.insertColumns(s)
	m.given = given
	if b.err != nil {
		return b.nothing()
	}
	from := m.source(s, given, outer)
	if b.err != nil {
		return b.nothing()
	}
	m.rel = from.rel
	vals := make([]scalar.Col, len(m.cols))
	var items []memo.Item
	for i, c := range m.cols {
		if at := slices.Index(given, c); at >= 0 && at < len(from.cols) && m.takes(s, c, at) {
			vals[i] = from.cols[at].id
			if op == plan.InsertOp { // an upsert may keep the stored value
				m.spec.Written = append(m.spec.Written, c.Name)
			}
			continue
		}
		if c.Computed != "" {
			continue
		}
		vals[i] = b.m.NewCol(c.Name, c.Type)
		items = append(items, memo.Item{Col: vals[i], X: m.defaultOf(c)})
	}
	m.project(items)
	if m.tree != nil {
		m.spec.Insert, m.tree.insert = vals, s
		return m.finish(s.Returning, nil)
	}
	m.insertRows(s, vals, given[:min(len(given), len(from.cols))])
	return m.finish(s.Returning, m.xmax(s.Returning))
}

// insertRows fires the BEFORE triggers of the new rows vals, resolves their conflicts and computes
// their checks. given are the columns for which the statement has values.
func (m *mutator) insertRows(s *tree.Insert, vals []scalar.Col, given []*catalog.Column) {
	b := m.b
	// In a loop, the search for conflicts sees what the statement's WITH queries have deleted.
	seesLatest := m.spec.RowLocks || m.t.InHierarchy() || slices.Contains(b.written, m.t.ID)
	if conflicts := s.Upsert || s.OnConflict != nil; b.err == nil && (m.needsRowLoop(conflicts) || conflicts && seesLatest) {
		m.beginRowLoop(catalog.OnInsert, nil, vals)
		m.loops[0].Spec.Conflicts = conflicts && seesLatest
	}
	m.compute(vals)
	command := catalog.Insert
	if m.root != nil && m.root.spec.Op == plan.UpdateOp {
		command = catalog.Update // the row moves between partitions, and the triggers of this one may have changed it
	}
	m.checkPolicies(command, vals, true, memo.False())
	m.spec.Insert = vals
	if s.OnConflict != nil && !b.cockroach() {
		m.checkProposedRow()
	}
	switch {
	case b.err != nil:
	case s.Upsert:
		m.upsert(given, len(s.Columns) == 0)
	case s.OnConflict != nil && s.OnConflict.Update == nil:
		m.ignoreConflicts(s.OnConflict)
	case s.OnConflict != nil:
		m.updateConflicts(s.OnConflict)
	}
	if b.err == nil && m.spec.Op == plan.InsertOp {
		m.conditions(vals, nil)
	}
}

// insertColumns are the columns that the statement gives values for.
func (m *mutator) insertColumns(s *tree.Insert) []*catalog.Column {
	b := m.b
	var out []*catalog.Column
	if len(s.Columns) == 0 {
		for _, c := range m.cols {
			if c.State == catalog.Public && !c.Hidden && c.Computed == "" {
				out = append(out, c)
			}
		}
		return out
	}
	for _, name := range s.Columns {
		c := m.t.ColumnNamed(name)
		switch {
		case c == nil:
			b.failf(s.Table.Position(), sqlstate.UndefinedColumn, "column %q of relation %q does not exist", name, m.t.Name)
			return nil
		case c.Computed != "":
			b.failf(s.Table.Position(), sqlstate.ObjectNotInPrerequisiteState, "cannot write directly to computed column %q", name)
			return nil
		case slices.Contains(out, c):
			b.failf(s.Table.Position(), sqlstate.DuplicateColumn, "column %q specified more than once", name)
			return nil
		}
		out = append(out, c)
	}
	return out
}

// assignParams gives placeholders that a query selects by themselves the types of the columns that they are written to.
func (b *Builder) assignParams(src *tree.Select, given []*catalog.Column) {
	core, ok := src.Body.(*tree.SelectCore)
	if !ok {
		return
	}
	for i, it := range core.Items {
		if _, star := it.X.(*tree.Star); star || i >= len(given) {
			return
		}
		if p, ok := it.X.(*tree.Param); ok {
			b.param(p)
			if b.err == nil && b.params[p.N-1] == nil {
				b.params[p.N-1] = withoutLength(given[i].Type)
			}
		}
	}
}

// source builds the rows to be inserted, and assigns their values to the types of their columns.
func (m *mutator) source(s *tree.Insert, given []*catalog.Column, outer *scope) *query {
	b := m.b
	if s.Source == nil {
		if len(s.Columns) > 0 {
			b.failf(s.Position(), sqlstate.SyntaxError, "syntax error: DEFAULT VALUES takes no list of columns")
		}
		return &query{rel: b.f.Add(&memo.Values{Rows: [][]scalar.Expr{{}}})}
	}
	count := func(n int, pos int) bool {
		if n > len(given) || n < len(given) && len(s.Columns) > 0 {
			if len(s.Columns) == 0 && n > len(given) && slices.ContainsFunc(m.cols, func(c *catalog.Column) bool { return c.Computed != "" && !c.Hidden }) {
				c := m.cols[slices.IndexFunc(m.cols, func(c *catalog.Column) bool { return c.Computed != "" && !c.Hidden })]
				b.failf(pos, sqlstate.ObjectNotInPrerequisiteState, "cannot write directly to computed column %q", c.Name)
				return false
			}
			what := "expressions than target columns"
			if n > len(given) {
				what = "INSERT has more " + what
			} else {
				what = "INSERT has more target columns than expressions"
			}
			b.failf(pos, sqlstate.SyntaxError, "%s", what)
			return false
		}
		return true
	}
	src := s.Source
	if isPlainValues(src) {
		v := b.expandRows(src.Body.(*tree.Values), outer)
		if first := v.Rows[0]; len(first) > 0 && !count(len(first), first[0].Position()) {
			return b.nothing()
		}
		return m.insertValues(v, given, outer)
	}
	if m.t.View != nil && m.t.Kind == catalog.TableKind { // the source is the query of a materialized view
		defer b.enterStored(m.t.View, roleOf(m.t))()
	}
	b.assignParams(src, given)
	q := b.query(src, outer)
	cols := visible(q.cols)
	if b.err != nil || !count(len(cols), src.Position()) {
		return b.nothing()
	}
	out := &query{}
	var items []memo.Item
	var ids []scalar.Col
	for i, c := range cols {
		var x scalar.Expr = b.m.Var(c.id)
		if t := given[i].Type; c.unknown && t.Family != types.StringFamily {
			x = b.explicit(x, literalType(t), src.Position())
		}
		x = b.assign(x, given[i], src.Position())
		id := memo.AsVar(x)
		if id == 0 || slices.Contains(ids, id) {
			id = b.m.NewCol(given[i].Name, given[i].Type)
			items = append(items, memo.Item{Col: id, X: x})
		}
		ids = append(ids, id)
		out.cols = append(out.cols, column{id: id})
	}
	out.rel = b.f.Project(q.rel, memo.SetOf(ids...).Minus(itemCols(items)), items)
	return out
}

// isPlainValues reports whether a query is a VALUES list without other clauses.
func isPlainValues(s *tree.Select) bool {
	_, ok := s.Body.(*tree.Values)
	return ok && s.With == nil && len(s.OrderBy) == 0 && s.Limit == nil && s.Offset == nil && len(s.Locking) == 0
}

func (m *mutator) insertValues(v *tree.Values, given []*catalog.Column, outer *scope) *query {
	b := m.b
	p := &place{s: &scope{parent: outer}, clause: "VALUES"}
	n := &memo.Values{}
	q := &query{}
	for i := range v.Rows[0] {
		id := b.m.NewCol(given[i].Name, given[i].Type)
		n.Cols, q.cols = append(n.Cols, id), append(q.cols, column{id: id})
	}
	for _, r := range v.Rows {
		if len(r) != len(v.Rows[0]) {
			b.failf(r[0].Position(), sqlstate.SyntaxError, "VALUES lists must all be the same length")
			return b.nothing()
		}
		row := make([]scalar.Expr, len(r))
		for j, x := range r {
			if _, ok := x.(*tree.DefaultLit); ok {
				row[j] = m.defaultOf(given[j])
				continue
			}
			row[j] = b.assign(b.expr(p, x), given[j], x.Position())
		}
		if b.err != nil {
			return b.nothing()
		}
		n.Rows = append(n.Rows, row)
	}
	q.rel = b.f.Add(n)
	return q
}

// upsert builds UPSERT, which updates the given columns if a row has the new row's primary key.
func (m *mutator) upsert(given []*catalog.Column, all bool) {
	if m.t.DeferrablePrimaryKey() != nil {
		m.b.failf(0, sqlstate.ObjectNotInPrerequisiteState, "UPSERT does not support a deferrable primary key")
		return
	}
	key := m.t.Primary().Named()
	blind := all && m.policies == nil && !m.t.InHierarchy() && !m.spec.RowLocks && m.spec.Triggers == nil && !m.t.ByRow() && len(m.t.Indexes) == 1 && len(m.t.References) == 0 && len(m.t.ForeignKeys) == 0 && len(m.t.Uniques) == 0
	for _, c := range m.cols {
		blind = blind && (c.Computed != "" || slices.Contains(given, c))
	}
	ids := make([]catalog.ColumnID, len(key))
	for i, k := range key {
		ids[i] = k.Column
	}
	if blind { // of two rows with one key the later stays, as in CockroachDB
		m.spec.Blind = true
		m.conditions(m.spec.Insert, nil)
		return
	}
	m.findRow([]arbiter{{cols: ids}}, "UPSERT")
	m.lockOld()
	m.checkConflicting(nil)
	now := make([]scalar.Col, len(m.cols))
	for i, c := range m.cols {
		now[i] = m.oldCol(c.ID)
		if all && !m.staysHome(c) || slices.Contains(given, c) {
			now[i] = m.spec.Insert[i]
		}
	}
	m.project(m.onUpdate(now))
	m.upsertRow(now)
}

func (m *mutator) columnOf(c scalar.Col) catalog.ColumnID {
	return m.cols[slices.Index(m.spec.Insert, c)].ID
}

func (m *mutator) insertCols(ids []catalog.ColumnID) []scalar.Col {
	out := make([]scalar.Col, len(ids))
	for i, id := range ids {
		out[i] = m.spec.Insert[slices.IndexFunc(m.cols, func(c *catalog.Column) bool { return c.ID == id })]
	}
	return out
}

// upsertRow completes the row that replaces an old one, and checks whichever row is written.
func (m *mutator) upsertRow(now []scalar.Col) {
	b := m.b
	fresh := &scalar.IsNull{X: b.m.Var(m.spec.Canary)}
	m.beforeUpdate(now)
	m.compute(now)
	m.checkPolicies(catalog.Update, now, true, fresh)
	m.spec.New = now
	if len(m.t.Checks) == 0 && m.views == nil && !m.t.InHierarchy() && !slices.ContainsFunc(m.t.Indexes, func(x catalog.Index) bool { return x.Predicate != "" }) {
		return
	}
	var items []memo.Item
	row := make([]scalar.Col, len(m.cols))
	for i, c := range m.cols {
		if row[i] = now[i]; now[i] != m.spec.Insert[i] {
			row[i] = b.m.NewCol(c.Name, c.Type)
			items = append(items, memo.Item{Col: row[i], X: &scalar.Case{Whens: []scalar.When{{Cond: fresh, Then: b.m.Var(m.spec.Insert[i])}}, Else: b.m.Var(now[i]), Typ: c.Type}})
		}
	}
	m.project(items)
	m.conditions(row, m.spec.Old)
}
