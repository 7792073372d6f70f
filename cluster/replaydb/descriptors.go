package replaydb

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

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
	return cmp.Or(referenceProblem(t, tables), dependentProblem(t), copyProblem(t))
}

// dependentProblem describes a finished object that needs a column which is not public, or returns "".
// A job may remove that column, and would leave the object behind.
func dependentProblem(t *catalog.Table) string {
	problem := ""
	require := func(name string, job int64, columns []catalog.ColumnID) {
		for _, id := range columns {
			if c := t.Column(id); job == 0 && (c == nil || c.State != catalog.Public) {
				problem = fmt.Sprintf("%s depends on column %d, which is not public", name, id)
			}
		}
	}
	for _, x := range publicIndexes(t) {
		require("index "+x.Name, x.Job, slices.Concat(keyColumns(x.Columns), x.Storing))
	}
	for _, k := range t.Checks {
		require("constraint "+k.Name, k.Job, k.Columns)
	}
	for _, u := range t.Uniques {
		require("constraint "+u.Name, u.Job, u.Columns)
	}
	for _, f := range t.ForeignKeys {
		require("constraint "+f.Name, f.Job, f.Columns)
	}
	for _, g := range t.Triggers {
		require("trigger "+g.Name, 0, g.Columns)
	}
	return problem
}

// copyProblem describes a job's copy of a unique index that has outlived its original, or returns "".
// Writers enforce the copy, so it would reject rows that the schema allows. The replay excuses
// such errors while a job runs.
func copyProblem(t *catalog.Table) string {
	for i := range t.Indexes {
		x := &t.Indexes[i]
		key, isCopy := originalKey(t, x)
		// Clients do not choose the values of a hidden key, such as rowid.
		isGenerated := slices.ContainsFunc(key, func(id catalog.ColumnID) bool { return t.Column(id).Hidden && !t.Column(id).Virtual })
		if !isCopy || !x.Unique || isGenerated {
			continue
		}
		isOriginal := func(o catalog.Index) bool {
			coversRows := o.Predicate == "" || o.Predicate == x.Predicate
			return o.Job != x.Job && o.Unique && coversRows && containsAll(key, keyColumns(o.Named()))
		}
		if !slices.ContainsFunc(t.Indexes, isOriginal) {
			return fmt.Sprintf("index %s is the copy of a unique index that does not exist", x.Name)
		}
	}
	return ""
}

// originalKey reports whether a job fills x to replace another index, and returns the key of that index.
func originalKey(t *catalog.Table, x *catalog.Index) (key []catalog.ColumnID, isCopy bool) {
	key = keyColumns(x.Named())
	isCopy = x.Copy
	for i, id := range key {
		c := t.Column(id)
		if c.Job == 0 || c.Job != x.Job || x.Backfilled {
			continue
		}
		// A change of type names its new column after the old one.
		if old := t.ColumnNamed(strings.TrimSuffix(c.Name, fmt.Sprintf("_%d", id))); old != nil && old != c {
			key[i] = old.ID
			isCopy = true
		}
	}
	return key, isCopy
}

func containsAll(columns, subset []catalog.ColumnID) bool {
	return !slices.ContainsFunc(subset, func(id catalog.ColumnID) bool { return !slices.Contains(columns, id) })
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
	for _, x := range publicIndexes(t) {
		if x.Unique && x.Predicate == "" && containsAll(columns, keyColumns(x.Named())) {
			return true
		}
	}
	return slices.ContainsFunc(t.Uniques, func(u catalog.Unique) bool { return u.Predicate == "" && containsAll(columns, u.Columns) })
}

func keyColumns(key []catalog.IndexColumn) []catalog.ColumnID {
	ids := make([]catalog.ColumnID, len(key))
	for i, k := range key {
		ids[i] = k.Column
	}
	return ids
}
