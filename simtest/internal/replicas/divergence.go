package replicas

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"simulacrum/checker"
	"simulacrum/sim"
)

// Divergence is the lowest position at which the samples of a group differ.
type Divergence struct {
	ledger *Ledger
	first  point
	a, b   Sample // the earliest sample of first, and the earliest with another digest
	agreed *point // the highest earlier position up to which their nodes are known to agree, or nil
	// Nodes are those whose digest is not that of a majority. Without a majority they are all.
	Nodes []string
	// LastCorrect is when the first of those nodes was seen at the position agreed, or 0.
	LastCorrect sim.Time
}

// Divergence returns the divergence of the group that differed first, and whether there is one.
func (l *Ledger) Divergence() (d Divergence, found bool) {
	_, different := l.compared()
	if len(different) == 0 {
		return d, false
	}
	byPosition := func(a, b point) int { return cmp.Compare(a.position, b.position) }
	group := different[0].group
	d = Divergence{ledger: l, first: slices.MinFunc(slices.DeleteFunc(different, func(p point) bool { return p.group != group }), byPosition)}
	d.a = l.samples[d.first][0]
	d.b, _ = l.dissent(d.first)
	d.Nodes = l.minority(d.first)
	d.agreed = d.lastAgreement()
	if d.agreed != nil {
		samples := l.samples[*d.agreed]
		i := slices.IndexFunc(samples, func(s Sample) bool { return slices.Contains(d.Nodes, s.Node) })
		d.LastCorrect = min(samples[max(i, 0)].At, d.At())
	}
	return d, true
}

// lastAgreement returns the highest point before the divergence up to which its two nodes are known
// to agree, or nil. Two nodes may never be sampled at one position, as when one has joined late. But
// if each has agreed with a third node, they agree up to the lower of those two positions.
func (d Divergence) lastAgreement() (last *point) {
	ofA, ofB := d.agreementsOf(d.a.Node), d.agreementsOf(d.b.Node)
	for _, node := range slices.Sorted(maps.Keys(ofA)) {
		p, shared := ofB[node]
		if ofA[node].position < p.position {
			p = ofA[node]
		}
		isEarlier := shared && p.position < d.first.position
		if isEarlier && (last == nil || p.position > last.position) {
			last = &p
		}
	}
	return last
}

// agreementsOf returns, by node, the highest point up to the divergence at which that node's digest
// equals that of the given node. The node itself is among them.
func (d Divergence) agreementsOf(node string) map[string]point {
	agreements := map[string]point{}
	for _, p := range d.ledger.points {
		samples := d.ledger.samples[p]
		own := slices.IndexFunc(samples, func(s Sample) bool { return s.Node == node })
		if own < 0 || p.group != d.first.group || p.position > d.first.position {
			continue
		}
		for _, s := range samples {
			if s.Digest == samples[own].Digest && p.position >= agreements[s.Node].position {
				agreements[s.Node] = p
			}
		}
	}
	return agreements
}

// minority returns the nodes with a sample at a point that most samples there contradict, or do not confirm.
func (l *Ledger) minority(p point) (nodes []string) {
	samples := l.samples[p]
	votes := map[string]int{} // by digest; looked up only
	for _, s := range samples {
		votes[s.Digest]++
	}
	for _, s := range samples {
		if 2*votes[s.Digest] <= len(samples) && !slices.Contains(nodes, s.Node) {
			nodes = append(nodes, s.Node)
		}
	}
	return nodes
}

// At returns when the difference was seen.
func (d Divergence) At() sim.Time { return d.b.At }

// IsExact reports whether the replicas agreed at the position directly before.
func (d Divergence) IsExact() bool { return d.agreed != nil && d.agreed.position+1 == d.first.position }

// Refines reports whether d is at an earlier position of the same group, and shares a node with the other.
func (d Divergence) Refines(other Divergence) bool {
	sharesNode := slices.ContainsFunc(d.Nodes, func(node string) bool { return slices.Contains(other.Nodes, node) })
	return sharesNode && d.first.group == other.first.group && d.first.position < other.first.position
}

// Describe returns the position with its samples, and the last position at which the replicas agreed.
func (d Divergence) Describe() string {
	if d.agreed == nil {
		return d.ledger.list(d.first)
	}
	return d.ledger.list(d.first) + "\nThey last agreed at " + d.ledger.list(*d.agreed)
}

// describe makes v the violation.
func (d Divergence) describe(v *checker.Verdict) {
	v.Valid, v.Event, v.Since = checker.Violation, d.b.Event, int64(d.b.At)
	v.Nodes = d.Nodes
	// Without any agreement, they may have differed from the start. 0 would mean that there are no samples.
	v.LastCorrect = max(int64(d.LastCorrect), 1)
	v.Summary = fmt.Sprintf("replicas have different digests at the same position, first at %s: %s has %q, and %s has %q",
		d.first, d.a.Node, d.a.Digest, d.b.Node, d.b.Digest)
	v.Details = []string{"The first difference is at " + d.Describe()}
}
