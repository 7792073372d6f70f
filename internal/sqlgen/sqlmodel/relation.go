package sqlmodel

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// relation is an item of a FROM clause. After where, its text may end with a WHERE clause.
type relation struct {
	scope
	sql     string
	columns []expr
	rows    func() []row
}

// query is a SELECT statement. Of its items only the types and exactness matter.
type query struct {
	sql   string
	items []expr
	rows  func() []row
}

// operator builds a relation in a scope without terms. input generates each of its inputs.
type operator struct {
	name  string
	build func(s scope, input source) relation
}

type source func(scope) relation

func (g *Generator) newOperators() []operator {
	unary := func(name string, wherePercent int, f func(relation) query) operator {
		return operator{name, func(s scope, input source) relation { return g.derived(s, f(g.where(input(s), wherePercent))) }}
	}
	all := []operator{
		unary("filter", 100, func(in relation) query { return g.selectFrom(in, some(g, in.columns, 4)) }),
		unary("projection", 20, g.projection), unary("distinct", 20, g.selectDistinct), unary("distinct on", 20, g.distinctOn),
		unary("limit", 40, g.limit), unary("limit with ties", 20, g.limitWithTies), unary("window", 10, g.windows),
		unary("scalar aggregate", 40, g.scalarAggregation),
		unary("group by", 20, g.groupedByKeys),
		unary("grouping sets", 20, func(in relation) query {
			return g.aggregation(in, some(g, in.columns, 2), oneOf(g, "ROLLUP", "CUBE", "GROUPING SETS"))
		}),
		{"subquery filter", g.subqueryFilter}, {"subquery value", g.subqueryValue}, {"uncorrelated subquery", g.uncorrelatedSubquery},
		{"set-returning function", g.setFunction},
		{"with", g.with}, {"with recursive", g.withRecursive}, {"rerun", g.rerun}, {"join using", g.joinUsing}, {"chain of joins", g.joinChain},
		{"lateral join", func(s scope, input source) relation {
			left := input(s)
			inner := left.nested()
			right := g.derived(s, oneOf(g, g.projection, g.projection, g.groupedByKeys, g.limit, g.distinctOn, g.windows)(g.where(input(inner), 60)))
			right.sql = "LATERAL " + right.sql
			return g.join(oneOf(g, "INNER", "LEFT"), left, right, oneOf(g, g.literal(boolType, boolean(true)), g.joinCondition(left.terms, right.scope)))
		}},
	}
	for _, kind := range joinKinds() {
		all = append(all, operator{strings.ToLower(kind) + " join", func(s scope, input source) relation { return g.joinOn(kind, input(s), input(s)) }})
	}
	for _, kind := range []string{"UNION", "INTERSECT", "EXCEPT"} {
		all = append(all, operator{strings.ToLower(kind), func(s scope, input source) relation {
			q := g.setOperation(kind, input(s), input(s))
			if g.chance(20) {
				q = g.limited(g.sorted(q, nil))
			}
			return g.derived(s, q)
		}})
	}
	return all
}

func joinKinds() []string { return []string{"INNER", "LEFT", "RIGHT", "FULL"} }

// relation returns a tree with the given number of levels of operators.
func (g *Generator) relation(s scope, depth int) relation {
	if depth == 0 {
		return g.leaf(s)
	}
	op, parent := pick(g, g.operators), g.parent
	if g.chance(30) { // many rules apply to chains of similar operators
		op = pick(g, g.favoured)
	}
	if parent != "" {
		g.pairs = append(g.pairs, [2]string{parent, op.name})
	}
	g.parent = op.name
	defer func() { g.parent = parent }()
	return op.build(s, func(s scope) relation { return g.relation(s, oneOf(g, 0, depth-1, depth-1)) })
}

// leaf returns a table, a VALUES list or an enclosing common table expression.
func (g *Generator) leaf(s scope) relation {
	if len(s.commonTables) > 0 && g.chance(70) {
		return pick(g, s.commonTables)(s)
	}
	if g.focus == onConstants && g.chance(15) || g.focus != onConstants && g.chance(88) {
		return g.scan(s, pick(g, g.tables))
	}
	types := repeat(g.between(1, 2), func() *sqlType { return pick(g, g.types) })
	return g.derived(s, values(repeat(oneOf(g, 1, 1, 2, 2, 3, 4), func() []expr {
		return each(types, func(t *sqlType) expr { return g.exactOperand(s, t) })
	})))
}

func (g *Generator) exactOperand(s scope, t *sqlType) expr {
	if e := g.operand(s, t); !e.inexact {
		return e
	}
	return g.constant(t)
}

func values(rows [][]expr) query {
	return query{"VALUES (" + strings.Join(each(rows, sqlList), "), (") + ")", rows[0], func() []row { return each(rows, evalAll) }}
}

// maxWork limits the rows that the evaluation of one statement visits.
const maxWork = 1500

// bind makes r the current row of the columns.
func (g *Generator) bind(columns []expr, r row) {
	g.work++
	g.discardIf(g.work > maxWork)
	for i, c := range columns {
		*c.cell = r[i]
	}
}

// evaluator returns a function that evaluates list on a row of the columns.
func (g *Generator) evaluator(columns []expr, list ...expr) func(row) row {
	return func(r row) row {
		g.bind(columns, r)
		return evalAll(list)
	}
}

func (g *Generator) holds(columns []expr, condition expr) func(row) bool {
	return func(r row) bool {
		g.bind(columns, r)
		return !g.discard && condition.eval().isTrue()
	}
}

func (g *Generator) alias() string {
	g.aliases++
	return "x" + strconv.Itoa(g.aliases)
}

// named returns the rows of q under a new alias. item is the text before the alias.
func (g *Generator) named(s scope, item string, q query) relation {
	r, alias := relation{scope: s, rows: q.rows}, g.alias()
	var names []string
	for i, e := range q.items {
		names = append(names, "v"+strconv.Itoa(i+1))
		c := newColumn(alias+"."+names[i], e.typ)
		c.inexact = e.inexact
		r.columns = append(r.columns, c)
	}
	r.sql, r.terms = item+" AS "+alias+" ("+commas(names)+")", r.columns
	return r
}

func (g *Generator) derived(s scope, q query) relation { return g.named(s, "("+q.sql+")", q) }

// where adds a condition with the given chance. In a subquery it is usually correlated.
func (g *Generator) where(in relation, percent int) relation {
	switch {
	case len(in.outer) > 0 && g.chance(max(percent, 35)*4/5):
		return g.filtered(in, g.joinCondition(in.outer, in.scope))
	case g.chance(percent):
		return g.filtered(in, g.condition(in.scope))
	}
	return in
}

func (g *Generator) filtered(in relation, condition expr) relation {
	return relation{in.scope, in.sql + " WHERE " + condition.sql, in.columns, func() []row { return filter(in.rows(), g.holds(in.columns, condition)) }}
}

func (g *Generator) selectFrom(in relation, items []expr) query {
	return query{"SELECT " + sqlList(items) + " FROM " + in.sql, items, func() []row { return each(in.rows(), g.evaluator(in.columns, items...)) }}
}

func (g *Generator) selectTypes(in relation, types []*sqlType) query {
	return g.selectFrom(in, each(types, func(t *sqlType) expr { return g.scalar(in.scope, t) }))
}

func (g *Generator) projection(in relation) query {
	e := oneOf(g, g.computation, g.computation, g.operand)(in.scope, oneOf(g, boolType, g.typeIn(in.scope), g.typeIn(in.scope)))
	return g.selectFrom(in, append(some(g, in.terms, 2), e))
}

func (g *Generator) selectDistinct(in relation) query {
	q := g.selectFrom(in, each(some(g, in.terms, 3), inexact))
	return query{"SELECT DISTINCT" + q.sql[len("SELECT"):], q.items, func() []row { return distinct(q.rows()) }}
}

func (g *Generator) subqueryFilter(s scope, input source) relation {
	in := input(s)
	return g.derived(s, g.selectFrom(g.filtered(in, g.subqueryPredicate(in.scope, input(in.nested()))), some(g, in.columns, 3)))
}

func (g *Generator) subqueryValue(s scope, input source) relation {
	in := input(s)
	var e expr
	if g.chance(50) {
		e = g.scalarSubquery(in.scope, pick(g, g.types))
	} else {
		e = g.subqueryPredicate(in.scope, input(in.nested()))
	}
	return g.derived(s, g.selectFrom(in, append(some(g, in.columns, 2), e)))
}

// uncorrelatedSubquery adds a column with a subquery that does not mention the current row. A database
// computes its result once and caches it. Most other subqueries become joins.
func (g *Generator) uncorrelatedSubquery(s scope, input source) relation {
	in, other := input(s), input(s)
	var e expr
	if g.chance(50) {
		e = firstValue(g.grouped(other, nil, []aggregate{g.aggregate(other.columns)}, ""))
	} else {
		e = g.subqueryPredicate(in.scope, other)
	}
	return g.derived(s, g.selectFrom(in, append(some(g, in.columns, 1), e)))
}

func (g *Generator) joinOn(kind string, left, right relation) relation {
	if g.chance(10) {
		return g.join(kind, left, right, g.constant(boolType))
	}
	return g.join(kind, left, right, g.joinCondition(left.terms, right.scope))
}

func (g *Generator) join(kind string, left, right relation, on expr) relation {
	columns, lateral := slices.Concat(left.columns, right.columns), strings.HasPrefix(right.sql, "LATERAL")
	return relation{left.with(right.scope), fmt.Sprintf("(%s %s JOIN %s ON %s)", left.sql, kind, right.sql, on.sql), columns, func() (out []row) {
		var rights []row
		if !lateral {
			rights = right.rows()
		}
		matched, matches := map[int]bool{}, g.holds(right.columns, on)
		for _, l := range left.rows() {
			if g.bind(left.columns, l); lateral {
				rights = right.rows()
			}
			before := len(out)
			for i, r := range rights {
				if matches(r) {
					out, matched[i] = append(out, slices.Concat(l, r)), true
				}
			}
			if len(out) == before && (kind == "LEFT" || kind == "FULL") {
				out = append(out, slices.Concat(l, make(row, len(right.columns))))
			}
		}
		for i, r := range rights {
			if !matched[i] && (kind == "RIGHT" || kind == "FULL") {
				out = append(out, slices.Concat(make(row, len(left.columns)), r))
			}
		}
		return out
	}}
}

// joinChain joins three or four inputs. Their kinds and conditions limit the valid orders of the joins.
func (g *Generator) joinChain(s scope, input source) relation {
	chain := input(s)
	for range g.between(2, 3) {
		sides := shuffled(g, []relation{chain, g.leaf(s)})
		a := pick(g, sides[0].columns)
		on := oneOf(g, equal, equal, equal, "IS NOT DISTINCT FROM").scalars(a, g.scalar(scope{terms: sides[1].columns}, a.typ))
		chain = g.join(oneOf(g, "INNER", "LEFT", pick(g, joinKinds())), sides[0], sides[1], on)
	}
	return g.derived(s, g.selectFrom(chain, some(g, chain.columns, 4)))
}

// joinUsing returns a join on the first column with USING, or a natural join on all columns.
func (g *Generator) joinUsing(s scope, input source) relation {
	in, kind := input(s), pick(g, joinKinds())
	left := g.derived(s, g.selectFrom(in, some(g, in.columns, 2)))
	right := g.derived(s, g.selectTypes(input(s), typesOf(left.columns)))
	n, format := 1, "%s %s JOIN %s USING (v1)"
	if g.chance(35) {
		n, format = len(left.columns), "%s NATURAL %s JOIN %s"
	}
	j, merged := g.join(kind, left, right, equal.tuples(left.columns[:n], right.columns[:n])), coalesce(left.columns[0], right.columns[0])
	j.sql, merged.sql = fmt.Sprintf(format, left.sql, kind, right.sql), "v1"
	return g.derived(s, g.selectFrom(j, append(some(g, j.columns, 2), merged)))
}

// setOperation combines two inputs. Either may repeat a column, and the right one may have a narrower type.
func (g *Generator) setOperation(kind string, left, right relation) query {
	all := g.chance(50)
	a := g.selectFrom(g.where(left, 20), repeat(oneOf(g, 1, 1, 2, 2, 3), func() expr { return pick(g, left.columns) }))
	types := typesOf(a.items)
	if types[0].isNumeric() && g.chance(25) {
		types[0] = intType
	}
	b := g.selectTypes(g.where(right, 20), types)
	return query{fmt.Sprintf("(%s) %s%s (%s)", a.sql, kind, when(all, " ALL"), b.sql), each(a.items, inexact), func() []row {
		rows, others := a.rows(), b.rows()
		if kind == "UNION" {
			rows, others = slices.Concat(rows, others), nil
		}
		if !all {
			rows = distinct(rows)
		}
		return filter(rows, func(r row) bool {
			i := indexOfRow(others, r)
			if i >= 0 {
				others = slices.Delete(others, i, i+1)
			}
			return i >= 0 == (kind == "INTERSECT")
		})
	}}
}

// setFunction joins its input with unnest or generate_series of the input's values.
func (g *Generator) setFunction(s scope, input source) relation {
	in := input(s)
	x := g.term(scope{terms: in.columns}, oneOf(g, intType, arrayType))
	sql, rows := "unnest("+x.sql+")", func() []row { return elements(x.eval()) }
	if x.typ == intType {
		sql, rows = "generate_series(greatest("+x.sql+", 0), 2)", func() (out []row) {
			for n := max(x.eval().n, 0); n <= 2; n++ {
				out = append(out, row{number(n)})
			}
			return out
		}
	}
	always := g.literal(boolType, boolean(true))
	if g.chance(50) {
		j := g.join("INNER", in, g.named(s, "LATERAL "+sql, query{items: []expr{{typ: intType}}, rows: rows}), always)
		item := j.columns[len(in.columns)]
		j.sql, item.sql = in.sql, sql // in the select list, the function has the effect of this join
		return g.derived(s, g.selectFrom(j, append(some(g, in.columns, 2), item)))
	}
	right := g.named(s, "LATERAL "+sql+" WITH ORDINALITY", query{items: []expr{{typ: intType}, {typ: intType}}, rows: func() []row {
		out := rows()
		for i := range out {
			out[i] = append(out[i], integer(i+1))
		}
		return out
	}})
	return g.join(oneOf(g, "INNER", "LEFT"), in, right, oneOf(g, always, g.joinCondition(in.terms, right.scope)))
}

// printable returns e in a form whose text is the same for all equal values, if e is inexact.
func printable(e expr) expr {
	if !e.inexact {
		return e
	}
	if e.typ.spelled {
		cases := each(e.typ.values, func(v value) string { return fmt.Sprintf("WHEN %s THEN %s ", quote(v.s), number(v.n)) })
		return strict(intType, "CASE %s "+strings.Join(cases, "")+"END", func(v row) value { return number(v[0].n) }, e)
	}
	return strict(floatType, "((%s)::FLOAT8 + 0)", func(v row) value { return number(v[0].n) }, e)
}

// expressions returns several expressions for each row. As values they distinguish NULL from false,
// and they share the cost of one statement.
func (g *Generator) expressions(in relation) query {
	return g.selectFrom(in, append(some(g, in.columns, 1), repeat(g.between(2, 4), func() expr {
		return g.computation(in.scope, oneOf(g, boolType, boolType, intType, pick(g, g.types), pick(g, g.types)))
	})...))
}

// indexScan returns a table with a condition that usually suits one of its indexes.
func (g *Generator) indexScan() relation {
	in := g.scan(scope{}, pick(g, g.tables))
	hasRows, hasIndexes := len(in.rows()) > 0, len(in.indexes) > 0
	switch {
	case hasRows && hasIndexes && g.chance(10):
		return g.filtered(in, g.keysCondition(in))
	case hasRows && hasIndexes && g.chance(15):
		return g.filtered(in, g.boundaryCondition(in))
	case hasRows && g.chance(20):
		return g.filtered(in, g.rowCondition(in, pick(g, in.rows())))
	case hasIndexes && g.chance(85):
		return g.filtered(in, g.indexCondition(in.scope, pick(g, in.indexes)))
	}
	return g.where(in, 100)
}

// joinedIndexScan joins each row of a table with a range of an index, whose bounds are often NULL. A
// distributed plan divides only one scan among the nodes. The others are sent with their bounds, which
// the receivers evaluate.
func (g *Generator) joinedIndexScan() relation {
	left, right := g.scan(scope{}, pick(g, g.tables)), g.scan(scope{}, pick(g, g.tables))
	if len(right.indexes) == 0 {
		return g.joinOn("LEFT", left, right)
	}
	g.moreNullsPercent = 40
	key := pick(g, right.indexes).key[0].expr
	on := g.comparison().scalars(key, g.constant(key.typ))
	if g.chance(25) {
		on = g.predicateOn(scope{}, key)
	}
	return g.join(oneOf(g, "LEFT", "LEFT", "INNER"), left, right, on)
}

// query returns a complete query that suits the focus, and whether its rows are ordered.
func (g *Generator) query() (_ query, ordered bool) {
	s := scope{subqueries: 2}
	var in relation
	switch depth := oneOf(g, 1, 1, 1, 1, 2, 2, 2, 2, 3); {
	case g.focus == onFunctions:
		q := oneOf(g, g.expressions, g.expressions, g.windows, g.windows, g.groupedByKeys)(g.scan(scope{}, g.tables[0]))
		if in = g.derived(s, q); !slices.ContainsFunc(q.items, func(e expr) bool { return e.inexact }) {
			return q, false
		}
	case g.focus == onIndexes && g.chance(8): // few rows pass a condition, too few to spill or to span nodes
		in = g.derived(s, oneOf(g, g.groupedByKeys, g.selectDistinct, g.distinctOn, g.limit)(g.scan(scope{}, pick(g, g.tables))))
	case g.focus == onIndexes && g.chance(8):
		in = g.joinedIndexScan()
	case g.focus == onIndexes && g.chance(90):
		in = g.indexScan()
		if g.chance(15) { // these depend on the order, the keys and the constants of the scan
			in = g.derived(s, oneOf(g, g.groupedByKeys, g.selectDistinct, g.distinctOn, g.scalarAggregation, g.scalarAggregation)(in))
		}
	case g.focus == onConstants && g.chance(60): // alternative plans verify the properties of a single operator
		in = g.relation(scope{}, 1)
	case g.focus == onOperators && g.chance(15):
		in = g.rerun(s, g.leaf)
	default:
		in = g.where(g.relation(s, depth), 35)
	}
	if g.chance(5) { // an optimizer can remove all columns, and with them some operators
		return query{"SELECT count(*) FROM " + in.sql, []expr{{typ: intType}}, func() []row { return []row{{integer(len(in.rows()))}} }}, false
	}
	if g.chance(70) {
		return g.selectFrom(in, each(oneOf(g, in.columns, in.columns, some(g, in.terms, 3)), printable)), false
	}
	o := g.orderingOf(in)
	sorted := relation{in.scope, in.sql + g.orderBy(o), in.columns, func() []row { return o.sort(in.rows(), g.evaluator(in.columns, o.exprs()...)) }}
	q := g.selectFrom(sorted, each(each(oneOf(g, o.exprs(), some(g, o.exprs(), 3)), inexact), printable))
	if g.chance(40) {
		q = g.limited(q)
	}
	return q, true
}
