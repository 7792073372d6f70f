package sqlmodel

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// aggregate is a call of an aggregate function.
type aggregate struct {
	call string
	// wrapper is a format that converts the call's result to typ. An OVER clause goes inside of it.
	wrapper string
	typ     *sqlType
	of      func(group []row) value
}

// aggregateFunction computes a result from the values of its argument.
type aggregateFunction struct {
	name, wrapper, moreArguments string
	typ                          *sqlType
	needsOrder                   bool
	of                           func(row) value
}

// skipNulls returns a function that applies f to the values that are not NULL, if there are any.
func skipNulls(f func(row) value) func(row) value {
	return func(v row) value {
		if v = nonNull(v); len(v) == 0 {
			return value{}
		}
		return f(v)
	}
}

func sum(values row) (total float64) {
	for _, v := range values {
		total += v.n
	}
	return total
}

func joined(values row, separator string) string {
	return strings.Join(each(values, value.String), separator)
}

// moment returns eight times the sum of the products of deviations from the means, divided by divisor
// and rounded. It returns NULL unless there are values and divisor is positive.
func (g *Generator) moment(a, b row, divisor int) value {
	if len(a) == 0 || divisor <= 0 {
		return value{}
	}
	n, products := float64(len(a)), 0.0
	for i := range a {
		products += float64(a[i].n * b[i].n)
	}
	scaled := 8 * (float64(n*products) - float64(sum(a)*sum(b))) / (n * float64(divisor))
	g.discardIf(math.Abs(scaled-math.Round(scaled)) > 0.499) // rounding errors would decide
	return g.result(math.Round(scaled))
}

// variance returns a function for moment. lost is the number of degrees of freedom that the mean takes.
func (g *Generator) variance(lost int) func(row) value {
	return skipNulls(func(v row) value { return g.moment(v, v, len(v)-lost) })
}

// regression returns an aggregate of the pairs of numbers in which neither is NULL.
func (g *Generator) regression(columns []expr, y, x expr) aggregate {
	name := oneOf(g, "regr_count", "regr_sxx", "regr_syy", "regr_sxy", "covar_pop", "covar_samp")
	return aggregate{name + tuple([]expr{y, x}), "round(%s::FLOAT8 * 8)::INT8", intType, func(group []row) value {
		pairs := filter(each(group, g.evaluator(columns, y, x)), func(r row) bool { return !hasNull(r) })
		ys, xs, n := each(pairs, func(r row) value { return r[0] }), each(pairs, func(r row) value { return r[1] }), len(pairs)
		return map[string]value{"regr_count": integer(8 * n), "regr_sxx": g.moment(xs, xs, 1), "regr_syy": g.moment(ys, ys, 1),
			"regr_sxy": g.moment(xs, ys, 1), "covar_pop": g.moment(xs, ys, n), "covar_samp": g.moment(xs, ys, n-1)}[name]
	}}
}

func foldBits(f func(a, b int) int) func(row) value {
	return skipNulls(func(v row) value {
		bits := int(v[0].n)
		for _, x := range v[1:] {
			bits = f(bits, int(x.n))
		}
		return integer(bits)
	})
}

// aggregateFunctions returns the functions that accept a type.
func (g *Generator) aggregateFunctions(t *sqlType) (all []aggregateFunction) {
	add := func(name, wrapper string, result *sqlType, f func(row) value) {
		all = append(all, aggregateFunction{name: name, wrapper: wrapper, typ: result, of: f})
	}
	add("count", "%s", intType, func(v row) value { return integer(len(nonNull(v))) })
	if !slices.Contains([]string{"BOOL", "JSONB", "BYTEA", "VARBIT", "UUID"}, t.name) {
		add("min", "%s", t, func(v row) value { return extreme(v, -1) })
		add("max", "%s", t, func(v row) value { return extreme(v, 1) })
	}
	if t.isNumeric() {
		add("sum", "(%s)::"+t.name, t, skipNulls(func(v row) value { return g.result(sum(v)) }))
		add("avg", "floor(%s * 8)::INT8", intType, skipNulls(func(v row) value { return g.result(math.Floor(sum(v) * 8 / float64(len(v)))) }))
	}
	if t.isNumeric() && g.chance(30) {
		add("var_pop", "round(%s * 8)::INT8", intType, g.variance(0))
		add("stddev_pop", "round(%s ^ 2 * 8)::INT8", intType, g.variance(0))
		add("stddev", "round(%s ^ 2 * 8)::INT8", intType, g.variance(1))
		add("var_samp", "round(%s * 8)::INT8", intType, g.variance(1))
	}
	if t == intType && g.chance(30) {
		add("bit_and", "%s", t, foldBits(func(a, b int) int { return a & b }))
		add("bit_xor", "%s", t, foldBits(func(a, b int) int { return a ^ b }))
		add("bit_or", "%s", t, foldBits(func(a, b int) int { return a | b }))
		all = append(all, aggregateFunction{"jsonb_agg", "(%s)::TEXT", "", textType, true, func(v row) value {
			return choose(boolean(len(v) > 0), text("["+strings.ToLower(joined(v, ", "))+"]"), value{})
		}})
	}
	switch t {
	case boolType:
		add(oneOf(g, "bool_and", "every"), "%s", t, skipNulls(func(v row) value { return and(v...) }))
		add("bool_or", "%s", t, skipNulls(func(v row) value { return or(v...) }))
	case textType:
		separator := g.literal(t, oneOf(g, text(","), text(","), text(""), value{}))
		all = append(all, aggregateFunction{"string_agg", "%s", ", " + separator.sql, t, true, skipNulls(func(v row) value { return text(joined(v, separator.eval().s)) })})
	}
	if t == intType || t == textType {
		all = append(all, aggregateFunction{"array_agg", "array_to_string(%s, ',', 'NULL')", "", textType, true, func(v row) value {
			return choose(boolean(len(v) > 0), text(joined(v, ",")), value{})
		}})
	}
	return all
}

// aggregate returns a call over rows of the columns, possibly with DISTINCT, ORDER BY and FILTER.
func (g *Generator) aggregate(columns []expr) aggregate {
	s := scope{terms: columns}
	x := g.scalar(s, g.typeIn(s))
	if g.chance(10) {
		x = g.predicate(s)
	}
	if x.cell != nil && g.chance(6) {
		return g.percentile(columns, x)
	}
	if x.typ.isNumeric() && g.chance(8) {
		return g.regression(columns, x, g.scalar(s, x.typ))
	}
	f, isDistinct := pick(g, g.aggregateFunctions(x.typ)), g.chance(25) && (x.cell != nil || g.chance(50))
	var o ordering
	if f.needsOrder || g.chance(5) {
		// With DISTINCT the key must be the argument, which placeholders could make look different.
		isDistinct = isDistinct && x.cell != nil
		if !isDistinct {
			o = g.ordering(some(g, columns, 2))
		}
		o = g.completed(o, filter(columns, func(c expr) bool { return strings.Contains(x.sql, c.sql) }))
		if x.cell == nil && strings.Contains(x.sql, ".") {
			o = g.completed(o, []expr{x})
		}
	}
	return g.aggregateCall(columns, s, f, x, isDistinct, o)
}

// percentile returns an ordered-set aggregate of a column.
func (g *Generator) percentile(columns []expr, x expr) aggregate {
	o, quarters := g.ordering([]expr{x}), g.between(0, 4)
	sql := fmt.Sprintf("percentile_disc(%s::FLOAT8) WITHIN GROUP (%s)", number(float64(quarters)/4), g.orderBy(o))
	of := func(v row) value { return v[max(0, (len(v)*quarters+3)/4-1)] }
	if x.typ.isNumeric() && g.chance(50) {
		sql, x.typ = strings.Replace(sql, "_disc", "_cont", 1), floatType
		of = func(v row) value {
			at := (len(v) - 1) * quarters
			return g.result(v[at/4].n + float64((v[(at+3)/4].n-v[at/4].n)*float64(at%4)/4))
		}
	}
	return aggregate{sql, "%s", x.typ, func(group []row) value {
		key := g.evaluator(columns, x)
		return skipNulls(of)(slices.Concat(each(o.sort(group, key), key)...))
	}}
}

func (g *Generator) aggregateCall(columns []expr, s scope, f aggregateFunction, x expr, isDistinct bool, o ordering) aggregate {
	sql := f.name + "(" + when(isDistinct, "DISTINCT ") + x.sql + f.moreArguments + g.orderBy(o) + ")"
	keep := g.literal(boolType, boolean(true))
	if f.name == "count" && !isDistinct && g.chance(50) {
		sql, x = "count(*)", keep
	}
	if g.chance(20) {
		keep = g.predicate(s)
		sql += " FILTER (WHERE " + keep.sql + ")"
	}
	return aggregate{sql, f.wrapper, f.typ, func(group []row) value {
		rows := o.sort(filter(group, g.holds(columns, keep)), g.evaluator(columns, o.exprs()...))
		if rows = each(rows, g.evaluator(columns, x)); isDistinct {
			rows = distinct(rows)
		}
		return f.of(slices.Concat(rows...))
	}}
}

func (g *Generator) scalarAggregation(in relation) query { return g.aggregation(in, nil, "") }

// groupedByKeys groups by columns or expressions, often those by which an index is ordered.
func (g *Generator) groupedByKeys(in relation) query {
	keys := g.orderingOf(in).exprs()
	if g.chance(20) {
		keys[0] = g.computation(scope{terms: in.columns}, keys[0].typ)
	}
	return g.aggregation(in, keys[:min(len(keys), oneOf(g, 1, 2, 3))], "")
}

func (g *Generator) aggregation(in relation, keys []expr, sets string) query {
	return g.grouped(in, keys, repeat(g.between(1, 3)-g.rng.IntN(min(len(keys), 1)+1), func() aggregate { return g.aggregate(in.columns) }), sets)
}

// grouped returns the keys and the aggregates of each group. sets is "", ROLLUP, CUBE or
// GROUPING SETS. Only without sets may a key be more than a column.
func (g *Generator) grouped(in relation, keys []expr, aggregates []aggregate, sets string) query {
	items := each(keys, func(k expr) expr { return inexact(newColumn(k.sql, k.typ)) })
	for _, a := range aggregates {
		items = append(items, inexact(newColumn(fmt.Sprintf(a.wrapper, a.call), a.typ)))
	}
	clause, omissions := when(len(keys) > 0, " GROUP BY "+sqlList(keys)), []int{0}
	// Placeholders could make two copies of an expression look different, so it is written only once.
	computed := slices.ContainsFunc(keys, func(k expr) bool { return k.cell == nil })
	if computed {
		clause = " GROUP BY " + commas([]string{"1", "2", "3"}[:len(keys)])
	}
	if sets != "" {
		clause, items = " GROUP BY "+sets+" ("+sqlList(keys)+")", append(items, newColumn("grouping("+sqlList(keys)+")", intType))
		for mask := 1; mask < 1<<len(keys); mask++ {
			if sets == "CUBE" || mask&(mask+1) == 0 {
				omissions = append(omissions, mask)
			}
		}
	}
	if sets == "GROUPING SETS" { // they may repeat
		omissions = shuffled(g, append(repeat(g.between(0, 2), func() int { return g.rng.IntN(1 << len(keys)) }), 0))
		clause = " GROUP BY GROUPING SETS (" + commas(each(omissions, func(mask int) string {
			kept := func(k expr) bool { return mask>>(len(keys)-1-slices.Index(namesOf(keys), k.sql))&1 == 0 }
			return "(" + sqlList(filter(keys, kept)) + ")"
		})) + ")"
	}
	having := g.literal(boolType, boolean(true))
	if !computed && g.chance(20) {
		having = g.condition(scope{terms: items})
		clause += " HAVING " + having.sql
	}
	return query{"SELECT " + sqlList(items) + " FROM " + in.sql + clause, items, func() (out []row) {
		rows := in.rows()
		for _, mask := range omissions { // a bit for each key that the set omits, as grouping() returns them
			key := func(r row) row {
				k := g.evaluator(in.columns, keys...)(r)
				for i := range k {
					k[i] = choose(integer(mask>>(len(k)-1-i)&1), value{}, k[i])
				}
				return k
			}
			groups := groupBy(rows, key)
			if mask == 1<<len(keys)-1 {
				groups = [][]row{rows} // even if there are none
			}
			for _, group := range groups {
				r := make(row, len(keys))
				if len(group) > 0 {
					r = key(group[0])
				}
				r = append(r, each(aggregates, func(a aggregate) value { return a.of(group) })...)
				out = append(out, append(r, integer(mask))[:len(items)])
			}
		}
		return filter(out, g.holds(items, having))
	}}
}
