package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/norm"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// arbiter is a unique index that decides whether a row is there already.
type arbiter struct {
	cols []catalog.ColumnID
	pred string
	// deferrable is set for a deferrable constraint, which ON CONFLICT cannot use.
	deferrable       bool
	nullsNotDistinct bool
	exclusion        *plan.Exclusion // nil for a unique constraint
}

func arbiterOf(ix *catalog.Index) arbiter {
	a := arbiter{pred: ix.Predicate, deferrable: ix.Deferrable != nil, nullsNotDistinct: ix.NullsNotDistinct}
	for _, c := range ix.Named() {
		a.cols = append(a.cols, c.Column)
	}
	return a
}

// arbiters returns the unique indexes that ON CONFLICT uses, and fails if one is deferrable.
func (m *mutator) arbiters(oc *tree.OnConflict) []arbiter {
	found := m.findArbiters(oc)
	if slices.ContainsFunc(found, func(a arbiter) bool { return a.deferrable }) {
		m.b.failf(oc.Position(), sqlstate.ObjectNotInPrerequisiteState, "ON CONFLICT does not support deferrable unique constraints as arbiters")
	}
	return found
}

// findArbiters returns the unique indexes that the target of ON CONFLICT selects, or all if it has
// none. A target never selects an index that only a partition has.
func (m *mutator) findArbiters(oc *tree.OnConflict) []arbiter {
	b := m.b
	var all []arbiter
	var names []string
	// A statement cannot name a constraint that a job is adding or dropping, but it must not violate one.
	least := catalog.Public
	if oc.Constraint == "" && len(oc.Columns) == 0 {
		least = catalog.WriteOnly
	}
	for i := range m.t.Indexes {
		ix := &m.t.Indexes[i]
		if len(oc.Columns) > 0 && m.isLocal(ix) {
			continue
		}
		if (ix.Unique || i == 0 || ix.Deferrable != nil) && ix.State >= least {
			all, names = append(all, arbiterOf(ix)), append(names, ix.Name)
		} else if x := m.exclusionOf(ix); x != nil && len(oc.Columns) == 0 {
			all, names = append(all, arbiter{cols: x.Columns, pred: ix.Predicate, deferrable: ix.Exclusion.Deferrable, exclusion: x}), append(names, ix.Name)
		}
	}
	for i := range m.t.Uniques {
		if u := &m.t.Uniques[i]; u.State >= least {
			all, names = append(all, arbiter{cols: u.Columns, pred: u.Predicate}), append(names, u.Name)
		}
	}
	if oc.Constraint != "" {
		if i := slices.Index(names, m.ownConstraint(oc.Constraint)); i >= 0 {
			return all[i : i+1]
		}
		b.failf(oc.Position(), sqlstate.UndefinedObject, "constraint %q for table %q does not exist", oc.Constraint, m.t.Name)
		return nil
	}
	if len(oc.Columns) == 0 {
		return all
	}
	var want []catalog.ColumnID
	for _, e := range oc.Columns {
		r, ok := e.(*tree.ColumnRef)
		if !ok {
			if c := m.computed(e); c != 0 {
				want = append(want, c)
				continue
			}
			b.failf(oc.Position(), sqlstate.InvalidColumnReference, "there is no unique or exclusion constraint matching the ON CONFLICT specification")
			return nil
		}
		c := m.t.ColumnNamed(r.Parts[len(r.Parts)-1])
		if c == nil {
			b.failf(e.Position(), sqlstate.UndefinedColumn, "column %q does not exist", r.Parts[len(r.Parts)-1])
			return nil
		}
		want = append(want, c.ID)
	}
	if oc.Predicate != nil {
		m.targetConditions(oc.Predicate) // it must be valid even if no index is partial
	}
	all = slices.DeleteFunc(all, func(a arbiter) bool { return !sameIDs(a.cols, want) })
	found := withoutCovered(m.impliedArbiters(all, oc.Predicate))
	if len(found) == 0 {
		b.failf(oc.Position(), sqlstate.InvalidColumnReference, "there is no unique or exclusion constraint matching the ON CONFLICT specification")
	}
	return found
}

// withoutCovered removes the arbiters whose conflicts another one also finds. All have the same columns.
// A partial index does not displace an earlier one, because their order decides which row is updated.
func withoutCovered(all []arbiter) (kept []arbiter) {
	covers := func(a, b arbiter) bool {
		return (a.pred == "" || a.pred == b.pred) && (a.nullsNotDistinct || !b.nullsNotDistinct) && a.deferrable == b.deferrable
	}
	for _, a := range all {
		if !slices.ContainsFunc(kept, func(k arbiter) bool { return covers(k, a) }) {
			kept = append(slices.DeleteFunc(kept, func(k arbiter) bool { return a.pred == "" && covers(a, k) }), a)
		}
	}
	return kept
}

// computed returns the column that computes an expression for a unique index, or 0. If a declared
// column and the hidden one of an expression index both do, it returns the hidden one.
func (m *mutator) computed(x tree.Expr) (found catalog.ColumnID) {
	for i := range m.t.Columns {
		c := &m.t.Columns[i]
		isKey := func(ix catalog.Index) bool { return ix.IsUnique() && holds(&ix, c.ID) }
		if c.Virtual && slices.ContainsFunc(m.t.Indexes, isKey) && (found == 0 || c.Hidden) && m.computes(c, x) {
			found = c.ID
		}
	}
	return found
}

func sameIDs(a, b []catalog.ColumnID) bool {
	in := func(x, y []catalog.ColumnID) bool {
		return !slices.ContainsFunc(x, func(id catalog.ColumnID) bool { return !slices.Contains(y, id) })
	}
	return in(a, b) && in(b, a)
}

// impliedArbiters returns the arbiters whose predicates follow from that of the statement, which may be nil.
func (m *mutator) impliedArbiters(all []arbiter, predicate tree.Expr) []arbiter {
	// What can be proved depends on the form of the predicates, so the session's rules must not apply.
	defer func(own *norm.Factory) { m.b.f = own }(m.b.f)
	m.b.f = m.b.f.Canonical()
	return slices.DeleteFunc(all, func(a arbiter) bool {
		if a.pred == "" || predicate == nil {
			return a.pred != ""
		}
		// Both are normalized equally often, because a second pass can simplify an expression further.
		given, row := m.targetConditions(predicate)
		return !given.Imply(m.b.f.Conds(m.b.stored(inPredicate, a.pred, row, types.BoolType)))
	})
}

// targetConditions builds the WHERE clause of a conflict target, and returns the row that it reads.
func (m *mutator) targetConditions(e tree.Expr) (memo.Conds, []column) {
	row := m.row(m.spec.Insert)
	for i := range row {
		row[i].table = m.alias
	}
	return m.b.f.Conds(m.b.f.Expr(m.b.boolean(&place{s: &scope{cols: row}, clause: "ON CONFLICT"}, e, "WHERE"))), row
}

// checkProposedRow enforces NOT NULL and CHECK on each new row before conflicts are looked for, as
// PostgreSQL does. The mutation itself checks only the rows that it writes.
func (m *mutator) checkProposedRow() {
	b := m.b
	var conditions []scalar.Expr
	var violations []func() error
	for i, c := range m.cols {
		if v := m.spec.Insert[i]; c.NotNull && c.State == catalog.Public && v != 0 && !m.rel.Props().NotNull.Has(v) {
			conditions = append(conditions, memo.IsNotNull(b.m.Var(v)))
			violations = append(violations, notNullViolation(m.t, c))
		}
	}
	for i := range m.t.Checks {
		if c := &m.t.Checks[i]; c.State >= catalog.WriteOnly {
			conditions = append(conditions, b.stored(inCheck, c.Expr, m.row(m.spec.Insert), types.BoolType))
			violations = append(violations, checkViolation(m.t, c))
		}
	}
	if x := m.boundsCheck(m.spec.Insert); x != nil {
		conditions, violations = append(conditions, x), append(violations, func() error { return plan.BoundsError(m.t) })
	}
	if len(conditions) == 0 || b.err != nil {
		return
	}
	// The function is volatile so that the optimizer neither removes nor moves the filter.
	check := &scalar.Overload{Name: "check_row", Params: []*types.Type{types.BoolType}, Variadic: true, NullArgs: true, Volatility: scalar.Volatile,
		Returns: func([]*types.Type) *types.Type { return types.BoolType },
		Eval: func(_ *scalar.Context, holds []types.Datum) (types.Datum, error) {
			if i := slices.Index(holds, types.Datum(types.Bool(false))); i >= 0 {
				return nil, violations[i]()
			}
			return types.Bool(true), nil
		}}
	m.rel = b.f.Select(m.rel, b.f.Conds(&scalar.Call{Overload: check, Args: conditions, Typ: types.BoolType}))
}

func notNullViolation(t *catalog.Table, c *catalog.Column) func() error {
	return func() error {
		err := sqlstate.New(sqlstate.NotNullViolation, "null value in column %q of relation %q violates not-null constraint", c.Name, t.Name)
		err.Table, err.Column = t.Name, c.Name
		return err
	}
}

func checkViolation(t *catalog.Table, c *catalog.Check) func() error {
	return func() error {
		err := sqlstate.New(sqlstate.CheckViolation, "new row for relation %q violates check constraint %q", t.Name, c.Name)
		err.Table, err.Constraint = t.Name, c.Name
		return err
	}
}

// maxExactConflictRows limits the statements for which the default dialect uses
// dropConflictsInOrder, which holds all new rows in memory.
const maxExactConflictRows = 10000

// ignoreConflicts leaves out new rows that collide with the table or with an earlier new row.
func (m *mutator) ignoreConflicts(oc *tree.OnConflict) {
	b := m.b
	arbiters := m.arbiters(oc)
	var position scalar.Col
	most := m.rel.Props().Max
	if most > 1 { // the first of several conflicting rows is inserted, but the joins may reorder them
		position = b.m.NewCol("position", types.IntType)
		m.rel = b.f.Add(&memo.Ordinality{Input: m.rel, Col: position})
	}
	for _, a := range arbiters {
		if b.err != nil {
			return
		}
		if a.exclusion != nil {
			m.spec.ExclusionArbiters = append(m.spec.ExclusionArbiters, a.exclusion)
		}
		m.dropConflicting(a)
	}
	m.old = nil
	// A row loop passes its body one batch at a time, which most does not show.
	fewRows := most <= maxExactConflictRows || m.spec.InLoop
	if m.spec.ExclusionArbiters != nil && most > 1 || len(arbiters) > 1 && most > 2 && (fewRows || !b.cockroach()) {
		m.dropConflictsInOrder(arbiters, position)
		return
	}
	for _, a := range arbiters {
		if most > 1 && m.rel.Props().Max > 1 {
			keys := m.conflictKeys(a) // adds columns to m.rel
			m.rel = b.f.Add(&memo.DistinctOn{Input: m.rel, Keys: keys, Order: []plan.Order{{Col: position}}})
		}
	}
}

// updateConflicts builds ON CONFLICT DO UPDATE with all arbiters that its target selects.
func (m *mutator) updateConflicts(oc *tree.OnConflict) {
	b := m.b
	if len(oc.Columns) == 0 && oc.Constraint == "" {
		b.failf(oc.Position(), sqlstate.SyntaxError, "ON CONFLICT DO UPDATE requires inference specification or constraint name")
		return
	}
	found := m.arbiters(oc)
	if b.err != nil || len(found) == 0 {
		return
	}
	if found[0].exclusion != nil { // only ON CONSTRAINT selects one
		b.failf(oc.Position(), sqlstate.WrongObjectType, "ON CONFLICT DO UPDATE not supported with exclusion constraints")
		return
	}
	m.findRow(found, "ON CONFLICT DO UPDATE")
	m.lockConflicting(oc.Update)
	old, excluded := m.show(m.old, m.alias), m.show(m.withVirtual(m.row(m.spec.Insert)), "excluded")
	s := &scope{cols: slices.Clone(old.cols)}
	for _, c := range excluded.cols {
		c.table = "excluded"
		s.cols = append(s.cols, c)
	}
	if m.root != nil && m.views == nil { // excluded.* has the order of the table that the statement names
		slices.SortStableFunc(s.cols, func(a, b column) int { return m.root.position(a.name) - m.root.position(b.name) })
	}
	var early, late memo.Conds
	if oc.Where != nil {
		x := b.boolean(&place{s: s, clause: "WHERE"}, oc.Where, "WHERE")
		fresh := &scalar.IsNull{X: b.m.Var(m.spec.Canary)}
		// As in PostgreSQL, a hidden row that WHERE skips is no error. Here WHERE must be leakproof for that.
		early, late = b.f.Conds(&scalar.Or{Args: []scalar.Expr{fresh, x}}).Split(func(c *memo.Cond) bool {
			return m.hidesRows() && c.Cols.In(m.rel.Props().Out) && b.m.Leakproof(c, columnSet(m.old))
		})
	}
	m.rel = b.f.Select(m.rel, early)
	m.checkConflicting(old.filters)
	m.project(slices.Concat(old.computed, excluded.computed))
	m.rel = b.f.Select(m.rel, late)
	now := m.set(oc.Update, s)
	if b.err == nil {
		m.upsertRow(now)
	}
}

func columnSet(cols []column) (set memo.ColSet) {
	for _, c := range cols {
		set.Add(c.id)
	}
	return set
}

// computes reports whether x is the expression of a computed column. The stored text may have more
// schemas and casts than x, or another dialect.
func (m *mutator) computes(c *catalog.Column, x tree.Expr) bool {
	if tree.Unmarked(c.Computed) == tree.String(x) {
		return true
	}
	b := m.b
	_, row := m.targetConditions(&tree.BoolLit{Value: true})
	given := b.f.Expr(b.expr(&place{s: &scope{cols: row}, clause: "ON CONFLICT"}, x))
	return b.err == nil && scalar.Equal(given, b.stored(inComputed, c.Computed, row, c.Type))
}
