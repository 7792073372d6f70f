package build

import (
	"slices"

	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Each round of a recursion sees only the rows of the round before. The result is therefore
// meaningful only if the recursive term treats each of those rows by itself. PostgreSQL refuses
// other terms, and so does its dialect here; CockroachDB runs them.

// within marks the start of a construct that must not contain a reference to an enclosing
// recursion, if forbids is set. The returned function marks its end.
func (b *Builder) within(construct string, forbids bool) func() {
	outer := b.nonlinear
	if forbids {
		b.nonlinear = append(b.nonlinear, construct)
	}
	return func() { b.nonlinear = outer }
}

// queryWithin builds a query that is an operand of such a construct.
func (b *Builder) queryWithin(construct string, forbids bool, s *tree.Select, outer *scope) *query {
	defer b.within(construct, forbids)()
	return b.query(s, outer)
}

func (b *Builder) checkRecursiveReference(c *cte) {
	switch {
	case b.cockroach():
	case len(b.nonlinear) > c.nonlinear:
		b.failf(0, sqlstate.InvalidRecursion, "recursive reference to query %q must not appear within %s", c.name, b.nonlinear[len(b.nonlinear)-1])
	case c.used > 1:
		b.failf(0, sqlstate.InvalidRecursion, "recursive reference to query %q must not appear more than once", c.name)
	}
}

// checkRecursiveAggregates fails if a SELECT aggregates the rows of a recursion's previous round.
func (c *core) checkRecursiveAggregates(e *tree.SelectCore) {
	var recursive func(t tree.TableExpr) bool
	recursive = func(t tree.TableExpr) bool {
		switch t := t.(type) {
		case *tree.JoinExpr:
			return recursive(t.Left) || recursive(t.Right)
		case *tree.TableRef:
			named := c.b.findCTE(t.Name.Table)
			return named != nil && named.working && t.Name.Schema == ""
		}
		return false
	}
	if len(c.aggs) > 0 && !c.b.cockroach() && slices.ContainsFunc(e.From, recursive) {
		c.b.failf(e.Position(), sqlstate.InvalidRecursion, "aggregate functions are not allowed in a recursive query's recursive term")
	}
}

// explainSelfReference replaces the error that a query of WITH RECURSIVE did not find its own name.
func (b *Builder) explainSelfReference(e *tree.CTE, format string) {
	if b.err != nil && b.err.Code == sqlstate.UndefinedTable && b.err.Message == `relation "`+e.Name+`" does not exist` {
		b.err = sqlstate.New(sqlstate.InvalidRecursion, format, e.Name).At(e.Position())
	}
}

// definitionOrder returns the queries of a WITH so that each comes after those that it names. With
// RECURSIVE a query may name a later one.
func (b *Builder) definitionOrder(w *tree.With) []*tree.CTE {
	if !w.Recursive || len(w.CTEs) < 2 {
		return w.CTEs
	}
	names := make([][]string, len(w.CTEs))
	for i, e := range w.CTEs {
		names[i] = tree.FreeTableNames(e.Query)
	}
	var out, path []*tree.CTE
	var visit func(i int)
	visit = func(i int) {
		e := w.CTEs[i]
		if slices.Contains(path, e) {
			b.failf(e.Position(), sqlstate.FeatureNotSupported, "mutual recursion between WITH items is not implemented")
		}
		if b.err != nil || slices.Contains(out, e) {
			return
		}
		path = append(path, e)
		for j, other := range w.CTEs {
			if other.Name != e.Name && slices.Contains(names[i], other.Name) {
				visit(j)
			}
		}
		path, out = path[:len(path)-1], append(out, e)
	}
	for i := range w.CTEs {
		visit(i)
	}
	return out
}
