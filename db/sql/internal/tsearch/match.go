package tsearch

import "slices"

// Matches reports whether the document satisfies the query.
func (v Vector) Matches(q *Query) bool {
	if q == nil {
		return false
	}
	switch q.Op {
	case Not:
		return !v.Matches(q.Right)
	case And:
		return v.Matches(q.Left) && v.Matches(q.Right)
	case Or:
		return v.Matches(q.Left) || v.Matches(q.Right)
	}
	m := v.locate(q)
	if m.unplaced {
		return q.Op == Operand
	}
	return !m.none()
}

// matchSet is the set of positions at which the matches of a part of a phrase end.
type matchSet struct {
	ends     []int // ascending
	negated  bool  // the set has all positions except ends
	width    int   // the distance from the start of a match to its end
	unplaced bool  // the result depends on a lexeme without positions
}

func (m matchSet) none() bool { return len(m.ends) == 0 && !m.negated && !m.unplaced }

func (m matchSet) has(end int) bool {
	_, found := slices.BinarySearch(m.ends, end)
	return found != m.negated
}

func (v Vector) locate(q *Query) (m matchSet) {
	switch q.Op {
	case Operand:
		for _, l := range v.Find(q) {
			m.unplaced = m.unplaced || len(l.Positions) == 0
			for _, p := range l.Positions {
				if q.Weights == 0 || q.Weights&(1<<p.Weight) != 0 {
					m.ends = append(m.ends, p.At)
				}
			}
		}
		slices.Sort(m.ends)
		return m
	case Not:
		m = v.locate(q.Right)
		m.negated = !m.negated
		return m
	}
	left, right := v.locate(q.Left), v.locate(q.Right)
	switch {
	case q.Op != Or && (left.none() || right.none()):
		return matchSet{}
	case left.unplaced || right.unplaced:
		return matchSet{unplaced: true}
	case left.none():
		left.width = 0
	case right.none():
		right.width = 0
	}
	// The sides of AND and OR start at the same position.
	m.width = max(left.width, right.width)
	leftShift, rightShift := m.width-left.width, m.width-right.width
	if q.Op == Phrase {
		m.width, leftShift, rightShift = left.width+q.Distance+right.width, q.Distance+right.width, 0
	}
	combine := func(a, b bool) bool { return a && b || q.Op == Or && (a || b) }
	m.negated = combine(left.negated, right.negated)
	add := func(ends []int, shift int) {
		for _, end := range ends {
			if end += shift; combine(left.has(end-leftShift), right.has(end-rightShift)) != m.negated {
				m.ends = append(m.ends, end)
			}
		}
	}
	add(left.ends, leftShift)
	add(right.ends, rightShift)
	slices.Sort(m.ends)
	m.ends = slices.Compact(m.ends)
	return m
}
