package lookup

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
)

// Present is a catalog of the past with the access rules of a newer one.
type Present struct {
	// Source is the newer catalog, and Merged the result.
	Source, Merged *records.Snapshot
	// redefined has the relations whose present rules would mean something else in the past: views
	// that are dropped or have another query, and tables whose policies use names that have moved.
	redefined map[catalog.ID]bool
}

// NewPresent returns the objects of past with the owners, grants and policies that they have in now. It also
// takes the roles from there, and the bodies of routines, since policies call them.
func NewPresent(past, now *records.Snapshot) *Present {
	p := &Present{Source: now, Merged: past.Clone(), redefined: map[catalog.ID]bool{}}
	p.Merged.Roles = now.Roles
	for _, old := range past.Ordered {
		id := old.Header().ID
		current := now.Objects[id]
		switch {
		case current == nil: // its last rules are unknown
			o := old.Clone()
			o.Header().Owner = records.Root
			o.Header().Grants = nil
			p.redefined[id] = true
			p.Merged.Put(o)
		case current.Header().Version != old.Header().Version:
			p.Merged.Put(withRulesOf(old, current))
		}
		if current != nil && current.Table != nil {
			p.redefined[id] = isRedefined(past, now, id)
		}
	}
	return p
}

// withRulesOf returns a copy of old with the parts of current that decide access.
func withRulesOf(old, current *records.Object) *records.Object {
	o := old.Clone()
	o.Header().Owner = current.Header().Owner
	o.Header().Grants = current.Header().Grants
	if r := o.Routine; r != nil {
		o.Routine = new(*current.Routine)
		o.Routine.Header = r.Header
		o.Routine.Schema = r.Schema
	}
	if t, now := o.Table, current.Table; t != nil {
		t.ColumnGrants = now.ColumnGrants
		t.Policies = now.Policies
		t.RowSecurity = now.RowSecurity
		t.ForceRowSecurity = now.ForceRowSecurity
		if t.View != nil {
			t.View.Invoker = now.View.Invoker
			t.View.Barrier = now.View.Barrier
		}
	}
	return o
}

func isRedefined(past, now *records.Snapshot, id catalog.ID) bool {
	old, t := past.Objects[id].Table, now.Objects[id].Table
	if t.Kind == catalog.ViewKind {
		return t.Dropped || t.View.Query != old.View.Query // hiding a column of a view takes DROP and CREATE
	}
	moved := func(id catalog.ID) bool { return !sameNames(past.Objects[id], now.Objects[id]) }
	return t.RowSecurity && slices.ContainsFunc(t.Queries(), func(v *catalog.View) bool { return slices.ContainsFunc(v.DependsOn, moved) })
}

// sameNames reports whether an object and its columns have the same names in two versions. Columns
// may have been added.
func sameNames(old, current *records.Object) bool {
	if old == nil || current == nil || old.Name() != current.Name() {
		return false
	}
	return old.Table == nil || !slices.ContainsFunc(old.Table.Columns, func(c catalog.Column) bool {
		now := current.Table.ColumnNamed(c.Name)
		return c.State == catalog.Public && !c.Hidden && (now == nil || now.ID != c.ID)
	})
}

// checkDefinition fails if a historical read uses a redefined relation that the user does not own.
func checkDefinition(c *Catalog, t *catalog.Table) error {
	if c.Present == nil || !c.Present.redefined[t.ID] || c.Principal(c.Session.User).Owns(&t.Header) {
		return nil
	}
	return sqlstate.New(sqlstate.InsufficientPrivilege, "permission denied to read %q as of that time: its query, or an object that its policies use, has changed since", t.Name).
		WithHint("Choose a later time, or read it as its owner.")
}
