package smith

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"simulacrum/internal/sqlgen/sqltext"
)

// Query returns a SELECT statement over the schema.
func (g *Generator) Query() Statement {
	g.begin()
	return g.anyQuery(25)
}

// anyQuery returns a query. scanPercent is the share of the queries that scan one index.
func (g *Generator) anyQuery(scanPercent int) Statement {
	var r relation
	switch tables := g.Schema.BaseTables(); {
	case len(tables) > 0 && g.chance(scanPercent):
		r = g.indexScan(pick(g, tables))
	case len(tables) > 0 && g.use(Joins, 30):
		r = g.indexJoinQuery()
	case len(tables) > 0 && g.use(Aggregates, 12):
		r = g.aggregateScan(pick(g, tables))
	case g.chance(25):
		g.stmt.tinyInputs = true
		r = g.tighten(g.query(nil, emptyScope(), g.between(0, 1)))
	default:
		r = g.tighten(g.query(nil, emptyScope(), pick(g, []int{0, 1, 1, 2, 2, 3})))
	}
	s := g.finish(r.sql)
	s.Ordered = r.ordered
	return s
}

// Dump returns a query for all predictable columns of t.
func (g *Generator) Dump(t *Table) Statement {
	cols := filter(t.Columns, func(c *Column) bool { return !c.Unpredictable })
	list := cmp.Or(ColumnList(cols), "count(*)")
	return Statement{SQL: "SELECT " + list + " FROM " + t.FullName(), Deterministic: true}
}

// query returns a query with the wanted column types, or with any if want is nil.
func (g *Generator) query(want []Type, start *scope, depth int) relation {
	// Operators that keep one of several equal rows need types that can be normalized.
	mayDeduplicate := !slices.ContainsFunc(want, func(t Type) bool { return !t.normalizable() })
	switch n := g.Rand.IntN(100); {
	case n < 10 && depth > 0 && g.Has(SetOperations):
		return g.setOperation(want, start, depth-1, mayDeduplicate)
	case n >= 10 && n < 20 && depth > 0 && g.Has(CTEs):
		return g.with(want, start, depth-1)
	case n >= 20 && n < 42 && g.Has(Aggregates):
		return g.groupedSelect(want, start, depth)
	case n >= 42 && n < 50 && mayDeduplicate:
		return g.distinctSelect(want, start, depth)
	case n == 50:
		return g.values(want, start)
	}
	return g.plainSelect(want, start, depth)
}

// tighten returns r with its loose columns normalized.
func (g *Generator) tighten(r relation) relation {
	if !slices.ContainsFunc(r.columns, func(o output) bool { return o.loose }) {
		return r
	}
	from, sc := g.derived(r, emptyScope())
	return relation{sql: "SELECT " + selectList(sc.refs) + " FROM " + from, columns: outputs(sc.refs), rows: r.rows}
}

func selectList(items []ref) string {
	return commas(each(items, func(r ref) string { return r.sql }))
}

// namedList returns a select list whose columns have distinct names.
func namedList(items []ref) string {
	list := outputNames(len(items))
	for i, r := range items {
		list[i] = r.sql + " AS " + list[i]
	}
	return commas(list)
}

func outputs(items []ref) []output {
	return each(items, func(r ref) output { return output{typ: r.typ, column: r.column} })
}

// items returns the expressions of a select list.
func (g *Generator) items(want []Type, sc *scope, depth int) []ref {
	if want != nil {
		return each(want, func(t Type) ref {
			if r, ok := g.column(t, sc); ok && g.chance(70) {
				return r
			}
			return ref{term: term{g.expr(t, sc, depth), t}}
		})
	}
	return repeat(g.between(1, 4), func() ref {
		if g.chance(45) {
			return g.anyRef(sc)
		}
		return ref{term: g.anyExpr(sc, min(depth+1, 2))}
	})
}

func (g *Generator) plainSelect(want []Type, start *scope, depth int) relation {
	from, sc := g.from(start, depth)
	return g.project(want, " FROM "+from+g.where(sc, depth), sc, depth)
}

// project adds a select list, window functions, ORDER BY and LIMIT to the clauses in body.
func (g *Generator) project(want []Type, body string, sc *scope, depth int) relation {
	items := g.items(want, sc, depth)
	sortable := true
	switch {
	case len(sc.refs) > 0 && g.use(Windows, 15):
		windows, clause := g.windowCalls(sc)
		body += clause
		if want == nil {
			items = append(items, windows...)
		} else {
			items = g.items(want, &scope{refs: slices.Concat(windows, windows, items), flat: true}, 0)
		}
		sortable = sc.unique // otherwise rows with equal keys may have different row numbers
	case want == nil && g.use(SetFunctions, 3) && sc.rows*sc.loops*6 <= maxWork:
		x := g.setFunctionCall(sc.own())
		return relation{sql: "SELECT " + namedList(append(items, ref{term: x})) + body, columns: append(outputs(items), output{typ: x.typ}), rows: sc.rows * 6}
	}
	r := relation{sql: "SELECT " + namedList(items) + body, columns: outputs(items), rows: sc.rows}
	switch {
	case sortable && len(sc.keys) > 0 && g.chance(30):
		r.sql, r.ordered = r.sql+" ORDER BY "+commas(g.totalOrder(sc)), true
		g.limit(&r, 65)
	case g.vary(5):
		g.limit(&r, 100)
	}
	return r
}

// limit adds LIMIT and OFFSET with the given probability.
func (g *Generator) limit(r *relation, percent int) {
	if g.stmt.unlimited || !g.chance(percent) {
		return
	}
	n := pick(g, []int{0, 1, 1, 1, 2, 2, 3, 3, 5, 5, 8, 10, 10, 20, 100})
	count, offset := strconv.Itoa(n), g.maybe(30, " OFFSET "+g.number(0, 5))
	switch g.Rand.IntN(14) {
	case 0:
		r.sql += offset + " FETCH FIRST " + count + " ROWS ONLY"
	case 1:
		r.sql += g.oneOf(" LIMIT ALL", " LIMIT NULL", " LIMIT 9223372036854775807", "") + " OFFSET " + g.number(0, 5)
		return
	case 2:
		r.sql += " LIMIT " + g.oneOf("(SELECT "+count+")", count+" + 0") + offset
	default:
		r.sql += " LIMIT " + count + offset
	}
	r.rows = min(r.rows, max(n, 1))
}

func (g *Generator) direction() string {
	return g.oneOf("", "", "", " ASC", " DESC", " DESC") + g.maybe(12, g.oneOf(" NULLS FIRST", " NULLS LAST"))
}

// totalOrder returns sort keys that order any two distinguishable rows. They often begin with the
// key of an index, forward or reversed.
func (g *Generator) totalOrder(sc *scope) []string {
	var order []string
	tail := g.direction
	if len(sc.tables) > 0 && g.chance(55) {
		u := sc.tables[0]
		if indexes := g.usableIndexes(u.Table); len(indexes) > 0 {
			reverse := g.chance(35)
			order = indexOrder(pick(g, indexes).Columns, u.alias, reverse)
			tail = func() string { return descending(reverse) }
		}
	} else {
		order = each(sample(g, sc.refs, g.between(0, 2)), func(r ref) string { return r.sql + g.direction() })
	}
	for _, k := range sc.keys {
		order = append(order, k+tail())
	}
	if len(order) == 0 {
		return []string{"0::INT8"}
	}
	return order
}

func descending(desc bool) string { return sqltext.If(desc, " DESC") }

func indexOrder(key []IndexColumn, alias string, reverse bool) []string {
	return each(key, func(k IndexColumn) string { return keyRef(k, alias).sql + descending(k.Desc != reverse) })
}

// indexScan returns a query of one table whose filter, order and columns suit one index.
func (g *Generator) indexScan(t *Table) relation {
	indexes := g.usableIndexes(t)
	if len(indexes) == 0 {
		return g.plainSelect(nil, emptyScope(), 0)
	}
	x, sc := pick(g, indexes), g.tableScope(t, "x", emptyScope())
	body := " FROM " + t.FullName() + g.indexHint(t) + " AS x"
	skipped := g.between(0, 1) // the leading key columns that ORDER BY leaves out
	if len(x.Columns) > 1 && !x.Inverted && g.chance(35) {
		// The index supplies the order of the other columns only if the prefix has a single value.
		prefix := *x
		prefix.Columns = x.Columns[:g.between(1, len(x.Columns)-1)]
		body += " WHERE " + strings.Join(g.keyConditions(&prefix, "x", emptyScope()), " AND ")
		skipped = len(prefix.Columns)
	} else if !x.Where.IsZero() || g.chance(75) {
		body += " WHERE " + g.conditionFor(x, sc.tables[0]) + g.maybe(20, " AND "+g.condition(sc, 0))
	}
	items := each(x.Columns, func(k IndexColumn) ref { return keyRef(k, "x") })
	if r := pick(g, items); g.use(Aggregates, 15) && (r.typ.family() != otherFamily || r.typ.is("time", "interval")) {
		return relation{sql: "SELECT " + normalize(term{g.oneOf("min(", "max(") + r.sql + ")", r.typ}).sql + body}
	}
	if g.chance(50) { // the index may not cover these
		items = append(items, sample(g, sc.refs, 3)...)
	}
	r := relation{sql: "SELECT " + selectList(items) + body, rows: sc.rows}
	if g.chance(65) {
		reverse := g.chance(40)
		order := indexOrder(x.Columns[skipped:], "x", reverse)
		if sc.unique {
			order = append(order, indexOrder(t.PrimaryKey, "x", reverse)...)
		} else {
			order = append(order, sc.keys...)
		}
		r.sql, r.ordered = r.sql+" ORDER BY "+commas(order), true
		g.limit(&r, 70)
	}
	if !g.stmt.unlimited && g.use(Locking, 8) {
		r.sql += g.oneOf(" FOR UPDATE", " FOR SHARE", " FOR NO KEY UPDATE", " FOR KEY SHARE", " FOR UPDATE OF x")
		if g.vary(30) {
			r.sql += g.oneOf(" SKIP LOCKED", " NOWAIT")
		}
	}
	return r
}

// distinctSelect returns SELECT DISTINCT or SELECT DISTINCT ON.
func (g *Generator) distinctSelect(want []Type, start *scope, depth int) relation {
	from, sc := g.from(start, depth)
	body, items := " FROM "+from+g.where(sc, depth), g.items(want, sc, depth)
	if len(sc.refs) > 0 && g.chance(40) {
		on := g.groupingKeys(sc)
		order := slices.Concat(each(on, func(r ref) string { return r.sql + g.direction() }), g.totalOrder(sc))
		r := relation{sql: "SELECT DISTINCT ON (" + selectList(on) + ") " + namedList(items) + body + " ORDER BY " + commas(order),
			columns: outputs(items), rows: sc.rows, ordered: true}
		g.limit(&r, 25)
		return r
	}
	r := relation{sql: "SELECT DISTINCT " + namedList(items) + body, columns: outputs(items), rows: sc.rows}
	r.loosen()
	g.orderByPosition(&r)
	return r
}

// loosen records that r keeps an arbitrary one of several equal rows.
func (r *relation) loosen() {
	for i := range r.columns {
		r.columns[i].loose = r.columns[i].typ.ambiguous()
	}
}

// orderByPosition sometimes sorts r by all its columns.
func (g *Generator) orderByPosition(r *relation) {
	if slices.ContainsFunc(r.columns, func(o output) bool { return o.typ.ambiguous() && !o.loose }) || g.chance(65) {
		return
	}
	order := each(g.Rand.Perm(len(r.columns)), func(i int) string { return strconv.Itoa(i+1) + g.direction() })
	r.sql, r.ordered = r.sql+" ORDER BY "+commas(order), true
	g.limit(r, 60)
}

func (g *Generator) setOperation(want []Type, start *scope, depth int, mayDeduplicate bool) relation {
	left := g.query(want, start, depth)
	right := g.query(left.types(), start, depth)
	op := "UNION ALL"
	if mayDeduplicate {
		op = g.oneOf("UNION", "UNION ALL", "UNION ALL", "INTERSECT", "INTERSECT ALL", "EXCEPT", "EXCEPT ALL")
	}
	if strings.HasPrefix(op, "INTERSECT") && g.chance(50) { // unrelated queries rarely share rows
		right = left
	}
	r := relation{sql: "(" + left.sql + ") " + op + " (" + right.sql + ")", columns: slices.Clone(left.columns), rows: left.rows + right.rows}
	for i, o := range right.columns {
		r.columns[i].loose = r.columns[i].loose || o.loose
	}
	if op != "UNION ALL" {
		r.loosen()
	}
	g.orderByPosition(&r)
	return r
}

// with returns a query with common table expressions.
func (g *Generator) with(want []Type, start *scope, depth int) relation {
	visible := len(g.stmt.ctes)
	defer func() { g.stmt.ctes = g.stmt.ctes[:visible] }()
	keyword := "WITH "
	definitions := repeat(g.between(1, 2), func() string {
		name, hint := g.alias("w"), ""
		var r relation
		if g.chance(25) {
			keyword, r = "WITH RECURSIVE ", g.recursive(name, start)
		} else {
			r, hint = g.query(nil, start, depth), g.oneOf("", "", "MATERIALIZED ", "NOT MATERIALIZED ")
		}
		g.stmt.ctes = append(g.stmt.ctes, relation{sql: name, columns: r.columns, rows: r.rows})
		return name + " (" + commas(outputNames(len(r.columns))) + ") AS " + hint + "(" + r.sql + ")"
	})
	var r relation
	if g.use(Aggregates, 25) {
		r = g.groupedSelect(want, start, depth)
	} else {
		r = g.plainSelect(want, start, depth)
	}
	r.sql = keyword + commas(definitions) + " " + r.sql
	return r
}

// recursive returns the body of a recursive CTE. Its first column counts the iterations.
func (g *Generator) recursive(name string, start *scope) relation {
	t := g.scalarType()
	if t.ambiguous() || t.is("bit", "varbit") { // PostgreSQL cannot hash bit strings
		t = intType
	}
	from, sc := g.fromItem(start, 0)
	initial := "SELECT 1::INT8, " + g.expr(t, sc.own(), 1) + "::" + t.SQL() + " FROM " + from + g.where(sc, 0)
	r := relation{columns: []output{{typ: intType}, {typ: t}}, rows: sc.rows * 4}
	step, self := name, relationScope(r, name, outputNames(2), start)
	if tables := g.Schema.BaseTables(); len(tables) > 0 && g.chance(40) {
		// Joining on a unique key keeps the number of rows from growing.
		other := pick(g, tables)
		if keys := other.uniqueKeys(); len(keys) > 0 && len(keys[0]) == 1 && keys[0][0].Type.isInteger() {
			alias := g.alias("x")
			step += g.oneOf(" JOIN ", " LEFT JOIN ") + other.FullName() + " AS " + alias + " ON " + alias + "." + keys[0][0].Name + " = " + name + ".r1"
			self = merge(self, g.tableScope(other, alias, start), r.rows)
		}
	}
	r.sql = initial + g.oneOf(" UNION ", " UNION ALL ") + "SELECT " + name + ".r1 + 1, " + g.expr(t, self.own(), 1) + "::" + t.SQL() +
		" FROM " + step + " WHERE " + name + ".r1 < " + g.number(1, 4)
	return r
}

// Filtered is a query in parts, for oracles that vary its WHERE clause.
type Filtered struct{ List, From, Condition string }

// Filtered returns a select list, a FROM clause and a condition over it.
func (g *Generator) Filtered() Filtered {
	g.begin()
	from, sc := g.from(emptyScope(), 1)
	return Filtered{List: selectList(g.items(nil, sc, 0)), From: from, Condition: g.condition(sc, 2)}
}
