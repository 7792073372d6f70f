package graph

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/checker/history"
	"simulacrum/checker/internal/polygraph"
)

// Where no read shows which of two writes came first, both orders are tried: package
// polygraph looks for one that leaves no cycle.

// item is a version of a key, or several that follow each other because each writer read
// the one before. No transaction can write between them, so that they stand before or behind
// another item as a whole.
type item struct {
	head, tail int32 // writes
	last       int32 // a node behind all who read the tail
}

// Given is an order of two writes of a key that no read shows. A cycle may assume
// it; then another cycle shows that the opposite is no way out.
type Given struct {
	Key         string
	First, Then int
}

// Moment is one of the two moments of a transaction under snapshot isolation.
type Moment struct {
	ID     int
	Commit bool // or its beginning, from which it reads
}

// items finds those of each key, with their readers. A version has one follower, or else
// an update was lost: those who read it and wrote the key then.
func (a *analysis) itemsOf(readers, followers *groups) {
	w := &a.writes
	n := len(w.txn)
	next := make([]int32, n)
	follows := make([]bool, n)
	for x := range w.txn {
		next[x] = noWrite
		if fs := followers.of(int32(x)); len(fs) == 1 {
			next[x] = a.finalWrite(fs[0], w.key[x])
			follows[next[x]] = true
		}
	}
	a.items = make([][]item, len(a.keys))
	for x := range w.txn {
		if !w.final[x] || follows[x] || w.unclear(int32(x)) || !a.in[w.txn[x]] {
			continue
		}
		it := item{head: int32(x), tail: int32(x)}
		for steps := 0; next[it.tail] != noWrite && steps < n; steps++ {
			it.tail = next[it.tail]
		}
		it.last = w.txn[it.tail]
		if rs := readers.of(it.tail); len(rs) > 0 {
			it.last = a.newHub(RW)
			for _, r := range rs {
				a.edges.add(r, it.last, RW)
			}
		}
		a.items[w.key[x]] = append(a.items[w.key[x]], it)
	}
}

// unseenItems are the appends that no read saw. Under snapshot isolation they may not
// overlap; a serial order has room for all.
func (a *analysis) unseenItems(unplaced *groups) {
	if a.o.Isolation != SnapshotIsolation {
		return
	}
	a.items = make([][]item, len(a.keys))
	for k := range a.keys {
		for _, t := range unplaced.of(int32(k)) {
			if x := a.finalWrite(t, int32(k)); x != noWrite {
				a.items[k] = append(a.items[k], item{x, x, t})
			}
		}
	}
}

// problem is the graph with the choices that are left.
type problem struct {
	polygraph.Problem
	items [][]item // by group
}

func (a *analysis) problem(g *csr) *problem {
	nodes := int32(len(g.at) - 1)
	split := a.o.Isolation == SnapshotIsolation
	if split {
		g = a.split(g)
	}
	p := &problem{}
	p.At, p.MaxSteps = g.at, a.o.MaxSteps
	if p.MaxSteps == 0 {
		p.MaxSteps = defaultSteps
	}
	p.Out = make([]uint32, len(g.out))
	for i, e := range g.out {
		p.Out[i] = e >> kindBits
	}
	p.Rank = make([]int64, len(g.at)-1)
	for v := range p.Rank {
		p.Rank[v] = -history.Never // nodes between others hold nobody up
	}
	a.rank(p.Rank)
	if split {
		copy(p.Rank[nodes:], p.Rank[:a.n])
	}
	for _, items := range a.items {
		if len(items) < 2 {
			continue
		}
		group := make([]polygraph.Item, len(items))
		for i, it := range items {
			head, tail := a.writes.txn[it.head], a.writes.txn[it.tail]
			group[i] = polygraph.Item{Head: head, HeadEnd: head, Tail: tail, Last: it.last}
			if split {
				group[i].HeadEnd, group[i].Tail = nodes+head, nodes+tail
				if it.last == tail {
					group[i].Last = nodes + tail
				}
			}
		}
		p.items, p.Groups = append(p.items, items), append(p.Groups, group)
	}
	return p
}

// defaultSteps bounds a search by the edges that it looks at, which takes some seconds.
const defaultSteps = 200_000_000

// choose looks for an order that the edges leave open. Without one there is a violation.
func (a *analysis) choose(g *csr, r *Result) {
	p := a.problem(g)
	answer := polygraph.Solve(&p.Problem)
	a.choices = answer.Choices
	switch {
	case answer.Order != nil && a.o.Isolation == SnapshotIsolation:
		nodes := int32(len(g.at) - 1)
		for _, v := range answer.Order {
			if t := v % nodes; v < int32(a.n) && a.in[t] || v >= nodes && a.in[t] {
				r.Moments = append(r.Moments, Moment{a.id(t), v >= nodes})
			}
		}
	case answer.Order != nil:
		for _, v := range answer.Order {
			if v < int32(a.n) && a.in[v] {
				r.Order = append(r.Order, a.id(v))
			}
		}
		if key, ok := a.replayAbsences(answer.Order); !ok {
			r.Order = nil
			a.undecide(fmt.Sprintf("key %s was deleted, and a read of the absent key does not show which delete it saw", key))
		}
	case answer.Refuted != nil:
		a.refuted(g, p, answer.Refuted)
	default:
		a.undecide(fmt.Sprintf("the order of writes is unknown, and no valid order was found within %d steps", p.MaxSteps))
	}
}

// replayAbsences holds an order against the reads that found nothing at keys which are
// deleted: no value told them apart, so that the search did not know them.
func (a *analysis) replayAbsences(order []int32) (key string, ok bool) {
	if !a.anyDelete {
		return "", true
	}
	present := make([]bool, len(a.keys))
	for _, t := range order {
		if t >= int32(a.n) || !a.in[t] {
			continue
		}
		for _, s := range a.stepsOf(t) {
			switch s.does {
			case readsAbsent:
				if present[s.key] {
					return a.keys[s.key], false
				}
			case writes, deletes:
				present[s.key] = s.does == writes
			}
		}
	}
	return "", true
}

// refuted tells of the cycles that together leave no order. The one that is most like an
// everyday anomaly comes first, and gives the whole its name.
func (a *analysis) refuted(g *csr, p *problem, sets [][]polygraph.Choice) {
	var all []*Cycle
	var hops [][]hop
	for _, set := range sets {
		c := a.cycleOf(g, p, set)
		if c == nil {
			a.undecide("the search found no valid order of the writes, but could not produce a cycle")
			return
		}
		cy := &Cycle{Name: label(c)}
		for _, e := range c {
			cy.Edges = append(cy.Edges, a.explain(e))
		}
		cy.Given = slices.Clone(a.given)
		all, hops = append(all, cy), append(hops, c)
	}
	a.given = nil
	main := 0
	for i := range all {
		if cmp.Or(cmp.Compare(mildness(all[i].Name), mildness(all[main].Name)), cmp.Compare(len(all[main].Edges), len(all[i].Edges))) > 0 {
			main = i
		}
	}
	all[0], all[main] = all[main], all[0]
	hops[0], hops[main] = hops[main], hops[0]
	a.tellCycle(hops[0], all[0])
	x := &a.found[len(a.found)-1]
	if len(all) > 1 {
		x.Cases = all
		var b strings.Builder
		b.WriteString("\n  No other order of the writes is possible either:")
		for _, c := range all[1:] {
			b.WriteString("\n    " + c.brief())
		}
		x.Text += b.String()
	}
	a.listUnrecorded(x, all)
}

// listUnrecorded adds to an anomaly the assumed writers that its cases name outside of the first
// cycle. They are not in the history, so a reader could not look them up.
func (a *analysis) listUnrecorded(x *Anomaly, cases []*Cycle) {
	var named []int
	for _, c := range cases {
		for _, g := range c.Given {
			named = append(named, g.First, g.Then)
		}
		for _, e := range c.Edges {
			named = append(named, e.From)
		}
	}
	for _, id := range named {
		if op := a.op(id); op != nil && op.Client == Unrecorded && !slices.Contains(x.Ops, id) {
			x.Ops = append(x.Ops, id)
			x.Text += fmt.Sprintf("\n  %s: %s", tn(id), title(op))
		}
	}
}

// assumes says what a cycle assumes: "if T1 wrote x before T2".
func (c *Cycle) assumes() string {
	var b strings.Builder
	for i, g := range c.Given {
		fmt.Fprintf(&b, "%s %s wrote %s before %s", [2]string{"if", " and"}[min(i, 1)], tn(g.First), g.Key, tn(g.Then))
	}
	return b.String()
}

// brief tells a cycle in one line, with what it assumes.
func (c *Cycle) brief() string {
	var b strings.Builder
	if len(c.Given) > 0 {
		b.WriteString(c.assumes() + ": ")
	}
	for _, e := range c.Edges {
		fmt.Fprintf(&b, "%s -%s-> ", tn(e.From), strings.TrimSpace(e.Kind.String()+" "+e.Key))
	}
	return b.String() + tn(c.Edges[0].From) + " (" + c.Name + ")"
}

// mildness orders names of cycles: a later one rules out fewer consistency models.
func mildness(name string) int {
	base := strings.TrimSuffix(strings.TrimSuffix(name, realTimeSuffix), sessionSuffix)
	n := slices.Index([]string{"G0", "G1c", "G-single", "G-nonadjacent", "G2-item"}, base)
	switch {
	case strings.HasSuffix(name, realTimeSuffix):
		n += 20
	case strings.HasSuffix(name, sessionSuffix):
		n += 10
	}
	return n
}

// cycleOf finds the shortest cycle of the worst kind that some choices close. a.given
// then holds those among them that it needs.
func (a *analysis) cycleOf(g *csr, p *problem, set []polygraph.Choice) []hop {
	l := g.edges(func(Kind) bool { return true })
	a.given = nil
	w := &a.writes
	for _, c := range set {
		first, then := p.items[c.Group][c.First], p.items[c.Group][c.Second]
		from, to := w.txn[first.tail], w.txn[then.head]
		a.given = append(a.given, Given{a.keys[w.key[first.tail]], a.id(from), a.id(to)})
		l.add(from, to, WW)
		if first.last != from {
			l.add(first.last, to, link)
		}
	}
	full := l.build(len(g.at) - 1)
	c := components(full)
	hu := newHunter(full, c)
	for _, level := range a.levels() {
		var best []hop
		for _, members := range c.members() {
			hu.members = members
			for _, sh := range level {
				if cycle := hu.shortest(sh); cycle != nil {
					best = cycle
					break
				}
			}
			if best != nil {
				return a.shorten(best)
			}
		}
	}
	return nil
}

// assumed finds an assumption about what two transactions wrote.
func (a *analysis) assumed(first, then int32) (Given, bool) {
	for _, g := range a.given {
		if g.First == a.id(first) && g.Then == a.id(then) {
			return g, true
		}
	}
	return Given{}, false
}
