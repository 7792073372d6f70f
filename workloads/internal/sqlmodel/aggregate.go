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

// variance returns a function that computes eight times the variance, rounded. lost is the number of
// degrees of freedom that the mean takes.
func (g *Generator) variance(lost float64) func(row) value {
	return skipNulls(func(v row) value {
		n, total := float64(len(v)), sum(v)
		if n == lost {
			return value{}
		}
		squares := sum(each(v, func(x value) value { return number(x.n * x.n) }))
		scaled := 8 * (float64(n*squares) - float64(total*total)) / (n * (n - lost))
		g.discardIf(math.Abs(scaled-math.Round(scaled)) > 0.499) // rounding errors would decide
		return g.result(math.Round(scaled))
	})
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
		add("var_samp", "round(%s * 8)::INT8", intType, g.variance(1))
	}
	if t == intType && g.chance(30) {
		add("bit_and", "%s", t, foldBits(func(a, b int) int { return a & b }))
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
		all = append(all, aggregateFunction{"string_agg", "%s", ", ','", t, true, skipNulls(func(v row) value { return text(joined(v, ",")) })})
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
	return aggregate{sql, "%s", x.typ, func(group []row) value {
		key := g.evaluator(columns, x)
		return skipNulls(func(v row) value { return v[max(0, (len(v)*quarters+3)/4-1)] })(slices.Concat(each(o.sort(group, key), key)...))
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

func (g *Generator) aggregation(in relation, keys []expr, sets string) query {
	return g.grouped(in, keys, repeat(g.between(1, 3)-g.rng.IntN(min(len(keys), 1)+1), func() aggregate { return g.aggregate(in.columns) }), sets)
}

// grouped returns the keys and the aggregates of each group. sets is "", ROLLUP or CUBE.
func (g *Generator) grouped(in relation, keys []expr, aggregates []aggregate, sets string) query {
	items := each(keys, func(k expr) expr { return inexact(newColumn(k.sql, k.typ)) })
	for _, a := range aggregates {
		items = append(items, inexact(newColumn(fmt.Sprintf(a.wrapper, a.call), a.typ)))
	}
	clause, omissions := when(len(keys) > 0, " GROUP BY "+sqlList(keys)), []int{0}
	if sets != "" {
		clause, items = " GROUP BY "+sets+" ("+sqlList(keys)+")", append(items, newColumn("grouping("+sqlList(keys)+")", intType))
		for mask := 1; mask < 1<<len(keys); mask++ {
			if sets == "CUBE" || mask&(mask+1) == 0 {
				omissions = append(omissions, mask)
			}
		}
	}
	having := g.literal(boolType, boolean(true))
	if g.chance(20) {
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
