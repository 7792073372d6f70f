package sqlmodel

import (
	"fmt"
	"slices"
)

// with applies an operator to a common table expression.
func (g *Generator) with(s scope, input source) relation {
	return g.derived(s, g.overCommonTable(s, g.where(input(s), 20)))
}

// overCommonTable returns a query that names in with WITH, and applies an operator to it. Each input
// of the operator reads it, and so can its subqueries.
func (g *Generator) overCommonTable(s scope, in relation) query {
	name, definition := g.alias(), g.selectFrom(in, some(g, in.columns, 3))
	var stored []row
	read := func(s scope) relation {
		return g.named(s, name, query{items: definition.items, rows: func() []row { return slices.Clone(stored) }})
	}
	s.commonTables = append(slices.Clip(s.commonTables), read)
	build := pick(g, g.operators).build
	if g.chance(40) { // a database inlines a common table that is read once, outside subqueries
		build = oneOf(g, g.uncorrelatedSubquery, g.uncorrelatedSubquery, g.subqueryValue, g.subqueryFilter, g.with)
	}
	body := build(s, read)
	q := g.selectFrom(g.where(body, 30), some(g, body.columns, 3))
	sql := fmt.Sprintf("WITH %s AS %s(%s) %s", name, oneOf(g, "", "MATERIALIZED ", "NOT MATERIALIZED "), definition.sql, q.sql)
	return query{sql, q.items, func() []row {
		stored = definition.rows()
		return q.rows()
	}}
}

// rerun runs an operator once for each outer row, each time on other rows. Only its input mentions the
// outer row, so the operator gives a wrong result if it keeps any state from its previous run.
func (g *Generator) rerun(s scope, input source) relation {
	outer, in := input(s), g.leaf(s)
	x := pick(g, in.columns)
	selected := g.filtered(in, g.comparison().scalars(x, g.term(outer.scope, x.typ)))
	inner := g.derived(s, g.overCommonTable(s, selected))
	inner.sql = "LATERAL " + inner.sql
	return g.join(oneOf(g, "INNER", "LEFT"), outer, inner, g.literal(boolType, boolean(true)))
}

// withRecursive iterates a join or a filter. The first column counts the iterations.
func (g *Generator) withRecursive(s scope, input source) relation {
	in, name, all := input(s), g.alias(), g.chance(50)
	widened := func(e expr) expr { return call(e.typ, "(%s)::"+e.typ.name, func(v row) value { return v[0] }, e) }
	first := g.selectFrom(in, each([]expr{g.literal(intType, integer(0)), pick(g, in.columns)}, widened))
	var working []row
	step := g.named(s, name, query{items: first.items, rows: func() []row { return working }})
	if g.chance(50) {
		step = g.joinOn(oneOf(g, "INNER", "LEFT"), step, g.leaf(s))
	}
	depth := strict(intType, "%s + 1", func(v row) value { return number(v[0].n + 1) }, step.columns[0])
	item := g.scalar(step.scope, first.items[1].typ)
	if !all && g.chance(50) { // only the removal of duplicates ends this recursion
		depth, item = step.columns[0], g.term(step.scope, item.typ)
	}
	next := g.selectFrom(g.filtered(step, comparison("<").scalars(step.columns[0], g.literal(intType, integer(2)))), []expr{depth, widened(item)})
	sql := fmt.Sprintf("WITH RECURSIVE %s (a, b) AS (%s UNION%s %s) SELECT * FROM %[1]s", name, first.sql, when(all, " ALL"), next.sql)
	return g.derived(s, query{sql, first.items, func() (out []row) {
		for working = first.rows(); len(working) > 0; working = next.rows() {
			if !all {
				working = distinct(slices.Concat(out, working))[len(out):]
			}
			out = append(out, working...)
		}
		return out
	}})
}
