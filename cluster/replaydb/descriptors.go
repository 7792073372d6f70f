package replaydb

import (
	"fmt"
	"slices"

	"simulacrum/db/sql/catalog"
)

// descriptorProblem returns a rule of the catalog that t violates, or "". tables holds the descriptors
// of the same moment. The reference runs the same DDL code, so a replay would not notice.
func descriptorProblem(t *catalog.Table, tables map[catalog.ID]*catalog.Table) string {
	if !isStored(t) {
		return ""
	}
	isMissing := func(id catalog.ColumnID) bool { return t.Column(id) == nil }
	for i := range t.Indexes {
		x := &t.Indexes[i]
		if slices.ContainsFunc(slices.Concat(keyColumns(x.Columns), x.Suffix, x.Storing), isMissing) {
			return fmt.Sprintf("index %s has a column that does not exist", x.Name)
		}
		if x.State != catalog.Public && x.Job == 0 {
			return fmt.Sprintf("index %s is not public, and has no job", x.Name)
		}
	}
	for _, id := range keyColumns(t.Primary().Columns) {
		if c := t.Column(id); !c.NotNull || c.State != catalog.Public {
			return fmt.Sprintf("column %s of the primary key is nullable or not public", c.Name)
		}
	}
	for _, k := range t.Checks {
		if slices.ContainsFunc(k.Columns, isMissing) {
			return fmt.Sprintf("constraint %s has a column that does not exist", k.Name)
		}
	}
	for _, u := range t.Uniques {
		if slices.ContainsFunc(u.Columns, isMissing) {
			return fmt.Sprintf("constraint %s has a column that does not exist", u.Name)
		}
	}
	for _, f := range t.ForeignKeys {
		parent := tables[f.RefTable]
		if slices.ContainsFunc(f.Columns, isMissing) {
			return fmt.Sprintf("constraint %s has a column that does not exist", f.Name)
		}
		if !isStored(parent) || !slices.Contains(parent.References, catalog.Reference{Table: t.ID, Constraint: f.ID}) {
			return fmt.Sprintf("foreign key %s is unknown to its parent", f.Name)
		}
	}
	return referenceProblem(t, tables)
}

// referenceProblem describes a reference to t that lacks its foreign key or its unique key, or returns "".
func referenceProblem(t *catalog.Table, tables map[catalog.ID]*catalog.Table) string {
	for _, ref := range t.References {
		child := tables[ref.Table]
		if !isStored(child) {
			return fmt.Sprintf("the referencing table %d does not exist", ref.Table)
		}
		i := slices.IndexFunc(child.ForeignKeys, func(f catalog.ForeignKey) bool { return f.ID == ref.Constraint })
		if i < 0 {
			return fmt.Sprintf("the referencing table %s has no constraint %d", child.Name, ref.Constraint)
		}
		if f := &child.ForeignKeys[i]; !hasUniqueKey(t, f.RefColumns) {
			return fmt.Sprintf("foreign key %s of table %s references no unique key", f.Name, child.Name)
		}
	}
	return ""
}

// hasUniqueKey reports whether a public index or a constraint makes the columns unique in all rows.
func hasUniqueKey(t *catalog.Table, columns []catalog.ColumnID) bool {
	isCovered := func(key []catalog.ColumnID) bool {
		return !slices.ContainsFunc(key, func(id catalog.ColumnID) bool { return !slices.Contains(columns, id) })
	}
	for _, x := range publicIndexes(t) {
		if x.Unique && x.Predicate == "" && isCovered(keyColumns(x.Named())) {
			return true
		}
	}
	return slices.ContainsFunc(t.Uniques, func(u catalog.Unique) bool { return u.Predicate == "" && isCovered(u.Columns) })
}

func keyColumns(key []catalog.IndexColumn) []catalog.ColumnID {
	ids := make([]catalog.ColumnID, len(key))
	for i, k := range key {
		ids[i] = k.Column
	}
	return ids
}
