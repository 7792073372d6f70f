package smith

import (
	"slices"
	"strconv"
	"strings"
)

// relation is a query, or the name of a common table expression.
type relation struct {
	sql     string
	columns []output
	rows    int
	ordered bool
}

// output describes a result column.
type output struct {
	typ    Type
	column *Column // see ref.column
	// loose is set if the query may return any of several equal values, such as 1.0 or 1.00.
	loose bool
}

func (r relation) types() []Type { return each(r.columns, func(o output) Type { return o.typ }) }

// outputNames returns the names r1, r2, ... of n result columns.
func outputNames(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = "r" + strconv.Itoa(i+1)
	}
	return names
}

// from returns a FROM clause and its scope. start supplies the outer columns.
func (g *Generator) from(start *scope, depth int) (string, *scope) {
	sql, sc := g.fromItem(start, depth)
	joins := 0
	if g.Has(Joins) {
		joins = pick(g, []int{0, 0, 0, 0, 1, 1, 1, 2, 2, 4})
	}
	if g.stmt.tinyInputs && g.Has(Joins) {
		joins = g.between(1, 2)
	}
	if len(start.outer) > 0 {
		joins /= 2
	}
	for range joins {
		sql, sc = g.join(sql, sc, start, depth)
	}
	return sql, sc
}

// join joins one more item to the left side, unless the result would be too large.
func (g *Generator) join(sql string, left, start *scope, depth int) (string, *scope) {
	if depth > 0 && g.use(Lateral, 12) && left.loops*left.rows*20 <= maxWork {
		item, right := g.lateralItem(left, depth-1)
		both := merge(left, right, left.rows*right.rows)
		if g.use(OuterJoins, 40) {
			return sql + " LEFT JOIN LATERAL " + item + " ON " + g.oneOf("true", g.condition(both.own(), 0)), both
		}
		return sql + " CROSS JOIN LATERAL " + item, both
	}
	item, right := g.fromItem(start, depth)
	if g.chance(12) {
		if nested, sc := g.join(item, right, start, 0); nested != item {
			item, right = "("+nested+")", sc
		}
	}
	product := left.rows * right.rows
	if product*start.loops > maxWork {
		return sql, left
	}
	kind := g.oneOf("", " INNER")
	if g.use(OuterJoins, 50) {
		kind = g.oneOf(" LEFT", " LEFT", " LEFT OUTER", " RIGHT", " FULL")
	}
	on, unique := g.equiJoin(left, right)
	both := merge(left, right, product)
	switch {
	case on == "" && kind == " FULL" && g.options.Postgres: // PostgreSQL needs an equality
		return sql, left
	case product*start.loops <= maxWork/20 && g.chance(8):
		return sql + " CROSS JOIN " + item, both
	case on == "" || kind != " FULL" && g.chance(10):
		on = g.condition(both, min(depth, 1))
	default:
		if g.chance(25) {
			on += " AND " + g.condition(both, min(depth, 1))
		}
		if both.rows = max(product/3, left.rows, right.rows); unique {
			both.rows = max(left.rows, right.rows)
		}
		if kind != "" && !g.stmt.inView && g.use(IndexHints, 8) {
			kind = strings.TrimSuffix(kind, " OUTER") + g.oneOf(" HASH", " MERGE", " LOOKUP")
		}
	}
	return sql + kind + " JOIN " + item + " ON " + on, both
}

func merge(left, right *scope, rows int) *scope {
	return &scope{
		refs: slices.Concat(left.refs, right.refs), tables: slices.Concat(left.tables, right.tables), outer: left.outer,
		keys: slices.Concat(left.keys, right.keys), unique: left.unique && right.unique, rows: max(rows, 1), loops: left.loops,
	}
}

// joinKey returns a value to join on, preferably the first column of an index.
func (g *Generator) joinKey(sc *scope) ref {
	if x, alias := g.someIndex(sc, 60); x != nil {
		return keyRef(x.Columns[0], alias)
	}
	return g.anyRef(sc)
}

// equiJoin returns equalities between both sides, or "". It follows a foreign key or an index of
// the right side if it can, and reports whether each left row matches at most one row.
func (g *Generator) equiJoin(left, right *scope) (on string, unique bool) {
	if on := g.foreignKeyJoin(left, right); on != "" && g.chance(60) {
		return on, true
	}
	if x, alias := g.someIndex(right, 70); x != nil {
		var parts []string
		joined := false
		for _, k := range x.Columns[:g.between(1, len(x.Columns))] {
			r := keyRef(k, alias)
			if l, ok := g.comparableRef(r.typ, left.refs); ok && (!joined || g.chance(60)) {
				parts, joined = append(parts, l.sql+" = "+r.sql), true
			} else {
				parts = append(parts, g.pointCondition(k, alias, g.Rand.IntN(1000)))
			}
		}
		unique = x.Unique && len(parts) == len(x.Columns) && len(right.tables) == 1
		if !x.Where.IsZero() && g.chance(80) {
			parts = append(parts, g.nearPredicate(x.Where.in(alias).sql))
		}
		if joined {
			return strings.Join(parts, " AND "), unique
		}
	}
	for range 6 {
		r := g.joinKey(right)
		if l, ok := g.comparableRef(r.typ, left.refs); ok {
			return l.sql + " = " + r.sql, false
		}
	}
	return "", false
}

func (g *Generator) foreignKeyJoin(left, right *scope) string {
	for _, sides := range [][2]*scope{{left, right}, {right, left}} {
		for _, child := range sides[0].tables {
			for _, f := range child.ForeignKeys {
				i := slices.IndexFunc(sides[1].tables, func(u tableUse) bool { return u.Table == f.Parent })
				if i < 0 {
					continue
				}
				var parts []string
				for j, c := range f.Columns {
					parts = append(parts, child.alias+"."+c.Name+" = "+sides[1].tables[i].alias+"."+f.ParentColumns[j].Name)
				}
				return strings.Join(parts, " AND ")
			}
		}
	}
	return ""
}

// fromItem returns one item of a FROM clause.
func (g *Generator) fromItem(start *scope, depth int) (string, *scope) {
	switch n := g.Rand.IntN(100); {
	case len(g.stmt.ctes) > 0 && n < 50:
		cte := pick(g, g.stmt.ctes)
		return g.aliased(cte.sql, cte, start)
	case n >= 97 || len(g.Schema.Tables) == 0:
		return g.derived(g.values(nil, start), start)
	case g.stmt.tinyInputs && g.chance(80):
		return g.derived(g.tinyRelation(), start)
	case n >= 93 && g.Has(SetFunctions):
		return g.functionItem(start)
	case n >= 90 && depth > 0 && g.Has(Joins):
		return g.usingJoin(start, depth-1)
	case n >= 68 && depth > 0:
		return g.derived(g.query(nil, start, depth-1), start)
	}
	t := pick(g, g.Schema.Tables)
	sc := g.tableScope(t, g.alias("x"), start)
	return t.FullName() + g.indexHint(t) + " AS " + sc.tables[0].alias, sc
}

func (g *Generator) lateralItem(left *scope, depth int) (string, *scope) {
	if g.use(SetFunctions, 35) {
		return g.functionItem(left.nested())
	}
	return g.derived(g.query(nil, left.nested(), depth), left.nested())
}

func (g *Generator) indexHint(t *Table) string {
	if len(t.Indexes) == 0 || g.stmt.inView || !g.use(IndexHints, 12) {
		return ""
	}
	name := pick(g, t.Indexes).Name
	return g.oneOf("@"+name, "@"+name, "@primary", "@{FORCE_INDEX="+name+"}", "@{FORCE_INDEX="+name+",DESC}", "@{NO_INDEX_JOIN}")
}

// readable returns the columns of t that statements may read.
func (g *Generator) readable(t *Table) []*Column {
	return filter(t.Columns, func(c *Column) bool { return !c.Unpredictable || !g.options.Deterministic && !g.stmt.inView })
}

// tableScope returns the scope of a table under an alias.
func (g *Generator) tableScope(t *Table, alias string, start *scope) *scope {
	if !slices.Contains(g.stmt.reads, t) {
		g.stmt.reads = append(g.stmt.reads, t)
	}
	sc := &scope{outer: start.outer, loops: start.loops, rows: t.estimatedRows(), tables: []tableUse{{t, alias}}}
	for _, c := range g.readable(t) {
		sc.refs = append(sc.refs, ref{term: columnExpr(c).in(alias), column: c})
		g.stmt.varies = g.stmt.varies || c.Unpredictable
	}
	if sc.unique = len(t.PrimaryKey) > 0 && !t.allIndexes()[0].unpredictable(); sc.unique {
		sc.keys = each(t.PrimaryKey, func(k IndexColumn) string { return keyRef(k, alias).sql })
	} else {
		sc.keyByAllColumns()
	}
	return sc
}

func (sc *scope) keyByAllColumns() {
	for _, r := range sc.refs {
		sc.keys = append(sc.keys, totalKeys(r.term)...)
	}
}

func (g *Generator) derived(r relation, start *scope) (string, *scope) {
	return g.aliased("("+r.sql+")", r, start)
}

// aliased names a FROM item and its columns. References to loose columns are normalized.
func (g *Generator) aliased(item string, r relation, start *scope) (string, *scope) {
	alias, names := g.alias("q"), outputNames(len(r.columns))
	return item + " AS " + alias + " (" + commas(names) + ")", relationScope(r, alias, names, start)
}

func relationScope(r relation, alias string, names []string, start *scope) *scope {
	sc := &scope{outer: start.outer, loops: start.loops, rows: max(r.rows, 1)}
	for i, o := range r.columns {
		x := ref{term: term{alias + "." + names[i], o.typ}, column: o.column}
		if o.loose {
			x = ref{term: normalize(x.term)}
		}
		sc.refs = append(sc.refs, x)
	}
	sc.keyByAllColumns()
	return sc
}

// usingJoin returns a join with USING or NATURAL of two subqueries that share one column name.
func (g *Generator) usingJoin(start *scope, depth int) (string, *scope) {
	key, name := g.scalarType(), g.alias("j")
	side := func() (string, *scope) {
		r := g.plainSelect([]Type{key, g.scalarType()}, start, depth)
		alias, names := g.alias("q"), []string{name, g.alias("u")}
		return "(" + r.sql + ") AS " + alias + " (" + commas(names) + ")", relationScope(r, alias, names, start)
	}
	left, l := side()
	right, r := side()
	if l.rows*r.rows*start.loops > maxWork {
		return left, l
	}
	kind := "INNER"
	if g.Has(OuterJoins) {
		kind = g.oneOf("INNER", "LEFT", "RIGHT", "FULL")
	}
	sc := merge(l, r, l.rows*r.rows/3)
	sc.refs = append(sc.refs, ref{term: term{name, key}})
	if g.chance(40) {
		return "(" + left + " NATURAL " + kind + " JOIN " + right + ")", sc
	}
	return "(" + left + " " + kind + " JOIN " + right + " USING (" + name + "))", sc
}

// setFunctionCall returns a call of a set-returning function with one result column.
func (g *Generator) setFunctionCall(sc *scope) term {
	f := g.setFunction(func(f *function) bool { return !f.result.is("record") })
	return g.call(f, g.bind(f, sc), sc, 0)
}

func (g *Generator) setFunction(accept func(*function) bool) *function {
	return pick(g, filter(g.catalog.byKind[setFunction], func(f *function) bool { return !f.varies && g.callable(f) && accept(f) }))
}

// functionItem returns set-returning functions as a FROM item.
func (g *Generator) functionItem(start *scope) (string, *scope) {
	args := &scope{refs: start.outer, flat: true}
	if g.use(JSON, 10) {
		return g.recordItem(args, start)
	}
	if g.chance(20) {
		// The catalog does not give the columns of a record, but there are at least two.
		f := g.setFunction(func(f *function) bool { return f.result.is("record") && !strings.HasPrefix(f.name, "_") })
		call := g.call(f, g.bind(f, args), args, 0).sql
		text := output{typ: textType}
		return g.derived(relation{sql: "SELECT a::TEXT, b::TEXT FROM " + call + " AS f (a, b)", columns: []output{text, text}, rows: 4}, start)
	}
	calls := []term{g.setFunctionCall(args)}
	item := calls[0].sql
	if g.chance(20) {
		calls = append(calls, g.setFunctionCall(args))
		item = "ROWS FROM (" + item + ", " + calls[1].sql + ")"
	}
	r := relation{columns: each(calls, func(x term) output { return output{typ: x.typ} }), rows: 6}
	if g.chance(30) {
		item, r.columns = item+" WITH ORDINALITY", append(r.columns, output{typ: intType})
	}
	return g.aliased(item, r, start)
}

// values returns a VALUES list with the wanted column types, or with any if want is nil.
func (g *Generator) values(want []Type, start *scope) relation {
	if want == nil {
		want = repeat(g.between(1, 3), func() Type { return g.Type().base() })
	}
	sc := &scope{refs: start.outer}
	rows := repeat(g.between(1, 5), func() string {
		return "(" + commas(each(want, func(t Type) string { return g.leaf(t, sc) })) + ")"
	})
	return relation{sql: "VALUES " + commas(rows), columns: each(want, func(t Type) output { return output{typ: t} }), rows: len(rows)}
}
