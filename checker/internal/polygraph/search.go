package polygraph

// literal is a variable, times two, plus one if it is denied. A variable says that the
// first of two items comes before the second; denied, that the second does.
type literal int32

const none literal = -1

func (l literal) not() literal { return l ^ 1 }

type variable struct {
	group, a, b int32
	value       int8 // 1 true, -1 false, 0 open
	level       int32
	reason      int32 // the clause that forced it, -1 for a choice, or inferred
	mark        int32 // of an inferred one, how many edges were there before
	activity    float64
}

// clause is a disjunction that every order satisfies.
type clause struct {
	lits []literal
	// from are the clauses that it was concluded from; of one that a cycle taught, nil.
	from []int32
}

type search struct {
	p         *Problem
	order     order
	vars      []variable
	named     map[Choice]int32
	clauses   []clause
	watched   [][]int32 // by literal, the clauses that watch it
	trail     []literal
	done      int // how much of the trail has had its consequences
	levels    []level
	bump      float64
	hot       heat
	patience  int // conflicts until it begins anew
	conflicts int
	known     int // how much was certain when that was last looked through

	layout  *layout
	choices int64
}

type level struct{ trail, edges int }

// Solve looks for an order.
func Solve(p *Problem) Answer {
	s := newSearch(p)
	answer := s.run()
	answer.Choices, answer.Steps = s.choices, s.order.steps
	return answer
}

func newSearch(p *Problem) *search {
	n := len(p.At) - 1
	s := &search{p: p, named: map[Choice]int32{}, bump: 1, patience: 200}
	s.hot.s = s
	out := adjacency{p.At, p.Out}
	s.order = order{out: out, in: reverse(out), pos: make([]int32, n), firstOut: make([]int32, n), firstIn: make([]int32, n), mark: make([]int32, n), touched: func(node int32) { s.layout.moved(node) }}
	s.order.sort(p)
	s.layout = newLayout(p, s.order.pos, &s.order.steps)
	s.layout.renew()
	return s
}

func (s *search) run() Answer {
	s.infer()
	for {
		if conflict := s.propagate(); conflict >= 0 {
			if len(s.levels) == 0 {
				return Answer{Refuted: s.evidence(conflict)}
			}
			s.learn(conflict)
			s.conflicts++
			continue
		}
		if s.conflicts > s.patience {
			s.anew()
			continue
		}
		if s.p.MaxSteps > 0 && s.order.steps > s.p.MaxSteps {
			return Answer{}
		}
		l := s.choose()
		if l == none {
			return Answer{Order: s.order.at}
		}
		s.choices++
		s.levels = append(s.levels, level{len(s.trail), len(s.order.extra)})
		s.assign(l, -1)
	}
}

// anew gives up all choices, keeps what conflicts have taught, and the order as it has
// become, and infers what follows by now.
func (s *search) anew() {
	s.conflicts, s.patience = 0, s.patience+s.patience/2
	s.back(0)
	if s.propagate() < 0 && len(s.trail) > s.known+s.known/32 {
		s.infer()
		s.known = len(s.trail)
	}
}

func (s *search) value(l literal) int8 {
	if v := s.vars[l>>1].value; l&1 == 0 {
		return v
	} else {
		return -v
	}
}

func (s *search) assign(l literal, reason int32) {
	v := &s.vars[l>>1]
	v.value, v.level, v.reason = 1, int32(len(s.levels)), reason
	if l&1 == 1 {
		v.value = -1
	}
	s.trail = append(s.trail, l)
}

// propagate draws the consequences of all that was assigned: edges, and what clauses
// force. The result is a clause that nothing satisfies any more, or -1.
func (s *search) propagate() int32 {
	for ; s.done < len(s.trail); s.done++ {
		l := s.trail[s.done]
		if cycle := s.edges(l); cycle != nil {
			lits := make([]literal, len(cycle))
			for i, c := range cycle {
				lits[i] = c.not()
			}
			s.clauses = append(s.clauses, clause{lits: lits})
			return int32(len(s.clauses) - 1)
		}
		if conflict := s.force(l.not()); conflict >= 0 {
			return conflict
		}
	}
	return -1
}

// edges adds those of a choice. The result is the cycle that they close, as choices.
func (s *search) edges(l literal) []literal {
	for _, e := range s.choiceEdges(l) {
		if cycle, ok := s.order.add(e[0], e[1], l); !ok {
			return cycle
		}
	}
	return nil
}

// force looks at the clauses that watch a literal which has become false.
func (s *search) force(l literal) int32 {
	watching := s.watched[l]
	kept := watching[:0]
	for i, c := range watching {
		lits := s.clauses[c].lits
		if lits[0] == l {
			lits[0], lits[1] = lits[1], lits[0]
		}
		if s.value(lits[0]) > 0 {
			kept = append(kept, c)
			continue
		}
		found := false
		for j := 2; j < len(lits); j++ {
			if s.value(lits[j]) >= 0 {
				lits[1], lits[j] = lits[j], lits[1]
				s.watched[lits[1]] = append(s.watched[lits[1]], c)
				found = true
				break
			}
		}
		if found {
			continue
		}
		kept = append(kept, c)
		if s.value(lits[0]) < 0 {
			s.watched[l] = append(kept, watching[i+1:]...)
			return c
		}
		s.assign(lits[0], c)
	}
	s.watched[l] = kept
	return -1
}

// learn concludes from a conflict a clause that would have prevented it, jumps back to
// where that forces something, and does.
func (s *search) learn(conflict int32) {
	top := int32(len(s.levels))
	seen := map[int32]bool{}
	from := []int32{conflict}
	var lits []literal
	open, at := 0, len(s.trail)-1
	reason := conflict
	for {
		for _, l := range s.clauses[reason].lits {
			v := int32(l >> 1)
			if seen[v] {
				continue
			}
			seen[v] = true
			s.heat(v)
			if x := &s.vars[v]; x.level == top {
				open++
			} else if x.level > 0 {
				lits = append(lits, l)
			}
		}
		for !seen[int32(s.trail[at]>>1)] || s.vars[s.trail[at]>>1].level != top {
			at--
		}
		l := s.trail[at]
		at--
		if open--; open == 0 {
			lits = append(lits, l.not())
			break
		}
		reason = s.vars[l>>1].reason
		from = append(from, reason)
	}
	s.bump *= 1.05
	// The forced literal comes first, and behind it the one that is undone next.
	n := len(lits) - 1
	lits[0], lits[n] = lits[n], lits[0]
	to := int32(0)
	for i := 1; i < len(lits); i++ {
		if x := s.vars[lits[i]>>1].level; x > to {
			to = x
			lits[1], lits[i] = lits[i], lits[1]
		}
	}
	s.clauses = append(s.clauses, clause{lits: lits, from: from})
	c := int32(len(s.clauses) - 1)
	if len(lits) > 1 {
		s.watched[lits[0]] = append(s.watched[lits[0]], c)
		s.watched[lits[1]] = append(s.watched[lits[1]], c)
	}
	s.back(int(to))
	s.assign(lits[0], c)
}

// back undoes all levels beyond one.
func (s *search) back(to int) {
	if to >= len(s.levels) {
		return
	}
	l := s.levels[to]
	for _, x := range s.trail[l.trail:] {
		s.vars[x>>1].value = 0
		s.hot.warm(int32(x >> 1))
	}
	s.trail, s.levels, s.done = s.trail[:l.trail], s.levels[:to], l.trail
	s.order.shrink(l.edges)
}

// choose returns an order for two items that overlap, or none if no items do. It prefers the
// variables of recent conflicts.
func (s *search) choose() literal {
	if v := s.hottest(); v >= 0 {
		return s.literal(v)
	}
	if g, a, b, ok := s.layout.overlap(); ok {
		return s.literal(s.variable(g, a, b))
	}
	// The incremental layout can miss two items that became neighbours when a third moved away, so
	// compare all neighbours before accepting the order.
	s.layout.renew()
	if g, a, b, ok := s.layout.overlap(); ok {
		return s.literal(s.variable(g, a, b))
	}
	return none
}

// literal is the choice for a variable that the present order suggests.
func (s *search) literal(v int32) literal {
	x := &s.vars[v]
	items := s.p.Groups[x.group]
	if s.order.pos[items[x.a].HeadEnd] < s.order.pos[items[x.b].HeadEnd] {
		return literal(2 * v)
	}
	return literal(2*v + 1)
}

// variable finds that of two items, or makes it.
func (s *search) variable(g, a, b int32) int32 {
	name := Choice{g, min(a, b), max(a, b)}
	v, ok := s.named[name]
	if !ok {
		v = int32(len(s.vars))
		s.named[name] = v
		s.vars = append(s.vars, variable{group: g, a: name.First, b: name.Second, reason: -1})
		s.watched = append(s.watched, nil, nil)
		s.hot.at = append(s.hot.at, 0)
	}
	return v
}

func (s *search) overlap(g, a, b int32) bool {
	items := s.p.Groups[g]
	return !s.layout.before(&items[a], &items[b]) && !s.layout.before(&items[b], &items[a])
}
