package smith

import (
	"slices"
	"strings"

	"simulacrum/internal/sqlgen/sqltext"
)

// This file generates small queries that aim at one access path or operator. In a query drawn from
// the whole grammar, each of these shapes is too rare, and its rows are usually filtered away.

// indexedJoin is a join of two tables whose condition suits an index of the right one.
type indexedJoin struct {
	left, right, on       string
	filter                string // on the left table
	leftScope, rightScope *scope
}

// indexJoin returns a join in which each column of an index prefix is joined to the left table, or
// restricted to a constant or a list.
func (g *Generator) indexJoin() indexedJoin {
	tables := g.Schema.BaseTables()
	l, r := pick(g, tables), pick(g, tables)
	if g.chance(25) { // every key of a table finds rows in the same table
		l = r
	}
	j := indexedJoin{leftScope: g.tableScope(l, g.alias("x"), emptyScope()), rightScope: g.tableScope(r, g.alias("x"), emptyScope())}
	outer, inner := j.leftScope.tables[0], j.rightScope.tables[0]
	j.left, j.right = l.FullName()+" AS "+outer.alias, r.FullName()+" AS "+inner.alias
	var parts []string
	if indexes := filter(g.usableIndexes(r), func(x *Index) bool { return !x.Inverted }); len(indexes) > 0 {
		// Longer keys have more combinations to cover.
		x := slices.MaxFunc(sample(g, indexes, 2), func(a, b *Index) int { return len(a.Columns) - len(b.Columns) })
		parts = g.keyConditions(x, inner.alias, j.leftScope)
		j.right = r.FullName() + g.hintFor(x) + " AS " + inner.alias
	}
	if len(parts) == 0 || g.chance(20) {
		parts = append(parts, g.condition(pick(g, []*scope{j.leftScope, j.rightScope, merge(j.leftScope, j.rightScope, 1)}).own(), 0))
	}
	j.on, j.filter = strings.Join(parts, " AND "), "true"
	if g.chance(60) { // few rows on the left make lookups cheap
		j.filter = "(" + g.indexCondition(outer) + ")"
	}
	return j
}

// hintFor sometimes returns a hint that forces the secondary index x.
func (g *Generator) hintFor(x *Index) string {
	return sqltext.If(x.Name != "" && !g.stmt.inView && g.use(IndexHints, 30), "@"+x.Name)
}

// keyConditions returns conditions on a prefix of the key of x, at least one of which refers to
// the outer scope if the types allow it.
func (g *Generator) keyConditions(x *Index, alias string, outer *scope) []string {
	key := x.Columns[:max(g.between(1, len(x.Columns)), g.between(1, len(x.Columns)))]
	// A join on the last column leaves the ones before it to constants, which multiply the lookups.
	row, joined := g.Rand.IntN(1000), max(g.Rand.IntN(len(key)), g.Rand.IntN(2)*(len(key)-1))
	var parts []string
	for i, k := range key {
		r := keyRef(k, alias)
		other, ok := g.comparableRef(r.typ, outer.refs)
		if same := slices.IndexFunc(outer.refs, func(o ref) bool { return o.column == k.Column }); k.Column != nil && same >= 0 && g.chance(60) {
			other, ok = outer.refs[same], true
		}
		switch n := g.Rand.IntN(4); {
		case ok && (i == joined || n == 0):
			parts = append(parts, r.sql+" = "+other.sql)
		case n <= 2:
			parts = append(parts, r.sql+" IN ("+commas(g.storedList(k))+")")
		default:
			parts = append(parts, g.pointCondition(k, alias, row))
		}
	}
	if !x.Where.IsZero() {
		parts = append(parts, g.nearPredicate(x.Where.in(alias).sql))
	}
	return parts
}

// storedList returns values of a key column from several loaded rows. Half of the lists have no
// NULL, as lists in applications.
func (g *Generator) storedList(k IndexColumn) []string {
	list := repeat(g.between(2, 8), func() string { return g.storedValue(k.expr(), g.Rand.IntN(1000)) })
	if known := filter(list, func(v string) bool { return !strings.Contains(v, "NULL") }); len(known) > 0 && g.chance(50) {
		return known
	}
	return list
}

// indexJoinQuery returns an inner, outer, semi or anti join from indexJoin.
func (g *Generator) indexJoinQuery() relation {
	j := g.indexJoin()
	if g.use(Subqueries, 50) {
		body := " FROM " + j.left + " WHERE " + j.filter + " AND " + g.maybe(30, "NOT ") + "EXISTS (SELECT 1 FROM " + j.right + " WHERE " + j.on + ")"
		return g.project(nil, body, j.leftScope.own(), 0)
	}
	kind := " INNER"
	if g.use(OuterJoins, 40) {
		kind = " LEFT"
	}
	if g.use(IndexHints, 50) {
		kind += g.oneOf(" HASH", " MERGE", " LOOKUP")
	}
	both := merge(j.leftScope, j.rightScope, j.leftScope.rows*j.rightScope.rows/3)
	return g.project(nil, " FROM "+j.left+kind+" JOIN "+j.right+" ON "+j.on+" WHERE "+j.filter, both.own(), 0)
}

// aggregateScan returns many aggregates of one column. They have no DISTINCT or ORDER BY, so the
// database can compute them in stages on several nodes.
func (g *Generator) aggregateScan(t *Table) relation {
	sc := g.tableScope(t, "x", emptyScope())
	value := g.anyRef(sc).term
	if (value.typ.isInteger() || value.typ.is("numeric")) && g.chance(50) {
		// With many significant digits, rounding an intermediate result changes the final one.
		value = term{"(" + value.sql + "::NUMERIC" + g.oneOf(" * 1.0000000000001", " + 1000000000000.5", " * 12345678901234567") + ")", numericType}
	}
	items := []string{"count(*)", "count(" + value.sql + ")"}
	for _, f := range sample(g, filter(g.catalog.byKind[aggregateFunction], func(f *function) bool {
		return slices.Contains(commutative, f.name) && !f.inexact() && len(f.params) == 1 && f.params[0] == value.typ
	}), 6) {
		call := f.returned(f.name+"("+value.sql+")", value.typ)
		if f.selects() {
			call = normalize(call)
		}
		items = append(items, call.sql)
	}
	sql := "SELECT " + commas(items) + " FROM " + t.FullName() + " AS x" + g.maybe(30, g.where(sc.own(), 0))
	if len(sc.refs) > 0 && g.chance(50) {
		sql += " GROUP BY " + selectList(g.groupingKeys(sc))
	}
	return relation{sql: sql, rows: sc.rows}
}

// withRegionPrefix adds to indexes the keys that a REGIONAL BY ROW table really has, which begin
// with the region.
func (g *Generator) withRegionPrefix(t *Table, indexes []*Index) []*Index {
	region := g.regionColumn(t)
	if region == nil {
		return indexes
	}
	for _, x := range slices.Clone(indexes) {
		if !x.Inverted {
			prefixed := *x
			prefixed.Columns = append([]IndexColumn{{Column: region}}, x.Columns...)
			indexes = append(indexes, &prefixed)
		}
	}
	return indexes
}

// regionColumn returns the column that holds the region of a row of t, or nil.
func (g *Generator) regionColumn(t *Table) *Column {
	if i := slices.IndexFunc(t.Columns, func(c *Column) bool { return c.Type.Enum == g.regionEnum }); i >= 0 && strings.HasPrefix(t.Locality, "REGIONAL BY ROW") {
		return t.Columns[i]
	}
	return nil
}

// Unlimited returns a query to which the caller can append LIMIT and OFFSET.
func (g *Generator) Unlimited() Statement {
	g.begin()
	g.stmt.unlimited = true
	return g.anyQuery(60)
}

// Selection returns a condition over t under the alias x. At depth 0 it has no subquery.
func (g *Generator) Selection(t *Table, depth int) string {
	g.begin()
	return g.condition(g.tableScope(t, "x", emptyScope()), depth)
}

// SplitAt returns the statement that splits t or one of its indexes at the key of a loaded row, and
// the statement that spreads the resulting ranges over the nodes.
func (g *Generator) SplitAt(t *Table) (split, scatter string) {
	target, values := "TABLE "+t.FullName(), []string{g.number(0, 1<<30)}
	if indexes := filter(t.allIndexes(), func(x *Index) bool { return !x.Inverted }); len(indexes) > 0 {
		x := indexes[0]
		if g.chance(40) {
			x = pick(g, indexes)
		}
		if x.Name != "" {
			target = "INDEX " + t.FullName() + "@" + x.Name
		}
		// The values are typed, because the rows of VALUES must have a common type.
		key := x.Columns[0].expr()
		values = repeat(g.between(1, 2), func() string { return g.storedExpr(key, g.Rand.IntN(1000)) })
	}
	return "ALTER " + target + " SPLIT AT VALUES " + commas(each(values, func(v string) string {
		if g.regionColumn(t) != nil {
			v = quote(pick(g, g.options.Regions)) + ", " + v
		}
		return "(" + v + ")"
	})), "ALTER " + target + " SCATTER"
}

// tinyRelation returns a query that the optimizer knows to have at most zero, one or two rows. Many
// rules and derived properties have special cases for those.
func (g *Generator) tinyRelation() relation {
	t := pick(g, g.Schema.Tables)
	sc := g.tableScope(t, g.alias("x"), emptyScope())
	items, body := g.items(nil, sc, 0), " FROM "+t.FullName()+" AS "+sc.tables[0].alias
	switch n := g.Rand.IntN(10); {
	case n < 1:
		body += " WHERE false"
	case n < 3:
		items, body = g.items(nil, emptyScope(), 0), ""
	case n < 6 && g.Has(Aggregates):
		items = []ref{{term: g.aggregate(sc)}}
	default:
		body += g.where(sc, 0) + " ORDER BY " + commas(g.totalOrder(sc)) + g.oneOf(" LIMIT 1", " LIMIT 1", " LIMIT 2")
	}
	return relation{sql: "SELECT " + namedList(items) + body, columns: outputs(items), rows: 2}
}

// Buffering returns a query whose operators keep many rows or groups in memory. Its inputs are often
// unfiltered, since few rows survive generated conditions.
func (g *Generator) Buffering() Statement {
	if g.chance(40) {
		return g.Query()
	}
	g.begin()
	from, sc := g.from(emptyScope(), 0)
	if len(sc.refs) > 0 && g.use(Aggregates, 55) {
		items := repeat(4, func() string { return g.aggregate(sc).sql })
		return g.finish("SELECT " + commas(items) + " FROM " + from + " GROUP BY " + selectList(g.groupingKeys(sc)))
	}
	if len(sc.refs) > 0 && g.use(Windows, 50) {
		calls, clause := g.windowCalls(sc)
		return g.finish("SELECT " + namedList(calls) + " FROM " + from + clause)
	}
	s := g.finish("SELECT " + namedList(g.items(nil, sc, 0)) + " FROM " + from + " ORDER BY " + commas(g.totalOrder(sc)))
	s.Ordered = true
	return s
}
