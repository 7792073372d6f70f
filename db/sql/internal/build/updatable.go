package build

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// This file writes through automatically updatable views. The mutator belongs to the table below
// the views, and the statement's expressions see its rows as the outermost view shows them.

// writePath leads from the relation that a statement names to the table that it writes.
type writePath struct {
	views    []viewLayer // outermost first
	access   *columnAccess
	policies *rowSecurity
	// reads is catalog.Select if the statement reads columns of its target. SELECT policies then apply too.
	reads catalog.Privileges
}

// viewLayer is a view that selects rows of one relation.
type viewLayer struct {
	view, below *catalog.Table
	core        *tree.SelectCore
	ref         *tree.TableRef
	// sources has, for each column of the view, the name of its column in below, or "" if it is computed.
	sources []string
	access  *columnAccess // to below
}

// SimpleQuery returns the parts of a stored query that filters the rows of one relation, or nil.
func SimpleQuery(v *catalog.View) (*tree.SelectCore, *tree.TableRef) {
	stmts, err := parser.Parse(v.Query)
	if err != nil || len(stmts) != 1 {
		return nil, nil
	}
	var body tree.Body = stmts[0].Tree
	for s, ok := body.(*tree.Select); ok && s.With == nil && s.Limit == nil && s.Offset == nil; s, ok = body.(*tree.Select) {
		body = s.Body
	}
	core, ok := body.(*tree.SelectCore)
	if !ok || core.Distinct || len(core.DistinctOn)+len(core.GroupBy) > 0 || core.Having != nil || len(core.From) != 1 {
		return nil, nil
	}
	if ref, ok := core.From[0].(*tree.TableRef); ok && !ref.Ordinality && ref.ColumnIDs == nil {
		return core, ref
	}
	return nil, nil
}

// scopeOf returns a row of t under the names that ref gives it in the current stored query.
func (b *Builder) scopeOf(t *catalog.Table, ref *tree.TableRef, row []column) *scope {
	s, aliases, known := &scope{}, ref.Alias.Columns, b.knownColumns(t)
	for _, c := range t.Columns {
		at := slices.IndexFunc(row, func(x column) bool { return x.name == c.Name })
		if at < 0 || c.State != catalog.Public || known != 0 && c.ID >= known {
			continue
		}
		if !c.Hidden && len(aliases) > 0 {
			c.Name, aliases = aliases[0], aliases[1:]
		}
		s.cols = append(s.cols, column{id: row[at].id, name: c.Name, table: cmp.Or(ref.Alias.Name, t.Name), hidden: c.Hidden})
	}
	return s
}

// layerOf analyzes a view, and reports whether its form is automatically updatable.
func (b *Builder) layerOf(view *catalog.Table) (viewLayer, bool) {
	core, ref := SimpleQuery(view.View)
	if core == nil {
		return viewLayer{}, false
	}
	below, err := b.cat.Table(ref.Name)
	if err != nil || below.Kind != catalog.TableKind && below.Kind != catalog.ViewKind {
		return viewLayer{}, false
	}
	defer b.enterStored(view.View, roleOf(view))()
	l, row := viewLayer{view: view, below: below, core: core, ref: ref}, []column{}
	for i, c := range below.Columns {
		row = append(row, column{id: b.m.NewTableCol(below, &below.Columns[i]), name: c.Name})
	}
	c := b.newCore(b.scopeOf(below, ref, row), memo.ColSet{}, nil)
	b.nameWindows(c, core.Windows)
	for i, r := range b.results(c, core.Items) {
		if l.sources = append(l.sources, ""); memo.AsVar(r.x) != 0 {
			l.sources[i] = b.m.Col(memo.AsVar(r.x)).Name
		}
	}
	return l, b.err == nil && c.made.Empty() && len(l.sources) <= len(view.Columns)
}

// UpdatableColumns returns the columns of a view that statements can assign without triggers. ok is
// false if the view is not automatically updatable. With deep, the views below it must be so too.
func UpdatableColumns(cat catalog.Reader, view *catalog.Table, deep bool) (names []string, ok bool) {
	return builderFor(cat, view.View).updatableColumns(view, deep)
}

func (b *Builder) updatableColumns(view *catalog.Table, deep bool) (names []string, ok bool) {
	l, ok := b.layerOf(view)
	if !ok || !b.enter(0) {
		return nil, false
	}
	defer b.leave()
	assignable := l.sources
	if deep && l.below.Kind == catalog.ViewKind {
		assignable, ok = b.updatableColumns(l.below, true)
	}
	for i, source := range l.sources {
		if source != "" && slices.Contains(assignable, source) {
			names = append(names, view.Columns[i].Name)
		}
	}
	return names, ok
}

// descend follows automatically updatable views from t. It returns the relation below them, and the
// reference to it.
func (b *Builder) descend(t *catalog.Table, ref *tree.TableRef, op plan.MutateOp, need catalog.Privileges) (*catalog.Table, *tree.TableRef, writePath) {
	defer func(role string) { b.role = role }(b.role)
	pos := ref.Position()
	path := writePath{access: b.authorize(t, need, pos), reads: b.targetReads}
	for b.err == nil && t.Kind == catalog.ViewKind && !hasInsteadOf(t, op) && !b.cockroach() {
		l, ok := b.layerOf(t)
		if !ok || op != plan.DeleteOp && cmp.Or(l.sources...) == "" {
			break
		}
		if slices.ContainsFunc(path.views, func(o viewLayer) bool { return o.view.ID == t.ID }) {
			b.failf(pos, sqlstate.InvalidObjectDefinition, "infinite recursion detected in the query of view %q", t.Name)
		}
		b.role = roleOf(t)
		l.access = b.authorize(l.below, need, pos)
		t, ref, path.views = l.below, l.ref, append(path.views, l)
		b.access(t, plan.WritesRows)
		b.use(&t.Header)
	}
	path.policies = b.rowSecurity(t)
	return t, ref, path
}

// tableColumn returns the table's name for a column that the statement uses with a privilege.
func (m *mutator) tableColumn(name string, p catalog.Privileges, pos int) string {
	m.access.check(name, p)
	for _, l := range m.views {
		switch c := l.view.ColumnNamed(name); {
		case c == nil:
			m.b.failf(pos, sqlstate.UndefinedColumn, "column %q of relation %q does not exist", name, l.view.Name)
		case l.sources[c.ID-1] == "":
			m.b.fail(sqlstate.New(sqlstate.FeatureNotSupported, "cannot write to column %q of view %q", name, l.view.Name).At(pos).
				WithDetail("View columns that are not columns of their base relation are not updatable."))
		default:
			name = l.sources[c.ID-1]
			l.access.check(name, p)
		}
	}
	return name
}

// tableAssignments returns assignments with the table's names for their columns.
func (m *mutator) tableAssignments(list []*tree.Assignment) []*tree.Assignment {
	if m.views == nil && m.access == nil {
		return list
	}
	var out []*tree.Assignment
	for _, a := range list {
		own := *a
		own.Columns = nil
		for _, name := range a.Columns {
			own.Columns = append(own.Columns, m.tableColumn(name, catalog.Update, a.Position()))
		}
		out = append(out, &own)
	}
	return out
}

// tableInsert returns an INSERT with the table's names in its column list and in ON CONFLICT.
func (m *mutator) tableInsert(s *tree.Insert, outer *scope) *tree.Insert {
	if m.views == nil && m.access == nil {
		return s
	}
	own := *s
	own.Columns = nil
	for _, name := range m.insertedNames(s, outer) {
		own.Columns = append(own.Columns, m.tableColumn(name, catalog.Insert, s.Table.Position()))
	}
	for i, l := range m.views { // a default is a write too
		for _, c := range l.view.Columns {
			if c.Default != "" {
				(&mutator{b: m.b, writePath: writePath{views: m.views[i:]}}).tableColumn(c.Name, catalog.Insert, s.Table.Position())
			}
		}
	}
	if s.Upsert {
		m.b.failf(s.Position(), sqlstate.FeatureNotSupported, "UPSERT needs a table, and privileges on all of its columns")
	}
	if s.OnConflict == nil {
		return &own
	}
	oc := *s.OnConflict
	own.OnConflict, oc.Columns, oc.Update = &oc, nil, m.tableAssignments(oc.Update)
	for _, x := range s.OnConflict.Columns {
		oc.Columns = append(oc.Columns, m.tableExpr(x))
	}
	if x := m.t.IndexNamed(oc.Constraint); x != nil && m.views == nil {
		for _, key := range x.Named() {
			m.access.check(m.t.Column(key.Column).Name, catalog.Select)
		}
	}
	if oc.Predicate != nil {
		oc.Predicate = m.tableExpr(oc.Predicate)
	}
	return &own
}

// insertedNames returns the columns of the named relation for which an INSERT has values.
func (m *mutator) insertedNames(s *tree.Insert, outer *scope) (names []string) {
	if len(s.Columns) > 0 || s.Source == nil {
		return s.Columns
	}
	named, n := m.t, 0
	if m.views != nil {
		named = m.views[0].view
	}
	if v, ok := s.Source.Body.(*tree.Values); ok {
		n = len(m.b.expandRows(v, outer).Rows[0])
	} else {
		trial := *m.b // the source is built again, with the types of the columns
		trial.params = slices.Clone(trial.params)
		n = len(visible(trial.query(s.Source, outer).cols))
	}
	for _, c := range named.RowColumns() {
		names = append(names, c.Name)
	}
	return names[:min(n, len(names))]
}

// tableExpr returns a copy of a conflict target with the table's names for its columns.
func (m *mutator) tableExpr(x tree.Expr) tree.Expr {
	own, err := parser.ParseExpr(tree.String(x))
	m.b.fail(err)
	tree.Walk(own, func(n tree.Node) {
		if c, ok := n.(*tree.ColumnRef); ok {
			c.Parts = []string{m.tableColumn(c.Parts[len(c.Parts)-1], catalog.Select, x.Position())}
		}
	})
	return own
}

// viewDefaults returns the default, or "", that each view which shows a column of the table has for it.
// The outermost of those views comes first. As in PostgreSQL, NULL counts as a default only for a domain.
func (m *mutator) viewDefaults(c *catalog.Column) []string {
	name := c.Name
	texts := make([]string, len(m.views))
	for i, l := range slices.Backward(m.views) {
		at := slices.Index(l.sources, name)
		if at < 0 {
			return texts[i+1:]
		}
		name, texts[i] = l.view.Columns[at].Name, l.view.Columns[at].Default
		if texts[i] == "NULL" && c.Type.DomainID == 0 {
			texts[i] = ""
		}
	}
	return texts
}

// updateDefault returns the value of SET c = DEFAULT. Unlike INSERT, it does not look below a view.
func (m *mutator) updateDefault(c *catalog.Column) scalar.Expr {
	if texts := m.viewDefaults(c); m.views != nil && (len(texts) < len(m.views) || texts[0] == "") {
		return m.b.typeDefault(c)
	}
	return m.defaultOf(c)
}

// shownRow is a row of the table as the statement's expressions see it.
type shownRow struct {
	cols []column
	// computed defines the columns that the views compute, over those of the table.
	computed []memo.Item
	// filters has the WHERE clause of each view.
	filters []scalar.Expr
}

// inline replaces the computed columns in x by their expressions.
func (r *shownRow) inline(b *Builder, x scalar.Expr) scalar.Expr {
	if len(r.computed) == 0 {
		return x
	}
	by := map[scalar.Col]scalar.Expr{}
	for _, it := range r.computed {
		by[it.Col] = it.X
	}
	return b.f.Replace(x, by)
}

// show passes a row of the table through the views, and names it alias.
func (m *mutator) show(row []column, alias string) shownRow {
	b, r := m.b, shownRow{cols: row, filters: make([]scalar.Expr, len(m.views))}
	for i, l := range slices.Backward(m.views) {
		leave := b.enterStored(l.view.View, roleOf(l.view))
		s := b.scopeOf(l.below, l.ref, r.cols)
		l.access.guard(&query{cols: s.cols})
		if r.cols, r.filters[i] = nil, memo.True(); l.core.Where != nil {
			r.filters[i] = r.inline(b, b.pinned(b.boolean(&place{s: s, clause: "WHERE"}, l.core.Where, "WHERE")))
		}
		for j, item := range b.results(b.newCore(s, memo.ColSet{}, nil), l.core.Items) {
			c := column{id: memo.AsVar(item.x), name: l.view.Columns[j].Name, table: alias}
			if c.id == 0 {
				c.id = b.m.NewCol(c.name, item.x.Type())
				r.computed = append(r.computed, memo.Item{Col: c.id, X: b.f.Expr(r.inline(b, item.x))})
			}
			r.cols = append(r.cols, c)
		}
		leave()
	}
	if m.access != nil || m.policies != nil {
		r.cols = slices.Clone(r.cols)
		for i, c := range r.cols {
			r.cols[i].onRead = func(tree.Node) { m.noteRead(c.name) }
		}
	}
	return r
}

// noteRead checks and records that the statement reads a column of its target.
func (m *mutator) noteRead(name string) {
	if m.access.check(name, catalog.Select); m.policies != nil {
		m.b.targetReads = catalog.Select
	}
}

// restrict removes the old rows of UPDATE or DELETE that policies or views hide. It returns the
// columns that the statement sees.
func (m *mutator) restrict() []column {
	command := catalog.Update
	if m.spec.Op == plan.DeleteOp {
		command = catalog.Delete
	}
	m.rel = m.policies.filter(m.rel, command|m.reads, m.old, m.lock)
	r := m.show(m.old, m.alias)
	if m.views != nil && m.b.err == nil {
		for i, l := range slices.Backward(m.views) {
			m.rel = m.b.f.Select(m.rel, recheck(m.lock, m.b.f.Conds(r.filters[i])))
			if l.view.View.Barrier {
				m.rel = m.b.f.Barrier(m.rel)
			}
		}
		recompute(m.lock, r.computed)
		m.project(r.computed)
	}
	return r.cols
}

// checkOptions enforces WITH CHECK OPTION on the rows that are written.
func (m *mutator) checkOptions(vals []scalar.Col) {
	if m.views == nil || m.tree != nil || vals == nil {
		return
	}
	filters, cascaded := m.show(m.row(vals), m.alias).filters, false
	for i, l := range m.views {
		option := l.view.View.CheckOption
		if cascaded = cascaded || option == "cascaded"; cascaded || option != "" {
			m.require(filters[i], memo.False(), func() error { return sqlstate.New("44000", "new row violates check option for view %q", l.view.Name) })
		}
	}
}
