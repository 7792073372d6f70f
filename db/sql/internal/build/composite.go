package build

import (
	"slices"

	"simulacrum/db/sql/builtins"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/memo"
	"simulacrum/db/sql/internal/scalar"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// assignField returns the value of a column after the assignment c.f = x. old is its value before.
func (b *Builder) assignField(p *place, old scalar.Expr, a *tree.Assignment) scalar.Expr {
	if _, ok := a.X.(*tree.DefaultLit); ok {
		b.failf(a.X.Position(), sqlstate.FeatureNotSupported, "cannot set a subfield to DEFAULT")
		return old
	}
	t := old.Type()
	var path []int
	for _, name := range a.Fields {
		i := slices.Index(t.Labels, name)
		switch {
		case t.Family != types.TupleFamily:
			b.failf(a.Position(), sqlstate.DatatypeMismatch, "cannot assign to field %q of column %q because its type %s is not a composite type", name, a.Columns[0], t)
			return old
		case i < 0:
			b.failf(a.Position(), sqlstate.UndefinedColumn, "cannot assign to field %q of column %q because there is no such column in data type %s", name, a.Columns[0], t)
			return old
		}
		t, path = t.Fields[i], append(path, i)
	}
	x := b.coerce(b.expr(p, a.X), t, types.Assignment, a.X.Position())
	return &scalar.Call{Overload: builtins.AssignField(old.Type(), path), Args: []scalar.Expr{old, x}, Typ: old.Type()}
}

// expandComposites replaces each column of a composite type by its fields, as for unnest in FROM.
// expand reports for each column whether that applies to it.
func (b *Builder) expandComposites(q *query, expand func(column) bool) *query {
	out := &query{rel: q.rel}
	var items []memo.Item
	for _, c := range q.cols {
		if !expand(c) {
			out.cols = append(out.cols, c)
			continue
		}
		row := b.m.Var(c.id)
		for i, name := range row.Typ.Labels {
			id := b.m.NewCol(name, row.Typ.Fields[i])
			out.cols, items = append(out.cols, column{id: id, name: name}), append(items, memo.Item{Col: id, X: b.fieldAt(row, i, 0)})
		}
	}
	if items != nil {
		out.rel = b.f.Project(q.rel, q.rel.Props().Out, items)
	}
	return out
}

// rowTypeOf returns the row type of the table that has exactly these columns, or nil.
func (b *Builder) rowTypeOf(cols []column) *types.Type {
	table := b.m.Col(cols[0].id).Table
	if table == nil || table.Kind != catalog.TableKind {
		return nil
	}
	t := table.RowType()
	same := slices.EqualFunc(cols, t.Labels, func(c column, name string) bool {
		source := b.m.Col(c.id)
		return c.name == name && source.Table == table && table.Column(source.Column).Name == name
	})
	if !same {
		return nil
	}
	return t
}

// noteRecord remembers that x, the result of e, is a row that is one value. The other rows are lists
// of values: constructors, and subqueries with several columns.
func (b *Builder) noteRecord(e tree.Expr, x scalar.Expr) {
	if t := x.Type(); t == nil || t.Family != types.TupleFamily || b.cockroach() {
		return
	}
	switch e.(type) {
	case *tree.Row:
		delete(b.records, x) // ROW((r).*) is built as r
	case *tree.Subquery, *typedExpr: // a subquery with one column marks itself
	default:
		b.markRecord(x)
	}
}

// markRecord does the same for an expression that has no syntax tree, and returns it.
func (b *Builder) markRecord(x scalar.Expr) scalar.Expr {
	if x.Type().Family != types.TupleFamily {
		return x
	}
	if b.records == nil {
		b.records = map[scalar.Expr]bool{}
	}
	b.records[x] = true
	return x
}

// isRecord reports whether an operand that is compared with a row is one value. A placeholder of
// unknown type is: it becomes a record, but noteRecord cannot know that at its first use.
func (b *Builder) isRecord(x scalar.Expr) bool {
	_, placeholder := x.(*scalar.Placeholder)
	return b.records[x] || placeholder && x.Type().Family == types.UnknownFamily
}

// compareRecords applies PostgreSQL's rule to the result of an operator: a NULL field makes the
// comparison of two lists of values NULL, but inside a record it is a value like others.
func (b *Builder) compareRecords(e scalar.Expr, operands []scalar.Expr) scalar.Expr {
	c, ok := e.(*scalar.Compare)
	switch {
	case !ok || b.cockroach() || c.Left.Type().Family != types.TupleFamily || c.Op == scalar.IsDistinctFrom || c.Op == scalar.IsNotDistinctFrom:
		return e
	case slices.ContainsFunc(operands, b.isRecord):
		return builtins.CompareAsRecords(c)
	}
	return builtins.CompareFieldsAsRecords(c)
}
