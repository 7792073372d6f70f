package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/tree"
)

// rowIdentifier builds ctid as the row of the primary key's values, or returns nil. Migrations use
// ctid to remove duplicates and to change rows in batches, which only needs an identity and some
// order. The value is no position, so it exists only in the search for the rows of UPDATE and DELETE.
func (b *Builder) rowIdentifier(s *scope, e *tree.ColumnRef) scalar.Expr {
	last := len(e.Parts) - 1
	if e.Parts[last] != "ctid" || !b.findsRows {
		return nil
	}
	for ; s != nil; s = s.parent {
		cols := slices.DeleteFunc(slices.Clone(s.cols), func(c column) bool { return !c.of(e.Parts[:last]) })
		if len(cols) == 0 {
			continue
		}
		t := b.m.Col(cols[0].id).Table
		if t == nil || t.Kind != catalog.TableKind || t.IsParent() || cols[0].table != cols[len(cols)-1].table {
			return nil
		}
		key := slices.DeleteFunc(cols, func(c column) bool { return b.m.Col(c.id).Table != t || !holds(t.Primary(), b.m.Col(c.id).Column) })
		if len(key) != len(t.Primary().Columns) {
			return nil
		}
		return b.tupleOf(noteRead(e, key...))
	}
	return nil
}
