package build

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// constraints adds what is checked after the mutation: foreign keys, and uniqueness that no index enforces. All of it reads the rows that the
// mutation kept.
func (m *mutator) constraints() {
	if m.spec.Op != plan.DeleteOp {
		for i := range m.t.ForeignKeys {
			if f := &m.t.ForeignKeys[i]; f.State >= catalog.WriteOnly && m.changes(f.Columns) && !m.b.replica() && !slices.Contains(m.t.DisabledKeys, f.ID) {
				m.hasParent(f)
			}
		}
		for i := range m.t.Uniques {
			if u := &m.t.Uniques[i]; u.State >= catalog.WriteOnly && m.changesEntry(u.Columns, u.Predicate) {
				m.isUnique(u)
			}
		}
		m.exclusions()
		m.deferrableUniques()
		m.acrossRegions()
		m.unreliableUniques()
	}
	if m.spec.Op == plan.InsertOp || m.b.replica() {
		return
	}
	for _, t := range m.referencedAs() {
		m.references(t)
	}
}

// references enforces the foreign keys to t, which is the mutator's table or contains it.
func (m *mutator) references(t *catalog.Table) {
	for _, r := range t.References {
		if slices.Contains(t.DisabledReferences, r) {
			continue
		}
		child, err := m.b.cat.TableByID(r.Table)
		if err != nil {
			m.b.fail(err)
			return
		}
		m.b.use(&child.Header)
		for _, f := range child.ForeignKeys {
			if f.ID != r.Constraint || f.State < catalog.WriteOnly {
				continue
			}
			if f.RefColumns = sameColumns(t, m.t, f.RefColumns); m.spec.Op == plan.DeleteOp || m.changes(f.RefColumns) {
				m.keepChildren(child, &f)
			}
		}
	}
}

// changes tells whether the statement may write another value into one of the columns.
func (m *mutator) changes(ids []catalog.ColumnID) bool {
	if m.spec.Op == plan.InsertOp || m.spec.Blind {
		return true
	}
	for i, c := range m.cols {
		if slices.Contains(ids, c.ID) && (m.spec.Op != plan.UpdateOp || m.spec.New[i] != m.spec.Old[i]) {
			return true
		}
	}
	return false
}

// kept reads columns of the rows that the mutation wrote: as they were, or as they are.
func (m *mutator) kept(ids []catalog.ColumnID, old bool) (*memo.WithScan, []scalar.Col) {
	b := m.b
	if m.spec.Keep == 0 {
		m.spec.Keep = b.m.NewBuffer()
	}
	s := &memo.WithScan{ID: m.spec.Keep, Name: m.t.Name, Rows: max(m.rel.Props().Rows, 1)}
	m.keep(s, ids, old)
	return s, s.Cols[:len(ids):len(ids)]
}

func (m *mutator) keep(s *memo.WithScan, ids []catalog.ColumnID, old bool) {
	keepColumns(m.b, s, m.spec.Columns, m.t, ids, old)
}

// keepColumns adds columns of a buffer that has the old and then the new value of each of all.
func keepColumns(b *Builder, s *memo.WithScan, all []catalog.ColumnID, t *catalog.Table, ids []catalog.ColumnID, old bool) {
	for _, id := range ids {
		at := slices.Index(all, id)
		if !old {
			at += len(all)
		}
		c := t.Column(id)
		s.Cols, s.At = append(s.Cols, b.m.NewCol(c.Name, c.Type)), append(s.At, at)
	}
}

func (b *Builder) notNull(cols []scalar.Col) []scalar.Expr {
	var out []scalar.Expr
	for _, c := range cols {
		out = append(out, memo.IsNotNull(b.m.Var(c)))
	}
	return out
}

// tableFor scans a table and returns some of its columns, which may be virtual: a unique index may be on an expression.
func (b *Builder) tableFor(t *catalog.Table, ids []catalog.ColumnID) (memo.Rel, []scalar.Col) {
	rel, cols, _ := b.scanFor(t, ids)
	return rel, cols
}

// scanFor is tableFor that also returns all columns of the scan. With one virtual column it includes
// all, because it then builds the expressions of all indexes, which may use any of them.
func (b *Builder) scanFor(t *catalog.Table, ids []catalog.ColumnID) (memo.Rel, []scalar.Col, []column) {
	t = b.readable(t)
	s := &memo.Scan{Table: t, Name: t.Name}
	q := &query{}
	out := make([]scalar.Col, len(ids))
	needed := func(id catalog.ColumnID) bool {
		return slices.Contains(ids, id) || b.cfg.RowLocks && holds(t.Primary(), id)
	}
	// One virtual column may be computed from others.
	hasVirtual := slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return c.Virtual && needed(c.ID) })
	for i := range t.Columns {
		c := &t.Columns[i]
		if !needed(c.ID) && (c.Virtual && !hasVirtual || c.State != catalog.Public) {
			continue
		}
		col := b.m.NewTableCol(t, c)
		q.cols = append(q.cols, column{id: col, name: c.Name, table: t.Name, hidden: c.Hidden})
		if !c.Virtual {
			s.Fetch = append(s.Fetch, plan.Fetch{Col: col, Column: c.ID})
		}
		for j, id := range ids {
			if id == c.ID {
				out[j] = col
			}
		}
	}
	if len(s.Fetch) == len(q.cols) {
		return b.f.Add(s), out, q.cols
	}
	s.Computed = b.indexedExpressions(t, q.cols)
	return b.virtualColumns(b.f.Add(s), t, q), out, q.cols
}

func (b *Builder) equal(l, r []scalar.Col) []scalar.Expr {
	var on []scalar.Expr
	for i := range l {
		on = append(on, b.operator(0, "=", b.m.Var(l[i]), b.m.Var(r[i])))
	}
	return on
}

func names(t *catalog.Table, ids []catalog.ColumnID) string {
	out := make([]string, len(ids))
	for i, id := range ids {
		out[i] = t.Column(id).Name
	}
	return strings.Join(out, ", ")
}

func show(row []types.Datum) string {
	out := make([]string, len(row))
	for i, d := range row {
		out[i] = "null"
		if d != nil {
			out[i] = types.FormatText(d, nil, nil)
		}
	}
	return strings.Join(out, ", ")
}

// hasParent adds the check that the written rows refer to existing rows, which it looks up by key.
func (m *mutator) hasParent(f *catalog.ForeignKey) {
	b := m.b
	parent, err := b.cat.TableByID(f.RefTable)
	if err != nil {
		b.fail(err)
		return
	}
	b.authorizeOwner(parent, catalog.Update)
	b.access(parent, plan.LocksRows)
	b.use(&parent.Header)
	table, child, list, name := parent.Name, m.t.Name, names(m.t, f.Columns), f.Name
	t := m.t
	orphan := func(row []types.Datum) error {
		e := sqlstate.New(sqlstate.ForeignKeyViolation, "insert or update on table %q violates foreign key constraint %q", child, name).
			WithDetail("Key (%s)=(%s) is not present in table %q.", list, show(row), table).
			Showing(t.KeyDetail(f.Columns, fmt.Sprintf("Key is not present in table %q.", table)))
		e.Table, e.Constraint = child, name
		return e
	}
	rows, cols := m.newKeys(f)
	missing := rows
	for _, t := range b.keyStores(parent) {
		ids := sameColumns(parent, t, f.RefColumns)
		if b.cfg.RowLocks {
			wanted, keys := m.newKeys(f)
			parents, refs := b.keyShared(wanted, keys, t, ids)
			missing = b.f.Join(plan.Anti, missing, parents, b.f.Conds(b.equal(cols, refs)...))
		} else {
			parents, refs := b.tableFor(t, ids)
			missing = b.joinByKey(plan.Anti, missing, parents, b.f.Conds(b.equal(cols, refs)...))
		}
	}
	b.checks = append(b.checks, Check{Rel: b.f.Project(missing, memo.SetOf(cols...), nil), Cols: cols, Name: f.Name, Err: orphan, Deferrable: deferrable(m.t, f),
		Recheck: &plan.DeferrableKey{Table: m.t.ID, Constraint: f.ID}})
	b.guardCheck(len(b.checks)-1, plan.ParentCheck, rows)
	if !f.Full || len(cols) < 2 {
		return
	}
	// MATCH FULL: either all columns are NULL or none.
	s, cols := m.kept(f.Columns, false)
	some := b.notNull(cols)
	var none []scalar.Expr
	for _, c := range cols {
		none = append(none, &scalar.IsNull{X: b.m.Var(c)})
	}
	rel := b.f.Select(b.f.Add(s), b.f.Conds(&scalar.Or{Args: some}, &scalar.Or{Args: none}))
	b.checks = append(b.checks, Check{Rel: rel, Cols: cols, Name: f.Name, Err: m.halfKey(f)})
}

// newKeys returns the values of a foreign key that the statement has written and must check.
func (m *mutator) newKeys(f *catalog.ForeignKey) (memo.Rel, []scalar.Col) {
	b := m.b
	s, cols := m.kept(f.Columns, false)
	conds := b.notNull(cols)
	// Most triggers leave the key alone, and an unchanged key must not lock its parent. A row
	// from before a NOT VALID constraint may keep its key at every isolation level, as in PostgreSQL.
	onlyChanged := m.spec.InLoop && m.spec.Op == plan.UpdateOp || (m.spec.RowLocks || !f.Valid) && m.spec.Op != plan.InsertOp
	// A default can be the very key that its parent has just lost.
	mayBeOrphan := b.defaulted != "" && b.defaulted == names(m.t, f.Columns)
	if onlyChanged && !mayBeOrphan {
		m.keep(s, f.Columns, true)
		conds = append(conds, differs(b, s.Cols[len(cols):], cols))
	}
	rows := b.f.Select(b.f.Add(s), b.f.Conds(conds...))
	if m.cascadesToItself(f) { // the cascade gives such rows other values, and checks those
		changed, old := m.changedKeys(f)
		rows = b.f.Join(plan.Anti, rows, changed, b.f.Conds(b.equal(cols, old)...))
	}
	return rows, cols
}

// halfKey makes the error for a key of MATCH FULL that has values and NULLs. As CockroachDB does it names, in order, the columns that the
// statement gave no value, or else those that are NULL.
func (m *mutator) halfKey(f *catalog.ForeignKey) func(row []types.Datum) error {
	t, given := m.t, m.given
	return func(row []types.Datum) error {
		var missing, null []string
		for at, id := range f.Columns {
			if row[at] != nil {
				continue
			}
			null = append(null, t.Column(id).Name)
			if given != nil && !slices.ContainsFunc(given, func(c *catalog.Column) bool { return c.ID == id }) {
				missing = append(missing, t.Column(id).Name)
			}
		}
		if missing == nil {
			missing = null
		}
		slices.Sort(missing)
		e := sqlstate.New(sqlstate.ForeignKeyViolation, "missing values for columns %q in multi-part foreign key", missing)
		if len(missing) == 1 {
			e = sqlstate.New(sqlstate.ForeignKeyViolation, "missing value for column %q in multi-part foreign key", missing[0])
		}
		e = e.WithDetail("MATCH FULL does not allow mixing of null and nonnull key values.")
		e.Table, e.Constraint = t.Name, f.Name
		return e
	}
}

// keepChildren adds the check or the cascade for the rows of child that refer to changed or deleted rows.
func (m *mutator) keepChildren(child *catalog.Table, f *catalog.ForeignKey) {
	action := f.OnUpdate
	if m.spec.Op == plan.DeleteOp {
		action = f.OnDelete
	}
	if action == catalog.Cascade && m.spec.Op == plan.DeleteOp {
		m.b.authorizeOwner(child, catalog.Delete)
	} else {
		m.b.authorizeOwner(child, catalog.Update)
	}
	if action == catalog.NoAction || action == catalog.SetDefault {
		// These actions read the referenced table too: another of its rows may have the old key now.
		m.b.authorizeOwner(m.t, catalog.Update)
	}
	if action == catalog.NoAction || action == catalog.Restrict {
		m.b.access(child, plan.LocksRows)
		m.noChildren(child, f)
		if action == catalog.NoAction { // RESTRICT is never deferred
			m.b.checks[len(m.b.checks)-1].Deferrable = deferrable(child, f)
		}
		return
	}
	if f.Parent != 0 { // the action runs on the partitioned table, since it may move rows
		m.b.access(child, plan.CascadesTo)
		return
	}
	if m.spec.Keep == 0 {
		m.spec.Keep = m.b.m.NewBuffer()
	}
	c := &cascade{child: child, parent: m.t, fk: f, buffer: m.spec.Keep, columns: m.spec.Columns, action: action, deleted: m.spec.Op == plan.DeleteOp}
	m.b.access(child, plan.CascadesTo)
	m.b.cascades = append(m.b.cascades, Cascade{Buffer: m.spec.Keep, Name: f.Name, Build: c.build})
}

// cascadesToItself reports whether the statement may change keys that rows of the same table follow through f.
func (m *mutator) cascadesToItself(f *catalog.ForeignKey) bool {
	return f.RefTable == m.t.ID && m.spec.Op != plan.InsertOp && followsUpdates(*f) && m.changes(f.RefColumns)
}

// followsUpdates reports whether an update of the referenced key changes the referencing rows.
func followsUpdates(f catalog.ForeignKey) bool {
	return f.OnUpdate != catalog.NoAction && f.OnUpdate != catalog.Restrict
}

// changedKeys returns the old keys that the statement has changed or deleted.
func (m *mutator) changedKeys(f *catalog.ForeignKey) (memo.Rel, []scalar.Col) {
	b := m.b
	s, old := m.kept(f.RefColumns, true)
	conds := b.notNull(old)
	if m.spec.Op != plan.DeleteOp {
		m.keep(s, f.RefColumns, false)
		conds = append(conds, differs(b, old, s.Cols[len(old):]))
	}
	return b.f.Select(b.f.Add(s), b.f.Conds(conds...)), old
}

// gone returns the old keys that a lookup in the table does not find any more.
func (m *mutator) gone(f *catalog.ForeignKey) (memo.Rel, []scalar.Col) {
	b := m.b
	rows, old := m.changedKeys(f)
	stores := []*catalog.Table{m.t}
	if m.tree != nil {
		stores = m.tree.members
	}
	for _, t := range stores {
		table, ids := b.tableFor(t, sameColumns(m.t, t, f.RefColumns))
		rows = b.joinByKey(plan.Anti, rows, table, b.f.Conds(b.equal(old, ids)...))
	}
	return rows, old
}

func differs(b *Builder, old, now []scalar.Col) scalar.Expr {
	var out []scalar.Expr
	for i := range old {
		out = append(out, &scalar.Compare{Op: scalar.IsDistinctFrom, Left: b.m.Var(old[i]), Right: b.m.Var(now[i])})
	}
	if len(out) == 1 {
		return out[0]
	}
	return &scalar.Or{Args: out}
}

// noChildren adds the check that no row of child refers to a key that the statement has removed.
func (m *mutator) noChildren(child *catalog.Table, f *catalog.ForeignKey) {
	b := m.b
	rows, old := m.gone(f)
	var referenced memo.Rel
	if b.cfg.RowLocks {
		referenced, _ = b.keyShared(rows, old, child, f.Columns)
	} else {
		table, refs := b.tableFor(child, f.Columns)
		referenced = b.joinByKey(plan.Semi, rows, table, b.f.Conds(b.equal(old, refs)...))
	}
	t := m.t
	parent, tname, name, list := m.t.Name, child.Name, f.Name, names(m.t, f.RefColumns)
	b.checks = append(b.checks, Check{
		Rel: b.f.Project(referenced, memo.SetOf(old...), nil), Cols: old, Name: name,
		Err: func(row []types.Datum) error {
			e := sqlstate.New(sqlstate.ForeignKeyViolation, "update or delete on table %q violates foreign key constraint %q on table %q", parent, name, tname).
				WithDetail("Key (%s)=(%s) is still referenced from table %q.", list, show(row), tname).
				Showing(t.KeyDetail(f.RefColumns, fmt.Sprintf("Key is still referenced from table %q.", tname)))
			e.Table, e.Constraint = tname, name
			return e
		},
	})
	b.guardCheck(len(b.checks)-1, plan.ChildCheck, rows)
}

func deferrable(child *catalog.Table, f *catalog.ForeignKey) *plan.DeferrableKey {
	if !f.Deferrable {
		return nil
	}
	return &plan.DeferrableKey{Table: child.ID, Constraint: f.ID, Deferred: f.Deferred}
}
