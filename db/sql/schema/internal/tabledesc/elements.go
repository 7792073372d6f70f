package tabledesc

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
)

// CheckNoColumnJob fails if a job is adding or dropping a column. A statement cannot read such a
// column, so it cannot copy the table's rows.
func CheckNoColumnJob(t *catalog.Table) error {
	if slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return c.Job != 0 }) {
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "a column of relation %q is being added, dropped or converted", t.Name).
			WithHint("Try again when the job has ended: see SHOW JOBS.")
	}
	return nil
}

// ConcurrentChange returns the error of a job whose table was changed in a way that it cannot
// follow.
func ConcurrentChange(t *catalog.Table) error {
	return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "another statement has changed relation %q while the schema change was under way", t.Name).
		WithHint("Run the statement again.")
}

// CheckColumnIdle fails if a job is about to add or drop a column of that name.
func CheckColumnIdle(t *catalog.Table, name string) error {
	if slices.ContainsFunc(t.Columns, func(c catalog.Column) bool { return c.Name == name && c.Job != 0 }) {
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "column %q of relation %q is being added or dropped", name, t.Name).
			WithHint("Try again when the job has ended: see SHOW JOBS.")
	}
	return nil
}

// Element is a part of a table that a job adds or drops.
type Element struct {
	State *catalog.State
	Valid *bool // nil: it has no rows to agree with
	Job   *int64
	// checked: it is a constraint, and rows may break it.
	Checked bool
}

// ElementsOf returns the elements that one job adds or drops.
func ElementsOf(t *catalog.Table, job int64) []Element {
	return slices.DeleteFunc(Changing(t), func(x Element) bool { return *x.Job != job })
}

// Changing returns all elements that jobs add or drop.
func Changing(t *catalog.Table) []Element {
	var all []Element
	add := func(x Element) {
		if *x.Job != 0 {
			all = append(all, x)
		}
	}
	for i := range t.Columns {
		add(Element{&t.Columns[i].State, nil, &t.Columns[i].Job, false})
	}
	for i := range t.Indexes {
		x := &t.Indexes[i]
		add(Element{&x.State, &x.Backfilled, &x.Job, x.Unique && x.HasImplicitRegion() && !x.Copy}) // its keys are unique only within a region
	}
	for i := range t.Checks {
		add(Element{&t.Checks[i].State, &t.Checks[i].Valid, &t.Checks[i].Job, true})
	}
	for i := range t.Uniques {
		add(Element{&t.Uniques[i].State, &t.Uniques[i].Valid, &t.Uniques[i].Job, true})
	}
	for i := range t.ForeignKeys {
		add(Element{&t.ForeignKeys[i].State, &t.ForeignKeys[i].Valid, &t.ForeignKeys[i].Job, true})
	}
	return all
}
