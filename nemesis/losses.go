package nemesis

import (
	"slices"
	"strings"
	"time"
)

// Loss is the moment at which a fault takes nodes away, all at once.
type Loss struct {
	Kind  Kind
	Nodes []string
	// What is the size of it: "node", "nodes", "rack", "zone" or "region".
	What string
	// Who is the group that the plan names, or of faults with a stagger the one node.
	Who string
	At  time.Duration
}

// Losses are the moments at which the plan takes nodes away, each repetition and each node of
// a stagger by itself, in the order of time. Others are the times at which it does anything else
// to nodes or links that may keep requests waiting.
func (p *Plan) Losses(m Model) (all []Loss, others []Span) {
	clients := names(slices.Concat(m.Topology.Applications, m.Topology.Clients))
	for _, f := range p.Faults {
		nodes := without(f.Targets(m.Topology), clients)
		if takesAway := f.Kind.cost().takesAway; takesAway == nil || !takesAway(f) {
			for _, x := range m.hindrances(f) {
				others = append(others, Span{From: x.from, To: x.to})
			}
			continue
		}
		if len(nodes) == 0 {
			continue
		}
		for _, s := range f.spans(f.At.T, m.End) {
			whole := Loss{Kind: f.Kind, Nodes: nodes, What: sizeOf(f.Who[0], nodes), Who: strings.Join(f.Who[0], ","), At: s[0]}
			if f.Stagger == 0 {
				all = append(all, whole)
				continue
			}
			for i, n := range nodes {
				if at := s[0] + time.Duration(i)*f.Stagger; at < m.End {
					all = append(all, Loss{Kind: f.Kind, Nodes: []string{n}, What: "node", Who: n, At: at})
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Loss) int { return int(min(max(a.At-b.At, -1), 1)) })
	return all, others
}

// hindrances returns the periods in which a fault that is no Loss may keep requests waiting.
func (m Model) hindrances(f Fault) []force {
	if f.Kind.Corrupts() {
		m.Repair = 1 // others serve as soon as the node has gone
	}
	return slices.DeleteFunc(m.forces(f), func(x force) bool { return !m.hinders(&x) })
}

func (m Model) hinders(x *force) bool {
	if hinders := x.Kind.cost().hinders; hinders != nil {
		return hinders(m, x)
	}
	out, _ := m.out([]*force{x})
	return slices.ContainsFunc(m.Topology.All(), func(p Place) bool { return slices.Contains(out, p.Name) }) || m.separatesNodes(x.dead)
}

// separatesNodes reports whether some link between two nodes is among the dead ones.
func (m Model) separatesNodes(dead []cut) bool {
	nodes := names(m.Topology.All())
	return slices.ContainsFunc(nodes, func(a string) bool {
		return slices.ContainsFunc(nodes, func(b string) bool { return !inTouch(dead, a, b) })
	})
}

// sizeOf is the size of what a group of a fault stands for.
func sizeOf(who, nodes []string) string {
	switch {
	case len(who) == 1 && strings.HasPrefix(who[0], "region:"):
		return "region"
	case len(who) == 1 && strings.HasPrefix(who[0], "zone:"):
		return "zone"
	case len(who) == 1 && strings.HasPrefix(who[0], "rack:"):
		return "rack"
	case len(nodes) > 1:
		return "nodes"
	}
	return "node"
}
