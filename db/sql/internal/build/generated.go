package build

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/tree"
)

// defaultsComputed reports whether x is DEFAULT for a computed column, which PostgreSQL accepts.
func (m *mutator) defaultsComputed(name string, x tree.Expr) bool {
	if _, ok := x.(*tree.DefaultLit); !ok || m.b.cockroach() {
		return false
	}
	c := m.t.ColumnNamed(name)
	return c != nil && c.Computed != ""
}

// withoutComputedDefaults returns an INSERT without the computed columns for which all rows have DEFAULT.
// The rows may then have no values.
func (m *mutator) withoutComputedDefaults(s *tree.Insert, outer *scope) *tree.Insert {
	if s.Source == nil || !slices.ContainsFunc(m.cols, func(c *catalog.Column) bool { return c.Computed != "" && !c.Hidden }) {
		return s
	}
	values, ok := s.Source.Body.(*tree.Values)
	if !ok {
		return s
	}
	names := m.insertedNames(s, outer)
	own, source, kept := *s, *s.Source, &tree.Values{Pos: values.Pos, Rows: make([][]tree.Expr, len(values.Rows))}
	own.Columns, own.Source, source.Body = nil, &source, kept
	repeatsName := len(slices.Compact(slices.Sorted(slices.Values(names)))) < len(names)
	if repeatsName || slices.ContainsFunc(values.Rows, func(row []tree.Expr) bool { return len(row) != len(names) }) {
		return s // the caller reports the error
	}
	for i, name := range names {
		if slices.ContainsFunc(values.Rows, func(row []tree.Expr) bool { return !m.defaultsComputed(name, row[i]) }) {
			own.Columns = append(own.Columns, name)
			for j, row := range values.Rows {
				kept.Rows[j] = append(kept.Rows[j], row[i])
			}
		}
	}
	if len(own.Columns) == len(names) || own.Columns == nil && !isPlainValues(s.Source) {
		return s
	}
	return &own
}
