package tabledesc

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/sqltext"
)

// ComputedFrom returns the columns that are computed from the named ones, directly or through other
// columns. Each comes after those that it uses. The hidden columns of indexed expressions count.
func ComputedFrom(t *catalog.Table, names ...string) []*catalog.Column {
	var found []*catalog.Column
	for i := range t.Columns {
		c := &t.Columns[i]
		if slices.ContainsFunc(sqltext.ColumnsOf(c.Computed), func(n string) bool { return slices.Contains(names, n) }) {
			found = append(found, c)
			// Clip keeps append from writing into the caller's slice.
			names = append(slices.Clip(names), c.Name)
		}
	}
	return found
}

// ColumnNames returns the names of the columns with the given IDs.
func ColumnNames(t *catalog.Table, ids []catalog.ColumnID) (names []string) {
	for _, id := range ids {
		names = append(names, t.Column(id).Name)
	}
	return names
}

// AddToFamily records columns in a column family. Only SHOW CREATE uses families.
func AddToFamily(t *catalog.Table, name string, columns ...string) {
	i := slices.IndexFunc(t.Families, func(f catalog.Family) bool { return f.Name == name && name != "" })
	if i < 0 {
		t.Families = append(t.Families, catalog.Family{Name: name})
		i = len(t.Families) - 1
	}
	for _, n := range columns {
		if c := t.ColumnNamed(n); c != nil {
			t.Families[i].Columns = append(t.Families[i].Columns, c.ID)
		}
	}
}
