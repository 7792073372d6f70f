package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/types"
)

// exclusionOf returns the EXCLUDE constraint of x, or nil if it has none.
func (m *mutator) exclusionOf(x *catalog.Index) *plan.Exclusion {
	if x.Exclusion == nil || !x.Maintains() {
		return nil
	}
	e, err := plan.NewExclusion(m.t, x)
	if err != nil {
		m.b.fail(err)
	}
	return e
}

// exclusions adds a check for each EXCLUDE constraint that the statement can violate.
func (m *mutator) exclusions() {
	b := m.b
	for i := range m.t.Indexes {
		x := &m.t.Indexes[i]
		e := m.exclusionOf(x)
		if e == nil {
			continue
		}
		n, more := len(e.Columns), m.predicateColumns(x.Predicate)
		if !m.changesEntry(e.Columns, x.Predicate) {
			continue
		}
		s, cols := m.kept(slices.Concat(e.Columns, more), false)
		rows := b.f.Select(b.f.Add(s), b.f.Conds(m.belongs(x.Predicate, more, cols[n:])...))
		check := Check{Rel: b.f.Project(rows, memo.SetOf(cols[:n]...), nil), Cols: cols[:n], Name: x.Name, Title: "exclusion-check: " + x.Name,
			Kind: plan.UniqueCheck, Exclusion: e}
		if x.Exclusion.Deferrable {
			check.Deferrable = &plan.DeferrableKey{Table: m.t.ID, Constraint: x.Exclusion.ID, Deferred: x.Exclusion.Deferred}
		}
		b.checks = slices.Insert(b.checks, b.uniqueChecks, check)
		b.uniqueChecks++
	}
}

// exclusionKey returns a new row's key in an EXCLUDE constraint, followed by whether the row is in its index.
func (m *mutator) exclusionKey(a arbiter) (key []scalar.Expr) {
	for _, c := range m.insertCols(a.cols) {
		key = append(key, m.b.m.Var(c))
	}
	if a.pred == "" {
		return append(key, memo.True())
	}
	return append(key, m.b.stored(inPredicate, a.pred, m.row(m.spec.Insert), types.BoolType))
}
