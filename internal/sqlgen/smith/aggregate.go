package smith

import (
	"slices"
	"strings"
)

// commutative lists the aggregates whose result does not depend on the order of their input,
// unless it is floating-point. Any other aggregate gets an ORDER BY.
var commutative = strings.Fields(`count sum sum_int avg min max bool_and bool_or every bit_and bit_or bit_xor xor_agg
	variance var_pop var_samp stddev stddev_pop stddev_samp sqrdiff corr covar_pop covar_samp
	regr_avgx regr_avgy regr_count regr_intercept regr_r2 regr_slope regr_sxx regr_sxy regr_syy`)

// selects reports whether the aggregate returns one of its inputs.
func (f *function) selects() bool {
	return slices.Contains([]string{"min", "max", "mode", "percentile_disc"}, f.name)
}

// inexact reports whether the aggregate accumulates rounding errors.
func (f *function) inexact() bool {
	return slices.Contains(commutative, f.name) && !f.selects() && f.result.isFloat()
}

// groupingKeys returns distinct values to group by, often a prefix of an index.
func (g *Generator) groupingKeys(sc *scope) []ref {
	keys := sample(g, sc.refs, pick(g, []int{1, 1, 1, 2, 2, 3}))
	if x, alias := g.someIndex(sc, 40); x != nil {
		keys = each(x.Columns[:g.between(1, len(x.Columns))], func(k IndexColumn) ref { return keyRef(k, alias) })
	}
	return keys
}

// groupedSelect returns a query with aggregates.
func (g *Generator) groupedSelect(want []Type, start *scope, depth int) relation {
	from, input := g.from(start, depth)
	body := " FROM " + from + g.where(input, depth)
	groups := &scope{outer: start.outer, loops: start.loops, rows: 1, unique: true}
	if len(input.refs) > 0 && g.chance(75) {
		body += " GROUP BY " + g.groupBy(input, groups)
	}
	aggregates := repeat(g.between(1, 3), func() ref { return ref{term: g.aggregate(input), local: true} })
	groups.refs = append(groups.refs, aggregates...)
	having := g.maybe(25, " HAVING "+g.condition(groups, min(depth, 1)))
	if want == nil && g.chance(60) {
		r := relation{sql: "SELECT " + namedList(groups.refs) + body + having, columns: outputs(groups.refs), rows: groups.rows}
		if len(groups.keys) > 0 && g.chance(30) {
			r.sql, r.ordered = r.sql+" ORDER BY "+commas(g.totalOrder(groups)), true
			g.limit(&r, 60)
		}
		return r
	}
	return g.project(want, body+having, groups, depth)
}

// groupBy returns the list of a GROUP BY clause and adds its keys to groups.
func (g *Generator) groupBy(input, groups *scope) string {
	keys := g.groupingKeys(input)
	if g.chance(20) {
		varied := g.stmt.varies
		g.stmt.varies = false
		// A volatile key would not match its copy in the select list.
		if x := g.anyExpr(input.own(), 1); !g.stmt.varies {
			keys = append(keys, ref{term: x})
		}
		g.stmt.varies = varied
	}
	for _, k := range keys {
		r := ref{term: normalize(k.term), column: k.column, local: k.local || k.column == nil}
		if r.typ != k.typ {
			r.column = nil
		}
		groups.refs, groups.keys = append(groups.refs, r), append(groups.keys, k.sql)
	}
	groups.rows = input.rows
	list := selectList(keys)
	// PostgreSQL folds a constant key in the select list, even where a grouping set omits it.
	constantKey := !slices.ContainsFunc(input.refs, func(r ref) bool { return strings.Contains(keys[len(keys)-1].sql, r.sql) })
	if !g.use(GroupingSets, 20) || g.options.Postgres && constantKey {
		return list
	}
	grouping := ref{term: term{"GROUPING(" + list + ")::INT8", intType}, local: true}
	groups.refs, groups.keys = append(groups.refs, grouping), append(groups.keys, grouping.sql)
	groups.rows, groups.unique = 3*groups.rows, false
	first, subset := keys[0].sql, selectList(sample(g, keys, g.between(0, len(keys))))
	return g.oneOf("ROLLUP ("+list+")", "CUBE ("+list+")", "GROUPING SETS (("+list+"), ("+subset+"), ())",
		"GROUPING SETS (("+subset+"), ("+list+"))", first+", ROLLUP ("+list+")", "GROUPING SETS (ROLLUP ("+list+"), ("+first+"))", "ROLLUP (("+list+"))")
}

// aggregate returns a call of any aggregate over the rows of sc.
func (g *Generator) aggregate(sc *scope) term {
	if g.chance(15) {
		return term{"count(*)" + g.aggregateFilter(sc), intType}
	}
	kind := aggregateFunction
	if g.chance(10) {
		kind = pick(g, []functionKind{orderedSet, orderedSet, hypotheticalSet})
	}
	if f, bound := g.chooseAggregate(kind, sc, func(*function) bool { return true }); f != nil {
		return g.aggregateCall(f, bound, sc, "")
	}
	return term{"count(" + g.maybe(50, "DISTINCT ") + g.anyRef(sc).sql + ")", intType}
}

// chooseAggregate returns an accepted aggregate or window function, preferably one that takes a
// column of sc, or nil.
func (g *Generator) chooseAggregate(kind functionKind, sc *scope, accept func(*function) bool) (*function, Type) {
	t, anyType := g.anyRef(sc).typ, g.chance(25)
	f, ok := pickWhere(g, g.catalog.byKind[kind], func(f *function) bool {
		if f.varies || !g.callable(f) || !accept(f) {
			return false
		}
		return anyType || len(f.params) == 0 || kind == windowFunction || f.params[len(f.params)-1] == t || f.params[0].polymorphic() && g.chance(40)
	})
	if !ok {
		return nil, Type{}
	}
	return f, g.bind(f, sc)
}

// aggregateReturning returns an aggregate of type t.
func (g *Generator) aggregateReturning(t Type, sc *scope) (string, bool) {
	if !g.Has(Aggregates) {
		return "", false
	}
	f, bound := g.chooseAggregate(aggregateFunction, sc, func(f *function) bool { return f.result == t })
	if f == nil {
		return "", false
	}
	x := g.aggregateCall(f, bound, sc, "")
	return x.sql, x.typ == t
}

func (g *Generator) aggregateFilter(sc *scope) string {
	if g.chance(15) {
		own := sc.own()
		// A window function over groups sees aggregates, which FILTER must not contain.
		own.refs = filter(own.refs, func(r ref) bool { return !r.local })
		return " FILTER (WHERE " + g.condition(own, 0) + ")"
	}
	return ""
}

// aggregateCall returns a deterministic call of f. over is the OVER clause of a window function,
// which must define a total order unless f is commutative.
func (g *Generator) aggregateCall(f *function, bound Type, sc *scope, over string) term {
	own := sc.own()
	args := g.arguments(f, bound, own, g.between(0, 1))
	if f.inexact() { // sums of small integers are exact in any order
		for i, a := range args {
			args[i].sql = "(" + g.leaf(intType, own) + " % 100)::" + a.typ.SQL()
		}
	}
	list := each(args, func(x term) string { return x.sql })
	var sql string
	switch last := len(list) - 1; {
	case f.kind == hypotheticalSet:
		r := g.anyRef(own)
		sql = f.name + "(" + g.Literal(r.typ) + ") WITHIN GROUP (ORDER BY " + r.sql + g.direction() + ")"
	case f.kind == orderedSet:
		sql = f.name + "(" + commas(list[:last]) + ") WITHIN GROUP (ORDER BY " + list[last] + g.direction() + ")"
	case len(args) == 0:
		sql = f.name + "(*)"
	case over != "":
		sql = f.name + "(" + commas(list) + ")"
	default:
		sql = f.name + "(" + g.aggregateInput(f, args, own) + ")"
	}
	x := f.returned(sql+g.aggregateFilter(sc)+over, bound)
	if over != "" || strings.HasSuffix(x.sql, "))") {
		x.sql = "(" + x.sql + ")"
	}
	switch {
	case f.inexact():
		return term{"round(" + x.sql + "::NUMERIC, 3)", numericType}
	case f.selects() || f.name == "percentile_cont":
		return normalize(x)
	}
	return x
}

// aggregateInput returns the arguments of an aggregate with DISTINCT and ORDER BY.
func (g *Generator) aggregateInput(f *function, args []term, sc *scope) string {
	list := commas(each(args, func(x term) string { return x.sql }))
	ambiguous := slices.ContainsFunc(args, func(x term) bool { return x.typ.ambiguous() })
	distinct := g.chance(20) && (!ambiguous || f.name == "count" || f.selects())
	if distinct {
		list = "DISTINCT " + list
	}
	if slices.Contains(commutative, f.name) || g.vary(30) {
		return list
	}
	if !distinct && g.chance(50) {
		return list + " ORDER BY " + commas(g.totalOrder(sc))
	}
	var order []string
	for _, a := range args {
		for _, k := range totalKeys(a) {
			order = append(order, k+g.direction())
		}
	}
	return list + " ORDER BY " + commas(order)
}
