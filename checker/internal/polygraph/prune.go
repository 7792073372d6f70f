package polygraph

// Before anything is tried, the choices are made that the edges leave no choice about: an
// item that leads to another cannot come behind it. Each such choice adds an edge, which
// may decide others (as in Cobra, by Tan et al., 2020).

// inferred is the reason of what was decided so. The cycle behind it is found when somebody
// asks.
const inferred = -2

// mostMemory bounds the closure, in bytes, and mostPairs the pairs of items that are looked
// at with it. A larger problem goes without.
const (
	mostMemory = 256 << 20
	mostPairs  = 50_000_000
)

// maxInferred bounds the variables that inference creates, at about 200 bytes each. There can be
// one for each pair of items. The search finds the omitted choices when it needs them.
// Only tests change it.
var maxInferred = 1 << 20

// closure tells which nodes can be reached, as far as they bound items.
type closure struct {
	column []int32 // of each node, or -1
	words  int
	rows   []uint64
}

func (c *closure) reaches(from, to int32) bool {
	at := c.column[to]
	return from == to || c.rows[int(from)*c.words+int(at>>6)]>>(at&63)&1 == 1
}

// close computes the closure along the present order, from its end.
func (s *search) close(c *closure) {
	clear(c.rows)
	o := &s.order
	for i := len(o.at) - 1; i >= 0; i-- {
		v := o.at[i]
		row := c.rows[int(v)*c.words : (int(v)+1)*c.words]
		join := func(w int32) {
			for j, x := range c.rows[int(w)*c.words : (int(w)+1)*c.words] {
				row[j] |= x
			}
			if at := c.column[w]; at >= 0 {
				row[at>>6] |= 1 << (at & 63)
			}
		}
		for _, w := range o.out.of(v) {
			join(int32(w))
		}
		for e := o.firstOut[v]; e > 0; e = o.extra[e-1].nextOut {
			join(o.extra[e-1].to)
		}
	}
	o.steps += int64(len(o.out.to)+len(o.extra)) * int64(c.words) / 2
}

func newClosure(p *Problem) *closure {
	n := len(p.At) - 1
	c := &closure{column: make([]int32, n)}
	for v := range c.column {
		c.column[v] = -1
	}
	columns, pairs := int32(0), 0
	for _, items := range p.Groups {
		pairs += len(items) * len(items) / 2
		for _, it := range items {
			for _, v := range [...]int32{it.Head, it.HeadEnd, it.Tail, it.Last} {
				if c.column[v] < 0 {
					c.column[v] = columns
					columns++
				}
			}
		}
	}
	c.words = int(columns+63) / 64
	if c.words == 0 || n*c.words*8 > mostMemory || pairs > mostPairs {
		return nil
	}
	c.rows = make([]uint64, n*c.words)
	return c
}

// infer makes the choices that are none, until no more follow.
func (s *search) infer() {
	c := newClosure(s.p)
	for c != nil {
		s.close(c)
		mark, before := int32(len(s.order.extra)), len(s.trail)
		for g, items := range s.p.Groups {
			for i := range items {
				for j := range i {
					s.decide(c, int32(g), int32(i), int32(j))
				}
			}
			s.order.steps += int64(len(items)) * int64(len(items)) / 2
		}
		if len(s.trail) == before {
			return
		}
		for _, l := range s.trail[before:] {
			s.vars[l>>1].mark = mark
			for _, e := range s.choiceEdges(l) {
				s.order.append(e[0], e[1], l)
			}
		}
		if !s.order.sort(s.p) {
			s.order.shrink(int(mark)) // they close a cycle, which shows when they come one by one
			return
		}
		s.layout.renew()
		if len(s.clauses) > 0 {
			return // which may force more, and are looked at first
		}
		s.done = len(s.trail)
	}
}

// decide orders two items if one of them cannot come first, unless maxInferred is reached.
func (s *search) decide(c *closure, g, i, j int32) {
	if len(s.vars) >= maxInferred {
		return
	}
	a, b := &s.p.Groups[g][i], &s.p.Groups[g][j]
	after := c.reaches(a.Head, b.Tail) || c.reaches(a.HeadEnd, b.Last) // then b is not before a
	before := c.reaches(b.Head, a.Tail) || c.reaches(b.HeadEnd, a.Last)
	switch {
	case !after && !before:
		return
	case after && c.reaches(a.Tail, b.Head) && c.reaches(a.Last, b.HeadEnd), !after && c.reaches(b.Tail, a.Head) && c.reaches(b.Last, a.HeadEnd):
		return // and all that follows is known
	}
	v := s.variable(g, i, j)
	if s.vars[v].value != 0 {
		return
	}
	l := literal(2 * v)
	if (s.vars[v].a == i) != after {
		l = l.not()
	}
	s.assign(l, inferred)
}

// choiceEdges are the edges of a choice; the second is left out where it says no more.
func (s *search) choiceEdges(l literal) [][2]int32 {
	v := &s.vars[l>>1]
	a, b := &s.p.Groups[v.group][v.a], &s.p.Groups[v.group][v.b]
	if l&1 == 1 {
		a, b = b, a
	}
	if b.Head == b.HeadEnd {
		return [][2]int32{{a.Last, b.Head}}
	}
	return [][2]int32{{a.Tail, b.Head}, {a.Last, b.HeadEnd}}
}

// why finds the cycle that the opposite of an inferred choice would have closed, as a
// clause. It rests on choices that were made before.
func (s *search) why(l literal) []literal {
	mark := s.vars[l>>1].mark
	for _, e := range s.choiceEdges(l.not()) {
		if cycle, ok := s.order.path(e[1], e[0], mark); ok {
			lits := []literal{l}
			for _, c := range cycle {
				lits = append(lits, c.not())
			}
			return lits
		}
	}
	panic("polygraph: an inferred choice has no reason")
}
