package build

import (
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// findRow joins each new row with the row that it conflicts with, if any. It makes the command fail
// if that would change a row twice.
func (m *mutator) findRow(arbiters []arbiter, command string) {
	b := m.b
	several := m.rel.Props().Max > 1
	for _, a := range arbiters {
		if several {
			m.refuseRepeated(m.conflictKeys(a), command)
		}
	}
	if len(arbiters) == 1 {
		m.joinOld(true, func() memo.Conds { return m.matching(arbiters[0]) })
	} else {
		key := m.firstConflict(arbiters)
		if several { // different arbiters may lead two new rows to one old row
			m.refuseRepeated(m.keepApart(memo.SetOf(key...), &scalar.IsNull{X: b.m.Var(key[0])}), command)
		}
		m.joinOld(true, func() memo.Conds { return b.f.Conds(b.equal(key, m.oldKey())...) })
		if m.spec.RowLocks {
			m.retryIfDeleted(key[0])
		}
	}
	m.spec.Canary = m.oldKey()[0]
	for _, c := range m.cols {
		m.spec.Old = append(m.spec.Old, m.oldCol(c.ID))
	}
}

// joinOld joins each new row with the existing row that satisfies on, or with NULLs, and sets m.old
// to its columns. It calls on once m.old is set.
func (m *mutator) joinOld(lock bool, on func() memo.Conds) {
	b := m.b
	table, virtual := m.readStored(lock)
	notNull := table.Props().NotNull.List()
	if len(virtual) == 0 || len(notNull) == 0 {
		m.rel = b.joinByKey(plan.Left, m.rel, b.projectComputed(table, virtual), on())
		return
	}
	// A lookup join needs a scan as its right side, so the virtual columns are computed after the join.
	// They must be NULL if it found no row, and a stored NOT NULL column shows whether it did.
	expressions := map[scalar.Col]scalar.Expr{}
	for _, it := range virtual {
		expressions[it.Col] = it.X
	}
	found := memo.IsNotNull(b.m.Var(notNull[0]))
	for i, it := range virtual {
		expressions[it.Col] = b.f.Replace(it.X, expressions) // it may use another virtual column
		virtual[i].X = nullUnless(found, expressions[it.Col])
	}
	m.rel = b.joinByKey(plan.Left, m.rel, table, b.f.ReplaceConds(on(), expressions))
	m.project(virtual)
}

// firstConflict returns columns with the primary key of the row that a new row conflicts with, or
// with NULLs. Each arbiter may have another such row, and as in PostgreSQL the first one counts.
func (m *mutator) firstConflict(arbiters []arbiter) []scalar.Col {
	b := m.b
	candidates := make([][]scalar.Expr, len(m.t.Primary().Columns))
	for _, a := range arbiters {
		m.joinOld(false, func() memo.Conds { return m.matching(a) })
		for i, c := range m.oldKey() {
			candidates[i] = append(candidates[i], b.m.Var(c))
		}
	}
	var key []scalar.Col
	var items []memo.Item
	for i, args := range candidates {
		typ := args[0].Type()
		key = append(key, b.m.NewCol("conflict", typ))
		items = append(items, memo.Item{Col: key[i], X: &scalar.Coalesce{Args: args, Typ: typ}})
	}
	m.project(items)
	return key
}

// retryIfDeleted adds a filter that fails with plan.ErrConflictChanged if the conflict that the
// snapshot has is gone at the newest version. The row loop then searches again: the new row may
// still conflict in a later arbiter, so it must not be inserted.
func (m *mutator) retryIfDeleted(conflict scalar.Col) {
	b := m.b
	deleted := &scalar.And{Args: []scalar.Expr{&scalar.IsNull{X: b.m.Var(conflict), Not: true}, &scalar.IsNull{X: b.m.Var(m.oldKey()[0])}}}
	retry := raise(types.BoolType, []scalar.Expr{b.m.Var(conflict)}, func([]types.Datum) error { return plan.ErrConflictChanged })
	m.rel = b.f.Select(m.rel, b.f.Conds(&scalar.Case{Whens: []scalar.When{{Cond: deleted, Then: retry}}, Else: memo.True(), Typ: types.BoolType}))
}

// oldKey returns the columns of m.old that hold the primary key, in its order.
func (m *mutator) oldKey() (key []scalar.Col) {
	for _, c := range m.t.Primary().Columns {
		key = append(key, m.oldCol(c.Column))
	}
	return key
}

// refuseRepeated makes the statement fail if two new rows have the same values in the columns keys.
func (m *mutator) refuseRepeated(keys memo.ColSet, command string) {
	m.rel = m.b.f.Add(&memo.DistinctOn{Input: m.rel, Keys: keys, Err: func() error {
		return sqlstate.New(sqlstate.CardinalityViolation, "%s command cannot affect row a second time", command).
			WithHint("Ensure that no rows proposed for insertion within the same command have duplicate constrained values.")
	}})
}

// conflictKeys returns the new rows' values of an arbiter's columns. A row with a NULL among them,
// or outside a partial index, conflicts with none, so keepApart gives it a number of its own.
func (m *mutator) conflictKeys(a arbiter) memo.ColSet {
	b := m.b
	keys := memo.SetOf(m.insertCols(a.cols)...)
	var nulls []scalar.Expr
	for _, c := range keys.List() {
		if !a.nullsNotDistinct && !m.rel.Props().NotNull.Has(c) && !m.t.Column(m.columnOf(c)).NotNull {
			nulls = append(nulls, memo.IsNull(b.m.Var(c)))
		}
	}
	if a.pred != "" {
		nulls = append(nulls, &scalar.Compare{Op: scalar.IsDistinctFrom, Left: m.newRowPredicate(a), Right: memo.True()})
	}
	switch len(nulls) {
	case 0:
		return keys
	case 1:
		return m.keepApart(keys, nulls[0])
	}
	return m.keepApart(keys, &scalar.Or{Args: nulls})
}

// keepApart adds a column to m.rel in which each row that satisfies cond differs from all others,
// and returns keys with that column.
func (m *mutator) keepApart(keys memo.ColSet, cond scalar.Expr) memo.ColSet {
	b := m.b
	row := b.m.NewCol("row", types.IntType)
	m.rel = b.f.Add(&memo.Ordinality{Input: m.rel, Col: row})
	id := b.m.NewCol("apart", types.IntType)
	zero := &scalar.Const{Value: types.Int(0), Typ: types.IntType}
	m.project([]memo.Item{{Col: id, X: &scalar.Case{Whens: []scalar.When{{Cond: cond, Then: b.m.Var(row)}}, Else: zero, Typ: types.IntType}}})
	return keys.With(id)
}

// matching returns the conditions under which a new row conflicts with the row m.old in an arbiter.
func (m *mutator) matching(a arbiter) memo.Conds {
	b := m.b
	var on []scalar.Expr
	for i, c := range m.insertCols(a.cols) {
		if a.exclusion != nil {
			on = append(on, b.operator(0, a.exclusion.Index.Named()[i].Operator, b.m.Var(c), b.m.Var(m.oldCol(a.cols[i]))))
			continue
		}
		same := &scalar.Compare{Op: scalar.EQ, Left: b.m.Var(c), Right: b.m.Var(m.oldCol(a.cols[i]))}
		if a.nullsNotDistinct && !m.t.Column(a.cols[i]).NotNull {
			same.Op = scalar.IsNotDistinctFrom
		} else if a.pred != "" && i == 0 {
			// A row outside the index gets a NULL key, so that its lookup waits for no writer of that key.
			// NULLS NOT DISTINCT needs no such key, because only = leads to a lookup.
			same.Left = nullUnless(m.newRowPredicate(a), same.Left)
		}
		on = append(on, same)
	}
	if a.pred != "" {
		on = append(on, b.stored(inPredicate, a.pred, m.oldByName(), types.BoolType), m.newRowPredicate(a))
	}
	return b.f.Conds(on...)
}

// newRowPredicate returns the predicate of a partial arbiter for the new row.
func (m *mutator) newRowPredicate(a arbiter) scalar.Expr {
	return m.b.stored(inPredicate, a.pred, m.row(m.spec.Insert), types.BoolType)
}
