package smith

import (
	"slices"
	"strings"
)

// rankings are the window functions that give all peers the same result.
var rankings = []string{"rank", "dense_rank", "percent_rank", "cume_dist"}

// windowCalls returns calls of window functions over sc, and the WINDOW clause that they need.
func (g *Generator) windowCalls(sc *scope) (calls []ref, clause string) {
	// Indistinguishable rows may be numbered in any order, so without a unique key all calls that
	// need a total order share one window.
	total := g.partitionBy(sc) + "ORDER BY " + commas(g.totalOrder(sc))
	if g.chance(30) {
		name := g.alias("win")
		total, clause = name, " WINDOW "+name+" AS ("+total+")"
	}
	calls = repeat(g.between(1, 3), func() ref {
		if g.chance(45) {
			return ref{term: g.peerWindowCall(sc), local: true}
		}
		window := total
		if sc.unique && g.chance(40) {
			window = g.partitionBy(sc) + "ORDER BY " + commas(g.totalOrder(sc))
		}
		mode := "ROWS"
		if g.chance(30) {
			mode = g.oneOf("RANGE", "GROUPS")
		}
		offset := func() string { return g.number(0, 3) }
		if mode == "RANGE" {
			offset = nil
		}
		over := " OVER (" + window + g.frame(mode, offset) + ")"
		return ref{term: g.windowCall(sc, over, func(*function) bool { return true }), local: true}
	})
	return calls, clause
}

func (g *Generator) partitionBy(sc *scope) string {
	if g.chance(40) {
		return ""
	}
	return "PARTITION BY " + selectList(g.groupingKeys(sc)) + " "
}

// peerWindowCall returns a call whose window order may have ties.
func (g *Generator) peerWindowCall(sc *scope) term {
	window := g.partitionBy(sc)
	if g.chance(80) {
		r := pick(g, sc.refs)
		window += "ORDER BY " + r.sql + g.direction()
		switch {
		case g.chance(40):
			window += g.frame("GROUPS", func() string { return g.number(0, 2) })
		case r.typ.family() == numberFamily:
			window += g.frame("RANGE", func() string { return literal(g.number(0, 4), r.typ) })
		case r.typ.family() == timestampFamily || r.typ.is("interval", "time", "timetz"):
			window += g.frame("RANGE", func() string { return literal(pick(g, argumentPools["stride"].values), Type{Name: "interval"}) })
		default:
			window += g.frame("RANGE", nil)
		}
	}
	return g.windowCall(sc, " OVER ("+strings.TrimSpace(window)+")", func(f *function) bool {
		return slices.Contains(rankings, f.name) || slices.Contains(commutative, f.name)
	})
}

func (g *Generator) windowCall(sc *scope, over string, accept func(*function) bool) term {
	kind := pick(g, []functionKind{windowFunction, aggregateFunction})
	f, bound := g.chooseAggregate(kind, sc, accept)
	switch {
	case f == nil:
		return term{"(count(*)" + over + ")", intType}
	case kind == aggregateFunction:
		return g.aggregateCall(f, bound, sc, over)
	}
	args := each(g.arguments(f, bound, sc.own(), 0), func(x term) string { return x.sql })
	return f.returned("("+f.name+"("+commas(args)+")"+over+")", bound)
}

// frame returns a frame clause, or "". offset is nil if the frame cannot have offsets.
func (g *Generator) frame(mode string, offset func() string) string {
	if g.chance(30) {
		return ""
	}
	bounds := []func() string{
		func() string { return "UNBOUNDED PRECEDING" },
		func() string { return offset() + " PRECEDING" },
		func() string { return "CURRENT ROW" },
		func() string { return offset() + " FOLLOWING" },
		func() string { return "UNBOUNDED FOLLOWING" },
	}
	start := g.between(0, 3)
	end := g.between(max(start, 1), 4)
	if offset == nil {
		start, end = pick(g, []int{0, 2}), pick(g, []int{2, 4})
	}
	sql := " " + mode + " BETWEEN " + bounds[start]() + " AND " + bounds[end]()
	if end == 2 && g.chance(50) {
		sql = " " + mode + " " + bounds[start]()
	}
	return sql + g.maybe(25, " EXCLUDE "+g.oneOf("CURRENT ROW", "GROUP", "TIES", "NO OTHERS"))
}
