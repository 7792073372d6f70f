package sqlmodel

import (
	"fmt"
	"math"
	"slices"
	"strconv"
)

// partition is the sorted rows of one window partition.
type partition struct {
	rows []row
	keys []row // of the ORDER BY clause
	// groups has the number of each row's group of peers, from 0.
	groups []int
}

// rowsBefore returns the number of rows in the groups before the given one.
func (p partition) rowsBefore(group int) int {
	return len(filter(p.groups, func(other int) bool { return other < group }))
}

// frame is a frame clause. Its bounds are signed offsets from the current row, or infinite.
type frame struct {
	sql, mode, exclude string
	start, end         float64
	order              ordering
}

// frame draws a clause of a mode, or returns the default frame if mode is "".
func (g *Generator) frame(o ordering, mode string) frame {
	f := frame{mode: "RANGE", start: math.Inf(-1), order: o}
	if mode == "" || mode == "GROUPS" && len(o) == 0 {
		return f
	}
	f.mode = mode
	// The kinds of bound are numbered from UNBOUNDED PRECEDING to UNBOUNDED FOLLOWING.
	first, last := oneOf(g, 0, 2), oneOf(g, 2, 4)
	if f.mode != "RANGE" || len(o) == 1 && o[0].typ.hasDistances() {
		first = g.between(0, 3)
		last = g.between(max(first, 1), 4)
	}
	bound := func(kind int) (string, float64) {
		n := float64(oneOf(g, 0, 0, 1, 1, 2, 3))
		if f.mode == "RANGE" && kind%2 == 1 && o[0].typ != intType {
			n /= 2
		}
		offset := number(n).s
		if f.mode == "RANGE" && kind%2 == 1 && o[0].typ.unit != "" {
			offset = quote(offset+" "+o[0].typ.unit) + "::INTERVAL"
		} else if !g.Postgres && g.chance(12) { // PostgreSQL overflows
			large := oneOf[int64](g, math.MaxInt64, math.MaxInt64, math.MaxInt32, 1<<32)
			n, offset = float64(large), strconv.FormatInt(large, 10)
		}
		return []string{"UNBOUNDED PRECEDING", offset + " PRECEDING", "CURRENT ROW", offset + " FOLLOWING", "UNBOUNDED FOLLOWING"}[kind],
			[]float64{math.Inf(-1), -n, 0, n, math.Inf(1)}[kind]
	}
	var from, to string
	from, f.start = bound(first)
	to, f.end = bound(last)
	f.exclude = g.optional(40, oneOf(g, "CURRENT ROW", "GROUP", "TIES"))
	// In such a frame PostgreSQL 15 looks for first_value at the current row, and returns NULL.
	g.discardIf(g.Postgres && f.mode == "ROWS" && f.exclude == "TIES" && (f.start > 0 || f.end < 0))
	f.sql = fmt.Sprintf(" %s BETWEEN %s AND %s%s", f.mode, from, to, when(f.exclude != "", " EXCLUDE "+f.exclude))
	if last == 2 && f.exclude == "" {
		f.sql = oneOf(g, f.sql, " "+f.mode+" "+from)
	}
	return f
}

// distance returns how far row j is after row i, in the unit of the frame's mode.
func (f frame) distance(p partition, i, j int) float64 {
	groups := p.groups[j] - p.groups[i]
	switch {
	case f.mode == "ROWS":
		return float64(j - i)
	case f.mode == "GROUPS" || groups == 0 || len(f.order) > 1 || !f.order[0].typ.hasDistances():
		return float64(groups)
	case hasNull(p.keys[i]) || hasNull(p.keys[j]):
		return math.Inf(groups)
	}
	return math.Copysign(p.keys[j][0].n-p.keys[i][0].n, float64(groups))
}

// rows returns the frame of row i.
func (f frame) rows(p partition, i int) (out []row) {
	for j, r := range p.rows {
		peer := p.groups[i] == p.groups[j]
		excluded := f.exclude == "CURRENT ROW" && i == j || f.exclude == "GROUP" && peer || f.exclude == "TIES" && peer && i != j
		nullPeer := peer && f.mode == "RANGE" && hasNull(p.keys[i]) // NULL plus any offset is NULL
		if d := f.distance(p, i, j); (nullPeer || d >= f.start && d <= f.end) && !excluded {
			out = append(out, r)
		}
	}
	return out
}

// windowFunction is a call without its OVER clause. See aggregate for wrapper.
type windowFunction struct {
	call, wrapper string
	typ           *sqlType
	at            func(p partition, i int) value
}

// ranking returns a function of the row's position. Without a total order it is equal for peers.
func (g *Generator) ranking(total bool) windowFunction {
	counting := func(call, wrapper string, f func(p partition, i int) int) windowFunction {
		return windowFunction{call, wrapper, intType, func(p partition, i int) value { return integer(f(p, i)) }}
	}
	const sixteenths = "floor(%s * 16)::INT8"
	buckets := g.between(1, 5)
	all := []windowFunction{
		counting("rank()", "%s", func(p partition, i int) int { return p.rowsBefore(p.groups[i]) + 1 }),
		counting("dense_rank()", "%s", func(p partition, i int) int { return p.groups[i] + 1 }),
		counting("percent_rank()", sixteenths, func(p partition, i int) int { return 16 * p.rowsBefore(p.groups[i]) / max(len(p.rows)-1, 1) }),
		counting("cume_dist()", sixteenths, func(p partition, i int) int { return 16 * p.rowsBefore(p.groups[i]+1) / len(p.rows) }),
	}
	if !total {
		return pick(g, all)
	}
	return oneOf(g, pick(g, all), counting("row_number()", "%s", func(_ partition, i int) int { return i + 1 }),
		counting(fmt.Sprintf("ntile(%d)", buckets), "%s", func(p partition, i int) int {
			var dealt []int
			for j := range p.rows {
				dealt = append(dealt, j%buckets+1)
			}
			slices.Sort(dealt)
			return dealt[i]
		}))
}

// windowFunction returns a call over rows of the columns, whose arguments come from s.
func (g *Generator) windowFunction(columns []expr, s scope, f frame, total bool) windowFunction {
	// Peers agree on the sort keys, so their order cannot affect a function of those.
	keys := scope{terms: f.order.exprs()}
	x := g.scalar(keys, g.typeIn(keys))
	valueAt := func(rows []row, i int, otherwise value) value {
		if i < 0 || i >= len(rows) {
			return otherwise
		}
		return g.evaluator(columns, x)(rows[i])[0]
	}
	switch kind := g.rng.IntN(10); {
	case kind < 2:
		return g.ranking(total)
	case kind < 4 && total:
		n, sign, otherwise := oneOf(g, g.literal(intType, integer(g.between(-1, 2))), g.term(keys, intType)), oneOf(g, -1, 1), g.operand(keys, x.typ)
		arguments := fmt.Sprintf("(%s, (%s)::INT4, %s)", x.sql, n.sql, otherwise.sql)
		if g.chance(25) {
			arguments, n, otherwise = "("+x.sql+")", g.literal(intType, integer(1)), g.literal(x.typ, value{})
		}
		return windowFunction{when(sign < 0, "lag") + when(sign > 0, "lead") + arguments, "%s", x.typ, func(p partition, i int) value {
			v := g.evaluator(columns, n, otherwise)(p.rows[i])
			return choose(boolean(v[0].isNull()), value{}, valueAt(p.rows, i+sign*int(v[0].n), v[1]))
		}}
	case kind == 4 || kind == 5:
		n := g.rng.IntN(4)
		sql := fmt.Sprintf([]string{"last_value(%s)", "first_value(%s)", "nth_value(%s, 2)", "nth_value(%s, 3)"}[n], x.sql)
		return windowFunction{sql, "%s", x.typ, func(p partition, i int) value {
			rows := f.rows(p, i)
			if n == 0 {
				return valueAt(rows, len(rows)-1, value{})
			}
			return valueAt(rows, n-1, value{})
		}}
	}
	function := pick(g, g.aggregateFunctions(x.typ))
	if !function.needsOrder {
		x = g.scalar(s, x.typ)
	}
	a := g.aggregateCall(columns, s, function, x, false, nil)
	if x.typ.isNumeric() && g.chance(12) {
		a = g.regression(columns, x, g.term(s, x.typ))
	}
	return windowFunction{a.call, a.wrapper, a.typ, func(p partition, i int) value { return a.of(f.rows(p, i)) }}
}

// windows returns some columns of its input, and one to three window functions of them.
func (g *Generator) windows(in relation) query {
	visible := each(some(g, in.columns, 4), inexact)
	items, out := slices.Clone(visible), in
	var by []expr
	var o ordering
	var named []string
	for i := range g.between(1, 3) {
		if i == 0 || g.chance(50) {
			by, o = shuffled(g, visible)[:min(len(visible), oneOf(g, 0, 0, 0, 1, 1, 2))], g.ordering(shuffled(g, visible)[:min(len(visible), oneOf(g, 0, 1, 1, 1, 2))])
		}
		// Two functions that depend on positions could number identical rows in different orders.
		total, mode := i == 0 && g.chance(60), oneOf(g, "", "GROUPS", "RANGE", "RANGE")
		if measurable := filter(visible, func(c expr) bool { return c.typ.hasDistances() }); total {
			o, mode = g.completed(o, visible), oneOf(g, mode, "ROWS", "ROWS", "ROWS")
		} else if mode == "RANGE" && len(measurable) > 0 && g.chance(70) { // offsets need one such key
			o = g.ordering(some(g, measurable, 1))
		}
		f := g.frame(o, mode)
		function := g.windowFunction(in.columns, scope{terms: visible}, f, total)
		definition := when(len(by) > 0, "PARTITION BY "+sqlList(by)) + g.orderBy(o)
		if g.chance(15) {
			name := g.alias()
			named, definition = append(named, name+" AS ("+definition+")"), name
		}
		over := " OVER (" + definition + f.sql + ")"
		if g.chance(8) {
			name := g.alias()
			named, over = append(named, name+" AS ("+definition+f.sql+")"), " OVER "+name
		}
		c := inexact(newColumn(fmt.Sprintf(function.wrapper, function.call+over), function.typ))
		items, out.columns, out.rows = append(items, c), append(slices.Clip(out.columns), c), g.appendWindow(out, by, o, function)
	}
	out.sql += prefixed(" WINDOW ", commas(named))
	return g.selectFrom(out, items)
}

// appendWindow returns a function that extends each row of in with the value of a window function.
func (g *Generator) appendWindow(in relation, by []expr, o ordering, function windowFunction) func() []row {
	return func() (out []row) {
		key := g.evaluator(in.columns, o.exprs()...)
		for _, rows := range groupBy(in.rows(), g.evaluator(in.columns, by...)) {
			p := partition{rows: o.sort(rows, key)}
			p.keys = each(p.rows, key)
			for group, peers := range groupBy(p.rows, key) {
				p.groups = append(p.groups, slices.Repeat([]int{group}, len(peers))...)
			}
			for i := 0; i < len(rows) && !g.discard; i++ {
				out = append(out, append(slices.Clip(p.rows[i]), function.at(p, i)))
			}
		}
		return out
	}
}
