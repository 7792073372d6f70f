package memo

import "slices"

// Imply reports whether each row that satisfies the conditions also satisfies pred. It proves that
// only for conjuncts that are repeated, or that restrict one column to ranges.
func (on Conds) Imply(pred Conds) bool {
	for i := range pred {
		if !on.implyOne(&pred[i]) {
			return false
		}
	}
	return true
}

func (on Conds) has(p *Cond) bool {
	text := Text(p.X)
	return slices.ContainsFunc(on, func(c Cond) bool { return Text(c.X) == text })
}

func (on Conds) implyOne(p *Cond) bool {
	if on.has(p) {
		return true
	}
	if p.Cols.Len() != 1 {
		return false
	}
	col := p.Cols.List()[0]
	want, exact, ok := RangesOf(p.X, col)
	if !ok || !exact {
		return false
	}
	have := Ranges{{Lo: End{Open: true}, Hi: End{Open: true}}}
	for j := range on {
		if r, _, ok := RangesOf(on[j].X, col); ok {
			have = have.Intersect(r)
		}
	}
	return have.In(want)
}
