package build

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/tree"
)

// isIndexExpression reports whether a column holds the expression of an index. Unlike other
// computed columns, it may use a computed column.
func isIndexExpression(c *catalog.Column) bool { return c.Virtual && c.Hidden }

// writersCompute reports whether an index or a constraint may need the value of a virtual column.
// It searches the texts of expressions, since computing a column in vain does no harm.
func writersCompute(t *catalog.Table, c *catalog.Column) bool {
	name := tree.Quote(c.Name)
	return c.NotNull ||
		slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool {
			return holds(&x, c.ID) || slices.Contains(x.Storing, c.ID) || strings.Contains(x.Predicate, name)
		}) ||
		slices.ContainsFunc(t.Columns, func(o catalog.Column) bool { return isIndexExpression(&o) && strings.Contains(o.Computed, name) }) ||
		slices.ContainsFunc(t.Checks, func(k catalog.Check) bool { return slices.Contains(k.Columns, c.ID) }) ||
		slices.ContainsFunc(t.Uniques, func(u catalog.Unique) bool {
			return slices.Contains(u.Columns, c.ID) || strings.Contains(u.Predicate, name)
		}) ||
		slices.ContainsFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return slices.Contains(f.Columns, c.ID) })
}

// withVirtual returns a new row with the virtual columns that writers do not otherwise compute.
func (m *mutator) withVirtual(row []column) []column {
	var items []memo.Item
	next := 0 // the position after the table's previous column
	for i := range m.t.Columns {
		c := &m.t.Columns[i]
		if at := slices.IndexFunc(row, func(x column) bool { return x.name == c.Name }); at >= 0 {
			next = at + 1
		} else if c.Virtual && c.State == catalog.Public && !isIndexExpression(c) {
			id := m.b.m.NewCol(c.Name, c.Type)
			items = append(items, memo.Item{Col: id, X: m.b.stored(inComputed, c.Computed, row, c.Type)})
			row = slices.Insert(row, next, column{id: id, name: c.Name, table: m.t.Name})
			next++
		}
	}
	m.project(items)
	return row
}

// projectComputed adds computed columns to a relation. Those that use another one come in a second
// projection, because the items of one cannot see each other.
func (b *Builder) projectComputed(in memo.Rel, items []memo.Item) memo.Rel {
	var computed memo.ColSet
	for _, it := range items {
		computed.Add(it.Col)
	}
	var first, second []memo.Item
	for _, it := range items {
		if memo.ColsOf(it.X).Intersects(computed) {
			second = append(second, it)
		} else {
			first = append(first, it)
		}
	}
	for _, layer := range [][]memo.Item{first, second} {
		if len(layer) > 0 {
			in = b.f.Project(in, in.Props().Out, layer)
		}
	}
	return in
}
