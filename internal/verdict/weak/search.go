package weak

import (
	"cmp"
	"container/heap"
	"slices"
)

// constraint requires that one transaction commit before another.
type constraint struct {
	dependency
	cause // empty if the history itself shows the order
}

// cause is why a constraint holds, or why a set of constraints cannot.
type cause struct {
	decisions  []int // sorted
	violations []*violation
	truncated  bool // more violations took part than are kept
}

// maxCases bounds the violations that a refutation keeps for its explanation.
const maxCases = 6

func (c *cause) merge(other cause) {
	if len(other.decisions) > 0 {
		c.decisions = slices.Concat(c.decisions, other.decisions)
		slices.Sort(c.decisions)
		c.decisions = slices.Compact(c.decisions)
	}
	c.truncated = c.truncated || other.truncated
	for _, v := range other.violations {
		switch {
		case slices.Contains(c.violations, v):
		case len(c.violations) == maxCases:
			c.truncated = true
		default:
			c.violations = append(slices.Clip(c.violations), v)
		}
	}
}

// maxSearchBytes bounds the memory that a search adds to that of the history. Only tests change it.
var maxSearchBytes = 512 << 20

// learnedBytes estimates the memory of a constraint with this cause, or returns 0 for one that the
// history shows. All violations but the first are shared with other constraints.
func (c *cause) learnedBytes() int {
	const dependencyBytes = 40
	if len(c.decisions)+len(c.violations) == 0 {
		return 0
	}
	size := 256 + 8*len(c.decisions)
	if len(c.violations) > 0 {
		size += dependencyBytes * cap(c.violations[0].cycle)
		for _, proof := range c.violations[0].proofs {
			size += dependencyBytes * cap(proof)
		}
	}
	return size
}

// search looks for a commit order that a model accepts.
type search struct {
	*transactions
	model     *model
	decisions []pair
	stepsLeft int64
	visit     int
	bytes     int // the estimated size of the learned constraints and of the choices

	// The results of evaluating one candidate order.
	conflict *cause
	forced   []*constraint
	choices  [][]pair
}

// run returns nil if an order exists, and otherwise the reason. decided is false if a limit was reached.
func (s *search) run() (refutation *cause, decided bool) {
	s.addKnownConstraints()
	for s.stepsLeft > 0 {
		s.conflict, s.forced, s.choices = s.sort(), nil, nil
		if s.conflict == nil {
			for _, check := range s.model.rules {
				check(s)
			}
		}
		switch {
		case s.conflict != nil && len(s.conflict.decisions) == 0:
			return s.conflict, true
		case s.conflict != nil:
			s.backtrack(*s.conflict)
		case s.stepsLeft <= 0: // the evaluation is incomplete
		case len(s.forced) > 0:
			for _, c := range s.forced {
				s.add(c)
			}
		case len(s.choices) > 0:
			s.decide()
		default:
			return nil, true
		}
	}
	return nil, false
}

// stopped reports whether evaluating the candidate any further is pointless.
func (s *search) stopped() bool { return s.conflict != nil || s.stepsLeft <= 0 }

func (s *search) add(c *constraint) { c.from.after = append(c.from.after, c) }

func ordering(p pair, why cause) *constraint {
	return &constraint{dependency{from: p.first, to: p.second, kind: commitOrder}, why}
}

// addKnownConstraints adds the orders that the history shows: writers precede their readers, and
// the appends to a list precede those that no read of it contained.
func (s *search) addKnownConstraints() {
	known := func(from, to *txn, k kind, at *key) {
		s.add(&constraint{dependency: dependency{from: from, to: to, kind: k, key: at}})
	}
	for _, t := range s.txns {
		for _, r := range t.reads {
			if r.from != nil {
				known(r.from.txn, t, wr, r.key)
			}
		}
	}
	for _, k := range s.keys {
		shown := map[*write]bool{}
		for i, w := range k.shown {
			if shown[w] = true; i > 0 {
				known(k.shown[i-1].txn, w.txn, ww, k)
			}
		}
		for _, w := range k.versions {
			if len(k.shown) > 0 && !shown[w] {
				known(k.shown[len(k.shown)-1].txn, w.txn, ww, k)
			}
		}
	}
	for _, session := range s.sessions {
		var last *txn
		for _, t := range session.all {
			if s.model.commitsInSessionOrder == nil || !s.model.commitsInSessionOrder(t) {
				continue
			}
			if last != nil {
				known(last, t, sessionOrder, nil)
			}
			if t.acknowledged() {
				last = t
			}
		}
	}
}

// byRank is a heap of transactions.
type byRank []*txn

func (h byRank) Len() int           { return len(h) }
func (h byRank) Less(i, j int) bool { return h[i].rank < h[j].rank }
func (h byRank) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *byRank) Push(t any)        { *h = append(*h, t.(*txn)) }
func (h *byRank) Pop() any {
	t := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return t
}

// sort makes the next candidate order, and recounts the memory in use.
// If the constraints form a cycle it returns their causes.
func (s *search) sort() *cause {
	waiting := make([]int, len(s.txns)) // by rank
	s.bytes = 16 * len(s.decisions)
	for _, t := range s.txns {
		s.stepsLeft -= int64(8 + len(t.after))
		for _, c := range t.after {
			waiting[c.to.rank]++
			s.bytes += c.learnedBytes()
		}
	}
	var ready byRank
	for _, t := range s.txns {
		if t.pos = -1; waiting[t.rank] == 0 {
			heap.Push(&ready, t)
		}
	}
	sorted := 0
	for ; len(ready) > 0; sorted++ {
		t := heap.Pop(&ready).(*txn)
		t.pos = sorted
		for _, c := range t.after {
			if waiting[c.to.rank]--; waiting[c.to.rank] == 0 {
				heap.Push(&ready, c.to)
			}
		}
	}
	if sorted < len(s.txns) {
		return s.explainCycle()
	}
	for _, k := range s.keys {
		slices.SortFunc(k.versions, func(a, b *write) int { return cmp.Compare(a.txn.pos, b.txn.pos) })
		for i, w := range k.versions {
			w.index = i
		}
	}
	return nil
}

// explainCycle returns the causes of a cycle among the transactions that sort could not place.
// Each of them has an unplaced predecessor, so walking backwards must return to one.
func (s *search) explainCycle() *cause {
	into := map[*txn]*constraint{}
	var at *txn
	for _, t := range s.txns {
		for _, c := range t.after {
			if t.pos < 0 && into[c.to] == nil {
				into[c.to], at = c, c.to
			}
		}
	}
	for s.visit++; at.visit != s.visit; at = into[at].from {
		at.visit = s.visit
	}
	why, cycle := &cause{}, &violation{name: "G0-session"}
	for t := at; len(cycle.cycle) == 0 || t != at; t = into[t].from {
		why.merge(into[t].cause)
		if cycle.cycle = append(cycle.cycle, into[t].dependency); into[t].kind == wr {
			cycle.name = "G1c-session"
		}
	}
	if len(why.violations) == 0 { // the history satisfies read committed, so a session closes the cycle
		slices.Reverse(cycle.cycle)
		why.violations = []*violation{cycle}
	}
	return why
}

// implied returns a chain of constraints that orders a pair, or nil.
func (s *search) implied(p pair) []*constraint {
	type hop struct {
		*constraint
		previous int
	}
	s.visit++
	var queue []hop
	for i, t := -1, p.first; ; t = queue[i].to {
		s.stepsLeft -= int64(1 + len(t.after))
		for _, c := range t.after {
			if c.to == p.second {
				chain := []*constraint{c}
				for ; i >= 0; i = queue[i].previous {
					chain = append(chain, queue[i].constraint)
				}
				slices.Reverse(chain)
				return chain
			}
			if c.to.pos < p.second.pos && c.to.visit != s.visit {
				c.to.visit, queue = s.visit, append(queue, hop{c, i})
			}
		}
		if i++; i == len(queue) {
			return nil
		}
	}
}

// report records a violation of the candidate order. One of its assumptions must be reversed.
// It ends the search at the memory limit.
func (s *search) report(v *violation) {
	if s.stopped() {
		return
	}
	why := cause{violations: []*violation{v}}
	var open []pair
	for i := range v.cycle {
		p, ok := v.cycle[i].assumption()
		if !ok || slices.Contains(v.cases, p) {
			continue
		}
		chain := s.implied(p)
		var proof []dependency
		for _, c := range chain {
			if why.merge(c.cause); c.kind != commitOrder {
				proof = append(proof, c.dependency)
			}
		}
		if chain == nil {
			open = append(open, p)
		}
		if chain == nil || len(proof) < len(chain) {
			v.cases = append(v.cases, p)
		} else if len(proof) > 1 || proof[0] != v.cycle[i] {
			v.proofs = append(v.proofs, proof)
		}
	}
	switch len(open) {
	case 0:
		s.conflict = &why
	case 1:
		s.forced = append(s.forced, ordering(pair{open[0].second, open[0].first}, why))
		s.bytes += why.learnedBytes()
	default:
		s.choices = append(s.choices, open)
		s.bytes += 24 + 16*cap(open)
	}
	if s.bytes > maxSearchBytes {
		s.stepsLeft = 0
	}
}

// decide reverses, for each violation, the assumed pair whose transactions are closest together.
func (s *search) decide() {
	reversed := map[pair]bool{}
	for _, open := range s.choices {
		if slices.ContainsFunc(open, func(p pair) bool { return reversed[p] }) {
			continue
		}
		p := slices.MinFunc(open, func(a, b pair) int { return cmp.Compare(a.second.pos-a.first.pos, b.second.pos-b.first.pos) })
		reversed[p] = true
		s.add(ordering(pair{p.second, p.first}, cause{decisions: []int{len(s.decisions)}}))
		s.decisions = append(s.decisions, p)
	}
}

// backtrack takes back the latest decision of a conflict and all that followed from it. Unrelated
// decisions stay (dynamic backtracking), so independent parts of a history do not multiply the work.
func (s *search) backtrack(conflict cause) {
	last := len(conflict.decisions) - 1
	culprit := conflict.decisions[last]
	for _, t := range s.txns {
		t.after = slices.DeleteFunc(t.after, func(c *constraint) bool { return slices.Contains(c.decisions, culprit) })
	}
	conflict.decisions = conflict.decisions[:last]
	s.add(ordering(s.decisions[culprit], conflict))
}
