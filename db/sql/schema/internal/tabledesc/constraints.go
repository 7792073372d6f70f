package tabledesc

import (
	"fmt"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/sqltext"
)

// FreeName returns name, with a number appended if an index or constraint of t already has it.
func FreeName(t *catalog.Table, name string) string {
	taken := func(n string) bool {
		return slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.Name == n }) || ConstraintNamed(t, n) != nil
	}
	base := name
	for n := 1; taken(name); n++ {
		name = fmt.Sprintf("%s%d", base, n)
	}
	return name
}

// ConstraintNamed finds a constraint that is no index by its name: a *catalog.Check, *catalog.Unique,
// *catalog.ForeignKey or *catalog.TriggerDef.
func ConstraintNamed(t *catalog.Table, name string) any {
	for i := range t.Checks {
		if t.Checks[i].Name == name {
			return &t.Checks[i]
		}
	}
	for i := range t.Uniques {
		if t.Uniques[i].Name == name {
			return &t.Uniques[i]
		}
	}
	for i := range t.ForeignKeys {
		if t.ForeignKeys[i].Name == name {
			return &t.ForeignKeys[i]
		}
	}
	for i := range t.Triggers {
		if name != "" && t.Triggers[i].Constraint == name {
			return &t.Triggers[i]
		}
	}
	return nil
}

// UniqueUses returns a function that reports whether a unique constraint has the column in its key or in its predicate.
func UniqueUses(id catalog.ColumnID, name string) func(catalog.Unique) bool {
	return func(u catalog.Unique) bool {
		return slices.Contains(u.Columns, id) || slices.Contains(sqltext.ColumnsOf(u.Predicate), name)
	}
}

// DeferrableID returns the ID of the deferrable constraint with the given name, or 0.
func DeferrableID(t *catalog.Table, name string) catalog.ConstraintID {
	if x := t.IndexNamed(name); x != nil && x.Deferrable != nil {
		return x.Deferrable.ID
	} else if x != nil && x.Exclusion != nil && x.Exclusion.Deferrable {
		return x.Exclusion.ID
	}
	switch k := ConstraintNamed(t, name).(type) {
	case *catalog.ForeignKey:
		if k.Deferrable {
			return k.ID
		}
	case *catalog.TriggerDef:
		if k.Deferrable {
			return k.ID
		}
	}
	return 0
}

// SetDeferrable applies tree.ConstraintDef.Deferrable.
func SetDeferrable(f *catalog.ForeignKey, clause string) {
	f.Deferrable = clause != ""
	f.Deferred = clause == "INITIALLY DEFERRED"
}

// RemovePolicy removes the policy with a name, if t has one.
func RemovePolicy(t *catalog.Table, name string) {
	t.Policies = slices.DeleteFunc(t.Policies, func(p catalog.Policy) bool { return p.Name == name })
}

// RemoveTrigger removes the trigger with an ID, if t has one.
func RemoveTrigger(t *catalog.Table, id catalog.ConstraintID) {
	t.Triggers = slices.DeleteFunc(t.Triggers, func(g catalog.TriggerDef) bool { return g.ID == id })
}
