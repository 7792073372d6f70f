package sqlmodel

import "slices"

// boundaryCondition returns a condition on a prefix of an index's key, whose bounds are the keys of
// stored rows. A span that is wrong at one end changes a result only if a row lies exactly there.
func (g *Generator) boundaryCondition(in relation) expr {
	x := pick(g, in.indexes)
	key := x.key.exprs()[:g.between(1, len(x.key))]
	stored := each(in.rows(), func(r row) row {
		g.bind(in.columns, r)
		return each(key, func(k expr) value {
			if v := k.eval(); !v.isNull() {
				return v
			}
			return g.value(k.typ, 20) // usually another value, since few comparisons with NULL select a row
		})
	})
	cuts := shuffled(g, distinct(stored))
	e := g.intervals(key, cuts[:min(len(cuts), g.between(1, 3))])
	if x.where != nil {
		e = conjunction(e, *x.where)
	}
	return e
}

// intervals divides the values of key at the cuts, and returns a condition that selects some parts.
// Each end is open or closed independently, so two neighbours may touch, overlap or leave out one value.
func (g *Generator) intervals(key []expr, cuts []row) expr {
	slices.SortFunc(cuts, func(a, b row) int { return slices.CompareFunc(a, b, compare) })
	bound := func(cut row, operators ...comparison) expr {
		literals := make([]expr, len(key))
		for i, k := range key {
			literals[i] = g.literal(k.typ, cut[i])
		}
		return pick(g, operators).tuples(key, literals)
	}
	parts := []expr{bound(cuts[0], "<", "<="), bound(cuts[len(cuts)-1], ">", ">=")}
	for i := 1; i < len(cuts); i++ {
		parts = append(parts, conjunction(bound(cuts[i-1], ">", ">="), bound(cuts[i], "<", "<=")))
	}
	parts = shuffled(g, parts)[:g.between(1, len(parts))]
	e := parts[0]
	for _, part := range parts[1:] {
		e = disjunction(e, part)
	}
	return e
}
