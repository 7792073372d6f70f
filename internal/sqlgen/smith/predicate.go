package smith

import (
	"slices"
	"strings"

	"simulacrum/internal/sqlgen/sqltext"
)

var (
	comparisons  = []string{"=", "=", "=", "<", "<=", ">", ">=", "<>", "IS NOT DISTINCT FROM", "IS DISTINCT FROM"}
	inequalities = []string{"<", "<=", ">", ">="}
)

// condition returns a boolean expression in parentheses.
func (g *Generator) condition(sc *scope, depth int) string {
	if depth <= 0 || g.chance(45) {
		return "(" + g.atom(sc, max(depth, 0)) + ")"
	}
	sub := func() string { return g.condition(sc, depth-1) }
	switch n := g.Rand.IntN(20); {
	case n < 6:
		return "(" + sub() + " AND " + sub() + ")"
	case n < 14:
		return "(" + sub() + " OR " + sub() + ")"
	case n < 15: // a common factor
		common := sub()
		return "((" + common + " AND " + sub() + ") OR (" + sub() + " AND " + common + "))"
	case n < 18:
		return "(NOT " + sub() + ")"
	}
	return "(" + sub() + " IS " + g.maybe(50, "NOT ") + g.oneOf("NULL", "TRUE", "FALSE", "UNKNOWN") + ")"
}

// likelyValue returns a constant that r is likely to equal in some rows.
func (g *Generator) likelyValue(r ref) string { return g.likelyValueIn(r, g.Rand.IntN(1000)) }

// likelyValueIn returns a constant that r is likely to equal in a loaded row.
func (g *Generator) likelyValueIn(r ref, row int) string {
	if r.column != nil && g.chance(85) {
		return g.storedValue(columnExpr(r.column), row)
	}
	return g.constant(r.typ)
}

// bound returns a constant to compare r with, sometimes of a related type.
func (g *Generator) bound(r ref) string {
	if g.use(Casts, 15) {
		return g.constant(g.relatedType(r.typ))
	}
	return g.likelyValue(r)
}

// atom returns a condition that is not built from other conditions.
func (g *Generator) atom(sc *scope, depth int) string {
	r := g.anyRef(sc)
	switch n := g.Rand.IntN(100); {
	case n < 18 && len(sc.tables) > 0:
		return g.indexCondition(pick(g, sc.tables))
	case n < 32 && depth > 0 && g.allowsSubquery(sc):
		return g.subqueryCondition(r, sc, depth-1)
	case n < 39:
		return r.sql + " IS " + g.maybe(65, "NOT ") + "NULL"
	case n < 47:
		return r.sql + g.maybe(30, " NOT") + " IN (" + commas(repeat(g.between(1, 4), func() string { return g.likelyValue(r) })) + ")"
	case n < 51:
		return r.sql + " BETWEEN " + g.maybe(50, "SYMMETRIC ") + g.bound(r) + " AND " + g.bound(r)
	case n < 56:
		return g.tupleCondition([]ref{r, g.anyRef(sc)})
	case n < 64:
		if other, ok := g.comparableRef(r.typ, slices.Concat(sc.refs, sc.outer)); ok {
			return r.sql + " " + pick(g, comparisons) + " " + other.sql
		}
	case n < 70:
		return g.typedCondition(r)
	case n < 76:
		x := g.anyExpr(sc, depth+1)
		return x.sql + " " + pick(g, comparisons) + " " + g.expr(x.typ, sc, depth)
	case n < 81:
		if f, bound := g.functionReturning(boolType, sc); f != nil {
			return g.call(f, bound, sc, depth).sql
		}
	case n < 85 && r.typ.family() == numberFamily: // the optimizer may move the constant across
		return "(" + r.sql + g.oneOf(" + ", " - ", " * ") + g.Literal(r.typ) + ") " + pick(g, comparisons) + " " + g.bound(r)
	case n < 88 && r.typ.family() != otherFamily: // or remove the cast
		t := g.relatedType(r.typ)
		return r.sql + "::" + t.SQL() + " " + pick(g, comparisons) + " " + g.constant(t)
	case n < 91:
		return g.bound(r) + " " + pick(g, comparisons) + " " + r.sql
	}
	return r.sql + " " + pick(g, comparisons) + " " + g.bound(r)
}

// comparableRef returns one of refs that can be compared with a value of type t.
func (g *Generator) comparableRef(t Type, refs []ref) (ref, bool) {
	related := g.chance(30) && t.family() != otherFamily
	return pickWhere(g, refs, func(r ref) bool { return r.typ == t || related && r.typ.family() == t.family() })
}

// tupleCondition returns a condition on a row of several values. The fields of each constant come
// from one loaded row, because a combination of unrelated ones seldom equals any row.
func (g *Generator) tupleCondition(refs []ref) string {
	left := "(" + selectList(refs) + ")"
	right := func() string {
		row := g.Rand.IntN(1000)
		return "(" + commas(each(refs, func(r ref) string { return g.likelyValueIn(r, row) })) + ")"
	}
	if g.chance(15) {
		return left + " IS " + g.maybe(50, "NOT ") + "NULL"
	}
	if g.chance(30) {
		return left + g.maybe(30, " NOT") + " IN (" + commas(repeat(g.between(1, 3), right)) + ")"
	}
	return left + " " + pick(g, comparisons) + " " + right()
}

// typedCondition returns a condition that is specific to the type of r.
func (g *Generator) typedCondition(r ref) string {
	value := func() string {
		if r.column != nil && r.column.Computed.IsZero() {
			return literal(g.columnText(r.column), r.typ)
		}
		return g.Literal(r.typ)
	}
	switch t := r.typ; {
	case t.Array && g.chance(30):
		return g.Literal(t.element()) + " = ANY (" + r.sql + ")"
	case t.Array:
		return r.sql + g.oneOf(" @> ", " @> ", " <@ ", " && ") + value()
	case t == jsonType:
		key := quote(pick(g, argumentPools["key"].values))
		return substitute(g.oneOf("$1 @> $2", "$1 @> $2", "$2 <@ $1", "$1 <@ $2", "$1 ? $3", "$1 -> $3 = $2", "$1 -> $3 = '1'",
			"$1 ->> $3 = '1'", "$1 -> 0 = '1'", "$1 ?| ARRAY[$3, 'b']", "$1 ?& ARRAY[$3, 'b']", "$1 -> $3 @> $2"), []string{r.sql, value(), key})
	case t.family() == textFamily && g.chance(70):
		return r.sql + g.oneOf(" LIKE ", " LIKE ", " NOT LIKE ", " ILIKE ") + quote(pick(g, argumentPools["like"].values))
	case t.family() == textFamily:
		return r.sql + " ~ " + g.oneOf("'^a'", "'^ab?'", "'^a|b'", "'b$'")
	case t == boolType:
		return g.maybe(40, "NOT ") + r.sql
	case t.is("inet"):
		return r.sql + g.oneOf(" << ", " <<= ", " >>= ", " && ") + value()
	case t.ambiguous() || g.chance(30): // tells equal values apart
		return r.sql + "::TEXT " + g.oneOf("=", "=", "<>", ">") + " " + value() + "::TEXT"
	}
	return r.sql + " = ANY (ARRAY[" + value() + ", " + value() + "])"
}

// usableIndexes returns the indexes of t whose values deterministic statements may read.
func (g *Generator) usableIndexes(t *Table) []*Index {
	return g.withRegionPrefix(t, filter(t.allIndexes(), func(x *Index) bool { return !g.options.Deterministic || !x.unpredictable() }))
}

// someIndex returns, with the given chance, a usable index of a table in scope and the table's
// alias. Otherwise, or if that table has none, it returns nil.
func (g *Generator) someIndex(sc *scope, percent int) (x *Index, alias string) {
	if len(sc.tables) > 0 && g.chance(percent) {
		u := pick(g, sc.tables)
		if indexes := g.usableIndexes(u.Table); len(indexes) > 0 {
			return pick(g, indexes), u.alias
		}
	}
	return nil, ""
}

// keyRef returns a part of an index key as a reference.
func keyRef(k IndexColumn, alias string) ref { return ref{term: k.expr().in(alias), column: k.Column} }

// indexCondition returns a condition that an index of the table can serve.
func (g *Generator) indexCondition(u tableUse) string {
	indexes := g.usableIndexes(u.Table)
	if len(indexes) == 0 {
		return "true"
	}
	sql := g.conditionFor(pick(g, indexes), u)
	if g.chance(15) { // a union of two scans
		sql = "(" + sql + ") OR (" + g.conditionFor(pick(g, indexes), u) + ")"
	}
	return sql
}

// conditionFor fixes a prefix of the key of x to the values of a loaded row and restricts the next
// column, or the row of the next columns, to a range. It usually implies the predicate of a partial index.
func (g *Generator) conditionFor(x *Index, u tableUse) string {
	var parts []string
	row, prefix := g.Rand.IntN(1000), g.between(0, len(x.Columns))
	switch {
	case x.Inverted:
		parts = repeat(g.between(1, 2), func() string { return g.typedCondition(keyRef(x.Columns[0], u.alias)) })
	case len(x.Columns) > 1 && g.chance(15):
		parts = append(parts, g.tupleCondition(each(x.Columns, func(k IndexColumn) ref { return keyRef(k, u.alias) })))
	case len(x.Columns) > 1 && g.chance(12):
		parts = g.keysetCondition(x.Columns, u.alias, row)
	case len(x.Columns) > 1 && g.chance(10): // skips the first column
		parts = append(parts, g.pointCondition(x.Columns[1], u.alias, row))
	default:
		parts = each(x.Columns[:prefix], func(k IndexColumn) string { return g.pointCondition(k, u.alias, row) })
		if prefix == 0 || prefix < len(x.Columns) && g.chance(60) {
			parts = append(parts, g.rangeCondition(x.Columns[prefix], u.alias, row))
		}
	}
	if !x.Where.IsZero() && g.chance(85) {
		parts = append(parts, g.nearPredicate(x.Where.in(u.alias).sql))
	}
	return strings.Join(parts, " AND ")
}

// keysetCondition continues after or before a loaded row, as keyset pagination does: it fixes a
// prefix of the key, and compares two or more of the next columns as a row.
func (g *Generator) keysetCondition(key []IndexColumn, alias string, row int) []string {
	from := g.between(0, len(key)-2)
	compared := key[from:g.between(from+2, len(key))]
	columns := commas(each(compared, func(k IndexColumn) string { return k.expr().in(alias).sql }))
	values := each(compared, func(k IndexColumn) string { return g.storedValue(k.expr(), row) })
	if last := len(compared) - 1; g.chance(70) { // the row then ties with the bound until its last field, which may be NULL
		values[last] = g.storedValue(compared[last].expr(), g.Rand.IntN(1000))
	}
	parts := each(key[:from], func(k IndexColumn) string { return g.pointCondition(k, alias, row) })
	return append(parts, "("+columns+") "+pick(g, inequalities)+" ("+commas(values)+")")
}

// nearPredicate returns p, or sometimes a similar predicate that may or may not imply it.
func (g *Generator) nearPredicate(p string) string {
	if g.chance(75) {
		return p
	}
	for _, swap := range sample(g, [][2]string{{" > ", " >= "}, {" >= ", " > "}, {" < ", " <= "}, {" <= ", " = "}, {" <> ", " > "},
		{" AND ", " OR "}, {" OR ", " AND "}, {" IS NOT NULL", " IS NULL"}, {" = ", " <= "}}, 9) {
		if strings.Contains(p, swap[0]) {
			return strings.Replace(p, swap[0], swap[1], 1)
		}
	}
	return p
}

func (g *Generator) pointCondition(k IndexColumn, alias string, row int) string {
	x, value := k.expr().in(alias).sql, g.storedValue(k.expr(), row)
	switch n := g.Rand.IntN(20); {
	case strings.HasPrefix(value, "NULL") && n < 18:
		return x + " IS NULL"
	case n < 5:
		others := repeat(g.between(1, 3), func() string { return g.storedValue(k.expr(), g.Rand.IntN(1000)) })
		return x + " IN (" + value + ", " + commas(others) + ")"
	case n < 6:
		return "(" + x + " = " + value + " OR " + x + " IS NULL)"
	case n < 7:
		return x + " IS NOT DISTINCT FROM " + value
	}
	return x + " = " + value
}

func (g *Generator) rangeCondition(k IndexColumn, alias string, row int) string {
	r := keyRef(k, alias)
	switch n := g.Rand.IntN(20); {
	case n < 2:
		return r.sql + " IS NOT NULL"
	case n < 4:
		return r.sql + " <> " + g.bound(r)
	case n < 6:
		return g.typedCondition(r)
	case n < 9:
		return r.sql + g.oneOf(" > ", " >= ") + g.bound(r) + " AND " + r.sql + g.oneOf(" < ", " <= ") + g.bound(r)
	case n < 11:
		return "(" + r.sql + " < " + g.bound(r) + " OR " + r.sql + " >= " + g.bound(r) + ")"
	case n < 14:
		return r.sql + " " + pick(g, inequalities) + " " + g.bound(r)
	}
	return r.sql + " " + pick(g, inequalities) + " " + g.storedValue(k.expr(), row)
}

// where returns a WHERE clause, or "". In a subquery it usually refers to the outer query.
func (g *Generator) where(sc *scope, depth int) string {
	var parts []string
	if len(sc.outer) > 0 && len(sc.refs) > 0 && g.chance(70) {
		r := g.joinKey(sc)
		if outer, ok := g.comparableRef(r.typ, sc.outer); ok {
			parts = append(parts, r.sql+" "+g.oneOf("=", "=", "=", "=", "<", ">=", "<>", "IS NOT DISTINCT FROM")+" "+outer.sql)
		}
	}
	switch n := g.Rand.IntN(10) + 3*len(parts); {
	case n < 3 && len(sc.tables) > 0:
		parts = append(parts, "("+g.indexCondition(pick(g, sc.tables))+")")
	case n < 4 && depth > 0 && g.allowsSubquery(sc):
		parts = append(parts, "("+g.subqueryCondition(g.anyRef(sc), sc, depth-1)+")")
	case n < 7:
		parts = append(parts, g.condition(sc, depth))
	}
	return sqltext.Clause(" WHERE ", strings.Join(parts, " AND "))
}

// subqueryCondition returns EXISTS, IN, ANY or ALL over a subquery.
func (g *Generator) subqueryCondition(r ref, sc *scope, depth int) string {
	not := g.maybe(35, "NOT ")
	switch n := g.Rand.IntN(10); {
	case n < 4:
		return not + "EXISTS (" + g.query(nil, sc.nested(), depth).sql + ")"
	case n < 7:
		return r.sql + " " + not + "IN (" + g.query([]Type{r.typ}, sc.nested(), depth).sql + ")"
	case n < 8:
		other := g.anyRef(sc)
		return "(" + r.sql + ", " + other.sql + ") " + not + "IN (" + g.query([]Type{r.typ, other.typ}, sc.nested(), depth).sql + ")"
	}
	return r.sql + g.oneOf(" = ", " < ", " >= ", " <> ") + g.oneOf("ANY", "ALL") + " (" + g.query([]Type{r.typ}, sc.nested(), depth).sql + ")"
}

// scalarSubquery returns a subquery with at most one row and one column, of type t.
func (g *Generator) scalarSubquery(t Type, outer *scope, depth int) string {
	from, sc := g.from(outer.nested(), depth)
	from = " FROM " + from + g.where(sc, depth)
	if t.Array && g.chance(60) {
		return "ARRAY(SELECT " + g.expr(t.element(), sc, depth) + from + " ORDER BY " + commas(g.totalOrder(sc)) + " LIMIT 8)"
	}
	if x, ok := g.aggregateReturning(t, sc); ok && g.chance(70) {
		return "(SELECT " + x + from + ")"
	}
	return "(SELECT " + g.expr(t, sc, depth) + from + " ORDER BY " + commas(g.totalOrder(sc)) + " LIMIT 1)"
}
