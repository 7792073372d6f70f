package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// isUnique adds a check that no other row has the same values as a new one.
func (m *mutator) isUnique(u *catalog.Unique) {
	b := m.b
	var key []catalog.ColumnID
	primary := m.t.Primary()
	for _, c := range slices.Concat(primary.Named(), primary.Columns[:primary.Implicit]) {
		key = append(key, c.Column)
	}
	more := m.predicateColumns(u.Predicate)
	needed := slices.Concat(u.Columns, key, more)
	n, keyEnd := len(u.Columns), len(u.Columns)+len(key)
	s, cols := m.kept(needed, false)
	rows := b.f.Select(b.f.Add(s), b.f.Conds(append(b.notNull(cols[:n]), m.belongs(u.Predicate, more, cols[keyEnd:])...)...))
	// joinOthers joins the rows of the table that have the new values, and another primary key than own.
	joinOthers := func(kind plan.JoinKind, left memo.Rel, own []scalar.Col) (memo.Rel, []scalar.Col) {
		table, ids := b.tableFor(m.t, needed)
		on := append(b.equal(cols[:n], ids[:n]), m.belongs(u.Predicate, more, ids[keyEnd:])...)
		on = append(on, b.keysDiffer(own, ids[n:keyEnd]))
		return b.joinByKey(kind, left, table, b.f.Conds(on...)), ids[n:keyEnd]
	}
	// One row for each value keeps the joins linear when many rows collide.
	onePerValue := func(in memo.Rel) memo.Rel {
		return b.f.Add(&memo.DistinctOn{Input: in, Keys: memo.SetOf(cols[:n]...)})
	}
	suspects, own := rows, cols[n:keyEnd]
	if m.mayBeRewritten() {
		// The other row may be the new one under a later primary key, so it needs a duplicate of its own.
		suspects, own = joinOthers(plan.Inner, onePerValue(rows), own)
		suspects = onePerValue(suspects)
	}
	duplicates, _ := joinOthers(plan.Semi, suspects, own)
	name, tname, list := u.Name, m.t.Name, names(m.t, u.Columns)
	t := m.t
	b.uniqueChecks++ // they precede the checks of foreign keys, as the errors of unique indexes do
	b.checks = slices.Insert(b.checks, b.uniqueChecks-1, Check{
		Rel: b.f.Project(duplicates, memo.SetOf(cols[:n]...), nil), Cols: cols[:n], Name: name, Title: "unique-check: " + tname + "(" + list + ")",
		Err: func(row []types.Datum) error {
			e := sqlstate.New(sqlstate.UniqueViolation, "duplicate key value violates unique constraint %q", name).WithDetail("Key (%s)=(%s) already exists.", list, show(row)).
				Showing(t.KeyDetail(u.Columns, ""))
			e.Table, e.Constraint = tname, name
			return e
		},
	})
	b.guardCheck(b.uniqueChecks-1, plan.UniqueCheck, rows)
}

// keysDiffer returns the condition that two primary keys are not equal.
func (b *Builder) keysDiffer(left, right []scalar.Col) scalar.Expr {
	var differences []scalar.Expr
	for i := range left {
		differences = append(differences, b.operator(0, "<>", b.m.Var(left[i]), b.m.Var(right[i])))
	}
	if len(differences) == 1 {
		return differences[0]
	}
	return &scalar.Or{Args: differences}
}

// mayBeRewritten reports whether a later mutation, a routine or a cascade may change the new rows before they
// are checked. A cascade can return through other tables, so every foreign key that follows updates counts.
func (m *mutator) mayBeRewritten() bool {
	mayCascade := m.spec.Op != plan.InsertOp || len(m.b.cascades) > 0
	return m.b.inSubstatement || m.b.runsRoutines || mayCascade && slices.ContainsFunc(m.t.ForeignKeys, followsUpdates)
}

// deferrableUniques adds the checks of the deferrable UNIQUE and PRIMARY KEY constraints.
func (m *mutator) deferrableUniques() {
	for i := range m.t.Indexes {
		x := &m.t.Indexes[i]
		if x.Deferrable == nil || x.State < catalog.WriteOnly {
			continue
		}
		if cols := arbiterOf(x).cols; m.changes(cols) {
			m.isUnique(&catalog.Unique{Name: x.Name, Columns: cols})
			m.b.checks[m.b.uniqueChecks-1].Deferrable = &plan.DeferrableKey{Table: m.t.ID, Constraint: x.Deferrable.ID, Deferred: x.Deferrable.Deferred}
		}
	}
}
