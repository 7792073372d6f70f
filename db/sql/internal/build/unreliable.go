package build

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/tree"
)

// Builds up to 1feb9ff2 accepted an index on an expression that depends on the session, and each writer
// computed its entries with its own settings. Such an index is unreliable: it may lack entries and have
// stale ones. Writers still maintain it for the older nodes of a cluster, but nothing relies on it.

// readable returns t, or a copy in which its unreliable indexes are write-only.
func (b *Builder) readable(t *catalog.Table) *catalog.Table {
	result := t
	for i := 1; i < len(t.Indexes); i++ {
		if x := &t.Indexes[i]; x.State == catalog.Public && b.isUnreliable(t, x) {
			if result == t {
				result = new(*t)
				result.Indexes = slices.Clone(t.Indexes)
			}
			result.Indexes[i].State = catalog.WriteOnly
		}
	}
	return result
}

// unreliableUniques enforces the unreliable unique indexes by queries.
func (m *mutator) unreliableUniques() {
	for i := range m.t.Indexes {
		x := &m.t.Indexes[i]
		if !x.Unique || x.State != catalog.Public || !m.b.isUnreliable(m.t, x) {
			continue
		}
		m.spec.Unreliable = append(m.spec.Unreliable, x.ID)
		if cols := arbiterOf(x).cols; m.changesEntry(cols, x.Predicate) {
			m.isUnique(&catalog.Unique{Name: x.Name, Columns: cols, Predicate: x.Predicate})
		}
	}
}

// isUnreliable reports whether the entries of an index can depend on the session that wrote them.
func (b *Builder) isUnreliable(t *catalog.Table, x *catalog.Index) bool {
	if b.dependsOnSession(t, x.Predicate, nil) {
		return true
	}
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Virtual && !c.IsShard() && (holds(x, c.ID) || slices.Contains(x.Storing, c.ID)) && b.dependsOnSession(t, c.Computed, c) {
			return true
		}
	}
	return false
}

// dependsOnSession reports whether a stored expression, or a virtual column in it, can have another
// value in another session. of is the column that the expression computes, or nil.
func (b *Builder) dependsOnSession(t *catalog.Table, text string, of *catalog.Column) bool {
	if text == "" {
		return false
	}
	if of == nil || isIndexExpression(of) {
		for i := range t.Columns {
			c := &t.Columns[i]
			if c.Virtual && !c.Hidden && strings.Contains(text, tree.Quote(c.Name)) && b.dependsOnSession(t, c.Computed, c) {
				return true
			}
		}
	}
	if _, _, marked := tree.CutDialect(text); marked { // Bind has checked it
		return false
	}
	x, err := parser.ParseExpr(text)
	if err != nil {
		return false // the statement fails when it builds the text
	}
	site := Site{Catalog: b.cat, Table: t}
	if of != nil {
		site.Want = of.Type
	}
	own := site.inspect(x, tree.DefaultDialect(false))
	return !own.immutable || own.hasRelativeLiteral() || !own.sameAs(site.inspect(x, tree.DefaultDialect(true)))
}
