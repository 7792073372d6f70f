package polygraph

import (
	"cmp"
	"slices"
)

// evidence collects the cycles that a refutation rests on, and leaves out those that it
// does not need.
func (s *search) evidence(conflict int32) [][]Choice {
	seen := make([]bool, len(s.clauses))
	stack := []int32{conflict}
	seen[conflict] = true
	push := func(c int32) {
		if c >= 0 && !seen[c] {
			seen[c] = true
			stack = append(stack, c)
		}
	}
	var sets [][]literal
	for len(stack) > 0 {
		at := stack[len(stack)-1]
		c := &s.clauses[at]
		stack = stack[:len(stack)-1]
		for _, from := range c.from {
			push(from)
		}
		for _, l := range c.lits {
			x := &s.vars[l>>1]
			if x.value != 0 && x.reason == inferred {
				known := l
				if s.value(l) < 0 {
					known = l.not()
				}
				s.clauses = append(s.clauses, clause{lits: s.why(known)})
				seen = append(seen, false)
				x.reason = int32(len(s.clauses) - 1)
				c = &s.clauses[at]
			}
			if x.value != 0 {
				push(x.reason)
			}
		}
		if c.from == nil {
			sets = append(sets, c.lits)
		}
	}
	slices.SortStableFunc(sets, func(a, b []literal) int { return cmp.Compare(len(b), len(a)) })
	sets = fewest(sets)
	out := make([][]Choice, len(sets))
	for i, lits := range sets {
		out[i] = []Choice{}
		for _, l := range lits {
			x := &s.vars[l>>1]
			c := Choice{x.group, x.a, x.b}
			if l&1 == 0 { // the clause denies what was chosen in the cycle
				c.First, c.Second = c.Second, c.First
			}
			out[i] = append(out[i], c)
		}
	}
	slices.Reverse(out)
	return out
}

// mostShortened bounds how many clauses are tried for whether they are needed.
const mostShortened = 500

// fewest leaves out clauses as long as the others still contradict each other.
func fewest(clauses [][]literal) [][]literal {
	if len(clauses) > mostShortened {
		return clauses
	}
	for i := 0; i < len(clauses); {
		without := slices.Delete(slices.Clone(clauses), i, i+1)
		if contradictory(without, map[literal]bool{}, new(int)) {
			clauses = without
		} else {
			i++
		}
	}
	return clauses
}

// contradictory tells whether no assignment satisfies clauses, by trying. It gives up,
// with no, after some thousands of steps.
func contradictory(clauses [][]literal, value map[literal]bool, steps *int) bool {
	const patience = 20_000
	var set []literal
	defer func() {
		for _, l := range set {
			delete(value, l)
		}
	}()
	for {
		var pick []literal
		open := 0
		for _, c := range clauses {
			if *steps++; *steps > patience {
				return false
			}
			free := make([]literal, 0, 4)
			satisfied := false
			for _, l := range c {
				if value[l] {
					satisfied = true
					break
				}
				if !value[l.not()] {
					free = append(free, l)
				}
			}
			if satisfied {
				continue
			}
			if len(free) == 0 {
				return true
			}
			if pick == nil || len(free) < open {
				pick, open = free, len(free)
			}
		}
		switch {
		case pick == nil:
			return false
		case open == 1:
			value[pick[0]] = true
			set = append(set, pick[0])
			continue
		}
		for _, l := range [2]literal{pick[0], pick[0].not()} {
			value[l] = true
			ends := contradictory(clauses, value, steps)
			delete(value, l)
			if !ends {
				return false
			}
		}
		return true
	}
}
