package graph

import (
	"fmt"
	"slices"
	"strings"
)

// findInterleavedWrites finds G0 on registers whose order of versions is unknown. A transaction
// that reads another's write between its own actions on the key shows their order: the other's write
// follows its earlier writes and precedes its later ones. The stronger isolation levels need no such
// pass, because they forbid these reads or count them as wr edges of a searched order.
func (a *analysis) findInterleavedWrites(known *csr) {
	if a.findWriteCycle(known, &edgeList{}, true) || a.o.Isolation != ReadUncommitted || a.o.NoSessions && a.o.NoRealTime {
		return
	}
	// These levels let a transaction miss its own write, so only the overwriting of a value that
	// was read is held against time. Read committed has those edges already, as wr.
	a.findWriteCycle(known, known.edges(func(Kind) bool { return true }), false)
}

// findWriteCycle adds the inferred ww edges to others, and reports whether they close a cycle.
func (a *analysis) findWriteCycle(known *csr, edges *edgeList, afterOwnWrites bool) bool {
	reasons := map[[2]int32]Edge{}
	add := func(from, to, key int32, text string) {
		edges.add(from, to, WW)
		reasons[[2]int32{from, to}] = Edge{Key: a.keys[key], Text: text}
	}
	for t := range int32(a.n) {
		steps := a.stepsOf(t)
		for i, s := range steps {
			if !a.in[t] || s.does != readsInt {
				continue
			}
			x := a.writes.find(s.key, s.n)
			if x == noWrite || a.writes.unclear(x) || a.writes.txn[x] == t || !a.in[a.writes.txn[x]] {
				continue
			}
			other := a.writes.txn[x]
			read := fmt.Sprintf("%s read the %d of %s from %s", tn(a.id(t)), s.n, tn(a.id(other)), a.keys[s.key])
			writesKey := func(u step) bool { return u.key == s.key && u.does.changes() }
			if afterOwnWrites && slices.ContainsFunc(steps[:i], writesKey) {
				add(t, other, s.key, read+" after writing that key itself")
			}
			if slices.ContainsFunc(steps[i+1:], writesKey) {
				add(other, t, s.key, read+" and then overwrote it")
			}
		}
	}
	if len(reasons) == 0 {
		return false
	}
	g := edges.build(len(known.at) - 1)
	c := components(g)
	if c.cyclic > 0 {
		a.reportInterleaving(g, c, reasons)
	}
	return c.cyclic > 0
}

func (a *analysis) reportInterleaving(g *csr, c *condensed, reasons map[[2]int32]Edge) {
	hu, start := newHunter(g, c), slices.Min(c.members()[0])
	first := slices.IndexFunc(g.of(start), func(e uint32) bool { return c.of[e>>kindBits] == c.of[start] })
	var text strings.Builder
	var txns []int32
	var key string
	cycle := hu.close(start, g.of(start)[first], shape{allowed: 1<<kinds - 1}, nil)
	for _, e := range cycle {
		reason := reasons[[2]int32{e.from, e.to}]
		if e.kind == WW {
			key = reason.Key
		} else {
			reason = a.explain(e)
		}
		fmt.Fprintf(&text, "\n  %s → %s  %-8s %s", tn(a.id(e.from)), tn(a.id(e.to)), e.kind, reason.Text)
		txns = append(txns, e.from)
	}
	a.finding(label(cycle), a.names.ID(key), "the order of writes has a cycle."+text.String(), txns...)
}
