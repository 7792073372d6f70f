package build

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// mutator builds one statement that writes rows of a table.
type mutator struct {
	newRowID types.Datum // see CursorRow

	b     *Builder
	t     *catalog.Table
	alias string
	cols  []*catalog.Column // all that writers maintain, in the order of spec.Columns
	spec  *plan.Mutate
	rel   memo.Rel
	given []*catalog.Column // of INSERT: those that the statement has values for
	// old are the columns of the row as it is, by their names in scope; those that only writers see have no name.
	old []column
	// system are the system columns of the old row.
	system []column
	// lock is the lock of the old rows, between prepareLock and lockOld.
	lock *plan.LockRows

	triggers []*catalog.TriggerDef // that the operation may fire
	assigned []catalog.ColumnID    // for UPDATE OF; set only if there are triggers
	loops    []*memo.RowLoop       // that beginRowLoop has begun, outermost first

	tree *delegation // set if the members of a hierarchy write the rows
	root *mutator    // set for such a member

	writePath
}

// mutation builds INSERT, UPSERT, UPDATE or DELETE. The query has columns only with RETURNING.
func (b *Builder) mutation(s tree.Statement, outer *scope) *query {
	if b.err != nil || !b.enter(s.Position()) {
		return b.nothing()
	}
	defer b.leave()
	defer b.collectLocks(nil)()
	b.mutates = true
	var w *tree.With
	switch s := s.(type) {
	case *tree.Insert:
		w = s.With
	case *tree.Update:
		w = s.With
	case *tree.Delete:
		w = s.With
	}
	b.depth--
	before := b.beginWith(w, outer)
	b.depth++
	defer func(reads catalog.Privileges) { b.targetReads = reads }(b.targetReads)
	b.targetReads = 0
	start := *b
	q := b.mutationBody(s, outer)
	if reads := b.targetReads; reads != 0 && b.err == nil { // only now is it known that SELECT policies apply
		*b = start
		b.targetReads = reads
		q = b.mutationBody(s, outer)
	}
	b.endWith(before, q)
	return q
}

func (b *Builder) mutationBody(s tree.Statement, outer *scope) *query {
	switch s := s.(type) {
	case *tree.Insert:
		return b.insert(s, outer)
	case *tree.Update:
		return b.update(s, outer)
	}
	return b.delete(s.(*tree.Delete), outer)
}

// target returns the mutator for the table that a statement writes, or nil after an error.
func (b *Builder) target(ref *tree.TableRef, op plan.MutateOp, need catalog.Privileges) *mutator {
	name, alias, pos := ref.Name, ref.Alias.Name, ref.Position()
	t, err := b.cat.Table(name)
	if err != nil {
		b.fail(sqlstate.As(err).At(pos))
		return nil
	}
	b.access(t, plan.WritesRows)
	b.use(&t.Header)
	b.noteTable(t, name)
	alias = cmp.Or(alias, t.Name)
	t, ref, path := b.descend(t, ref, op, need)
	if b.err != nil {
		return nil
	}
	verb := [...]string{"insert into", "update", "insert into", "delete from"}[op]
	switch t.Kind {
	case catalog.ViewKind:
		if hasInsteadOf(t, op) {
			break
		}
		b.failf(pos, sqlstate.ObjectNotInPrerequisiteState, "cannot %s view %q", verb, t.Name)
		return nil
	case catalog.TableKind:
	default:
		b.failf(pos, sqlstate.WrongObjectType, "cannot %s %q: it is no table", verb, t.Name)
		return nil
	}
	var m *mutator
	inserts := op == plan.InsertOp || op == plan.UpsertOp
	if inserts && ref.Only { // ONLY in the query of a view restricts its reads, and not where new rows go
		whole := *ref
		whole.Only = false
		ref = &whole
	}
	if expands(t, ref) && (t.PartitionKey != nil || !inserts) {
		b.refuseHints(ref)
		m = b.newDelegator(t, alias, op)
	} else {
		m = b.newMutator(t, alias, op, b.enabledTriggers(t, op))
	}
	m.writePath = path
	return m
}

// read returns the existing rows, with the columns that only writers see, and sets m.old to them.
func (m *mutator) read(lock bool) memo.Rel {
	return m.b.projectComputed(m.readStored(lock))
}

// readStored is like read, but returns the expressions of the virtual columns without projecting them.
func (m *mutator) readStored(lock bool) (stored memo.Rel, virtual []memo.Item) {
	if m.t.Kind == catalog.ViewKind {
		return m.readView(), nil
	}
	if m.tree != nil {
		return m.readTree(lock), nil
	}
	b := m.b
	s := &memo.Scan{Table: b.readable(m.t), Name: m.alias}
	s.Lock = lock && !m.spec.RowLocks
	q := &query{}
	var full tree.TableName
	if m.alias == m.t.Name {
		full = b.cat.FullName(m.t)
	}
	for i := range m.t.Columns {
		c := &m.t.Columns[i]
		if c.State < catalog.WriteOnly {
			continue
		}
		id := b.m.NewTableCol(m.t, c)
		x := column{id: id, name: c.Name, table: m.alias, schema: full.Schema, database: full.Catalog, hidden: c.Hidden}
		if c.State != catalog.Public {
			x.name, x.hidden = "", true
		}
		q.cols = append(q.cols, x)
		if !c.Virtual {
			s.Fetch = append(s.Fetch, plan.Fetch{Col: id, Column: c.ID})
		}
	}
	for i := range s.Table.Indexes {
		if ix := &s.Table.Indexes[i]; ix.Predicate != "" && ix.State == catalog.Public {
			if s.Partial == nil {
				s.Partial = map[catalog.IndexID]memo.Conds{}
			}
			s.Partial[ix.ID] = b.f.Conds(b.stored(inPredicate, ix.Predicate, q.cols, types.BoolType))
		}
	}
	s.Computed = b.indexedExpressions(s.Table, q.cols)
	m.old = q.cols
	m.prepareLock()
	return b.f.Add(s), b.virtualItems(m.t, q)
}

// oldByName returns m.old with names for the columns that are not public. The predicate of an
// index that is being dropped may refer to one.
func (m *mutator) oldByName() []column {
	named := slices.Clone(m.old)
	for i := range named {
		named[i].name = m.b.m.Col(named[i].id).Name
	}
	return named
}

// oldCol is the column of the row as it is for a column of the table.
func (m *mutator) oldCol(id catalog.ColumnID) scalar.Col {
	for _, c := range m.old {
		if m.b.m.Col(c.id).Column == id {
			return c.id
		}
	}
	return 0
}

// primary returns the columns that identify an old row.
func (m *mutator) primary() memo.ColSet {
	if m.tree != nil {
		return m.tree.scan.key()
	}
	return memo.SetOf(m.oldKey()...)
}

// project computes columns beside those that are there.
func (m *mutator) project(items []memo.Item) {
	if len(items) > 0 && m.b.err == nil {
		m.rel = m.b.f.Project(m.rel, m.rel.Props().Out, items)
	}
}

// defaultOf returns the default of a column in the table or view that the statement names. As in
// PostgreSQL, a view's column has the default of its domain, which hides those below the view.
func (m *mutator) defaultOf(c *catalog.Column) scalar.Expr {
	if m.root != nil && !c.Hidden {
		c = m.root.t.ColumnNamed(c.Name)
	}
	ofViews := m.viewDefaults(c)
	if len(ofViews) > 0 && ofViews[0] == "" && m.b.hasDomainDefault(c) {
		return m.b.typeDefault(c)
	}
	if text := cmp.Or(ofViews...); text != "" {
		return m.b.stored(inDefault, text, nil, c.Type)
	}
	if c.Default == "" {
		return m.b.typeDefault(c)
	}
	if x := m.home(c); x != nil {
		return x
	}
	if c.Identity != "" {
		return m.b.identityDefault(c)
	}
	return m.b.columnDefault(c)
}

// row names the columns of a new row, for checks and computed columns.
func (m *mutator) row(vals []scalar.Col) []column {
	out := make([]column, 0, len(vals))
	for i, c := range m.cols {
		if vals[i] != 0 {
			out = append(out, column{id: vals[i], name: c.Name, table: m.t.Name, hidden: c.Hidden})
		}
	}
	return out
}

// fillDefaults sets the defaults that a backfill has yet to write to a row. The update may move
// the row to a key that the backfill has passed.
func (m *mutator) fillDefaults(vals []scalar.Col) {
	for i, c := range m.cols {
		if c.Backfilling && c.State == catalog.WriteOnly && m.spec.Op != plan.InsertOp && m.b.err == nil {
			x := &scalar.Coalesce{Args: []scalar.Expr{m.b.m.Var(vals[i]), m.b.columnDefault(c)}, Typ: c.Type}
			vals[i] = m.b.m.NewCol(c.Name, c.Type)
			m.project([]memo.Item{{Col: vals[i], X: x}})
		}
	}
}

// compute sets the computed columns in vals, which is a new row, and those that await a backfill.
func (m *mutator) compute(vals []scalar.Col) {
	if m.tree != nil { // each member has its own expressions
		return
	}
	m.b.lastTable = m.t // the statement may have named other tables since
	m.fillDefaults(vals)
	b := m.b
	for i, c := range m.cols {
		if c.Computed != "" {
			vals[i] = b.m.NewCol(c.Name, c.Type)
		}
	}
	var items []memo.Item
	row := m.row(vals)
	for i, c := range m.cols {
		if c.Computed != "" {
			// In the update of an upsert, a row without a conflict has only NULLs to compute from.
			items = append(items, memo.Item{Col: vals[i], X: m.onlyOnConflict(b.stored(inComputed, c.Computed, row, c.Type))})
		}
	}
	if b.err == nil {
		m.rel = b.projectComputed(m.rel, items)
	}
}

// conditions computes the CHECK and partition constraints of the new row, and whether rows belong
// to partial indexes.
func (m *mutator) conditions(vals, old []scalar.Col) {
	if m.spec.Op == plan.UpdateOp {
		m.checkPolicies(catalog.Update, vals, true, memo.False())
	}
	m.checkOptions(vals)
	b := m.b
	b.lastTable = m.t
	var items []memo.Item
	add := func(x scalar.Expr) scalar.Col {
		if v := memo.AsVar(x); v != 0 {
			return v
		}
		id := b.m.NewCol("check", types.BoolType)
		items = append(items, memo.Item{Col: id, X: x})
		return id
	}
	if vals != nil {
		row := m.row(vals)
		if x := m.boundsCheck(vals); x != nil {
			m.spec.InBounds = add(x)
		}
		for i := range m.t.Checks {
			if c := &m.t.Checks[i]; c.State >= catalog.WriteOnly {
				m.spec.Checks = append(m.spec.Checks, plan.CheckCol{Col: add(b.stored(inCheck, c.Expr, row, types.BoolType)), Check: c})
			}
		}
	}
	for i := range m.t.Indexes {
		ix := &m.t.Indexes[i]
		if ix.Predicate == "" || ix.State == catalog.Absent {
			continue
		}
		p := plan.PartialCol{Index: ix.ID}
		if vals != nil {
			p.New = add(b.stored(inPredicate, ix.Predicate, m.row(vals), types.BoolType))
		}
		if old != nil {
			p.Old = add(b.stored(inPredicate, ix.Predicate, m.row(old), types.BoolType))
		}
		m.spec.Partial = append(m.spec.Partial, p)
	}
	m.project(items)
}

// finish adds the mutation, its RETURNING clause and its checks. passed are the columns of other
// relations that RETURNING may name.
func (m *mutator) finish(returning []tree.SelectItem, passed []column) *query {
	b := m.b
	if b.err != nil {
		return b.nothing()
	}
	if m.tree != nil {
		passed = m.delegate(returning, passed)
	} else {
		passed = slices.Concat(passed, b.tableOID(&m.rel, m.t, m.alias))
	}
	if b.err != nil {
		return b.nothing()
	}
	m.compileTriggers()
	q := &query{}
	out := &projection{b: b, local: func(scalar.Col) bool { return true }}
	if returning != nil {
		m.returning(q, out, returning, passed)
	}
	if b.err == nil {
		m.constraints() // last, because the checks depend on whether RETURNING calls a routine
	}
	if b.err != nil {
		return b.nothing()
	}
	q.rel = m.write()
	if returning != nil {
		q.rel = b.f.Project(q.rel, out.pass, out.items)
	}
	return q
}

// returning types RETURNING and asks the mutation for the columns that it needs.
func (m *mutator) returning(q *query, out *projection, list []tree.SelectItem, passed []column) {
	b := m.b
	s := &scope{}
	byID := map[scalar.Col]catalog.ColumnID{}
	for i := range m.t.Columns {
		c := &m.t.Columns[i]
		if c.State != catalog.Public {
			continue
		}
		id := b.m.NewTableCol(m.t, c)
		byID[id] = c.ID
		s.cols = append(s.cols, column{id: id, name: c.Name, table: m.alias, hidden: c.Hidden, origin: b.origin(m.t, c)})
	}
	table := len(s.cols)
	shown := m.show(s.cols, m.alias)
	s.cols = append(s.cols, passed...)
	if len(m.views) > 0 { // a view has no system columns
		passed = slices.DeleteFunc(slices.Clone(passed), func(c column) bool { return c.hidden && c.name == tableOIDName && c.table == m.alias })
	}
	c := b.newCore(&scope{cols: slices.Concat(shown.cols, passed)}, memo.ColSet{}, nil)
	for _, r := range b.results(c, list) {
		x := b.f.Expr(shown.inline(b, r.x))
		q.cols = append(q.cols, column{id: out.col(x, r.name), name: r.name, origin: originOf(r.x, s.cols)})
	}
	if c.grouping || len(c.windows) > 0 || len(c.sets) > 0 {
		b.failf(list[0].X.Position(), sqlstate.GroupingError, "aggregate, window and set-returning functions are not allowed in RETURNING")
	}
	need := out.pass
	for _, it := range out.items {
		need = need.Union(memo.ColsOf(it.X))
	}
	virtual := false
	for i, col := range s.cols {
		if col.witness != 0 && need.Has(col.witness) && !slices.Contains(m.spec.Passed, col.witness) &&
			!slices.ContainsFunc(passed, func(c column) bool { return c.id == col.witness }) {
			m.spec.Passed = append(m.spec.Passed, col.witness)
		}
		switch {
		case i < table && m.t.Column(byID[col.id]).Virtual:
			virtual = virtual || need.Has(col.id)
		case !need.Has(col.id):
		case i < table:
			m.spec.Returning = append(m.spec.Returning, plan.Fetch{Col: col.id, Column: byID[col.id]})
		case !slices.Contains(m.spec.Passed, col.id):
			m.spec.Passed = append(m.spec.Passed, col.id)
		}
	}
	if virtual {
		m.returnVirtual(s.cols[:table], byID, out)
	}
}

// returnVirtual computes virtual columns of RETURNING from the stored ones.
func (m *mutator) returnVirtual(cols []column, byID map[scalar.Col]catalog.ColumnID, out *projection) {
	b := m.b
	by := map[scalar.Col]scalar.Expr{}
	for _, col := range cols {
		c := m.t.Column(byID[col.id])
		if !c.Virtual {
			if !slices.ContainsFunc(m.spec.Returning, func(f plan.Fetch) bool { return f.Col == col.id }) {
				m.spec.Returning = append(m.spec.Returning, plan.Fetch{Col: col.id, Column: c.ID})
			}
			continue
		}
		x := b.stored(inComputed, c.Computed, cols, c.Type)
		by[col.id] = x
		if out.pass.Has(col.id) {
			out.pass = out.pass.Minus(memo.SetOf(col.id))
			out.items = append(out.items, memo.Item{Col: col.id, X: x})
		}
	}
	for i := range out.items {
		out.items[i].X = b.f.Replace(out.items[i].X, by)
	}
}

// assign converts a value for a column, and words the error as PostgreSQL does.
func (b *Builder) assign(x scalar.Expr, c *catalog.Column, pos int) scalar.Expr {
	from := x.Type()
	had := b.err
	y := b.coerce(x, c.Type, types.Assignment, pos)
	if had == nil && b.err != nil && b.err.Code == sqlstate.DatatypeMismatch {
		b.err = sqlstate.New(sqlstate.DatatypeMismatch, "column %q is of type %s but expression is of type %s", c.Name, c.Type, from).
			WithHint("You will need to rewrite or cast the expression.").At(pos)
		b.err.Routine = "transformAssignedExpr" // postgres.js then prepares the statement again
	}
	return b.f.Expr(b.checkDomains(y, c.Type))
}
