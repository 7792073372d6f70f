package tabledesc

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/types"
)

// KeySuffix returns the columns of the primary key that an index lacks.
func KeySuffix(primary, x *catalog.Index) []catalog.ColumnID {
	var out []catalog.ColumnID
	for _, k := range primary.Columns {
		if !slices.ContainsFunc(x.Columns, func(c catalog.IndexColumn) bool { return c.Column == k.Column }) {
			out = append(out, k.Column)
		}
	}
	return out
}

// InKey reports whether a column is among the key or suffix columns of an index.
func InKey(x *catalog.Index, id catalog.ColumnID) bool {
	return slices.Contains(x.Suffix, id) || slices.ContainsFunc(x.Columns, func(c catalog.IndexColumn) bool { return c.Column == id })
}

// HasPrimaryKey reports whether a table has a declared primary key, deferrable or not.
func HasPrimaryKey(t *catalog.Table) bool { return !HasHiddenKey(t) || t.DeferrablePrimaryKey() != nil }

// KeyColumns returns the declared key columns of an index.
func KeyColumns(x *catalog.Index) (ids []catalog.ColumnID) {
	for _, c := range x.Named() {
		ids = append(ids, c.Column)
	}
	return ids
}

// DropExpressionColumns removes the hidden columns for the expressions of a removed index, unless
// another index uses them.
func DropExpressionColumns(t *catalog.Table, removed *catalog.Index) {
	t.Columns = slices.DeleteFunc(t.Columns, func(c catalog.Column) bool {
		return (c.Hidden && c.Virtual || c.IsShard()) && InKey(removed, c.ID) && !slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return InKey(&x, c.ID) })
	})
}

// InEntry reports whether the entries of a secondary index contain a column.
func InEntry(x *catalog.Index, id catalog.ColumnID) bool {
	return InKey(x, id) || slices.Contains(x.Suffix, id) || slices.Contains(x.Storing, id)
}

// UniqueOn reports whether no two rows agree in exactly these columns.
func UniqueOn(t *catalog.Table, ids []catalog.ColumnID) bool {
	for i := range t.Indexes {
		x := &t.Indexes[i]
		if x.Unique && x.Predicate == "" && !(x.Invalid && t.PartitionKey != nil) && x.State == catalog.Public && len(x.Named()) == len(ids) &&
			!slices.ContainsFunc(x.Named(), func(c catalog.IndexColumn) bool { return !slices.Contains(ids, c.Column) }) {
			return true
		}
	}
	return slices.ContainsFunc(t.Uniques, func(u catalog.Unique) bool {
		return u.Predicate == "" && len(u.Columns) == len(ids) && !slices.ContainsFunc(u.Columns, func(c catalog.ColumnID) bool { return !slices.Contains(ids, c) })
	})
}

// HasHiddenKey reports whether a table was created without a primary key.
func HasHiddenKey(t *catalog.Table) bool {
	key := t.Primary().Named()
	return len(key) == 1 && t.Column(key[0].Column).Hidden && strings.HasPrefix(t.Column(key[0].Column).Name, "rowid")
}

// DeclaredIndexes returns the indexes of t that statements have asked for.
func DeclaredIndexes(t *catalog.Table) (all []*catalog.Index) {
	for i := range t.Indexes {
		if x := &t.Indexes[i]; !x.Automatic && (i > 0 || !HasHiddenKey(t)) {
			all = append(all, x)
		}
	}
	return all
}

// AssignLinks identifies the new indexes of a partitioned table.
func AssignLinks(t *catalog.Table) {
	for _, x := range DeclaredIndexes(t) {
		if t.PartitionKey != nil && x.Link == 0 {
			x.Link = t.NextConstraint
			t.NextConstraint++
		}
	}
}

// IndexSpan returns the span of all entries of an index.
func IndexSpan(t *catalog.Table, x *catalog.Index) keys.Span {
	k := keys.IndexPrefix(uint64(t.ID), uint64(x.ID))
	return keys.Span{Key: k, EndKey: k.PrefixEnd()}
}

// AddHiddenKey adds the column of tables without a primary key.
func AddHiddenKey(t *catalog.Table) string {
	name := "rowid"
	for n := 1; t.ColumnNamed(name) != nil; n++ {
		name = fmt.Sprintf("rowid_%d", n)
	}
	t.Columns = append(t.Columns, catalog.Column{ID: t.NextColumn, Name: name, Type: types.IntType, State: catalog.Public, NotNull: true, Hidden: true, Default: "unique_rowid()"})
	t.NextColumn++
	return name
}
