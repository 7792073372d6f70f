package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Voters are the nodes that decided about some range from one time to another. A name that is
// nobody's stands for one whose disk is lost: it will never vote again.
type Voters struct {
	Nodes    []string
	From, To time.Duration
	// Liveness marks the range of the liveness records in a system with epoch leases. A node
	// that cannot reach it cannot hold the lease of any other range.
	Liveness bool
}

// Excuses say when requests may have gone unserved through no fault of the system, by where
// copies really were. They are narrower than a Budget, which must assume the worst placement
// before a run: a cut excuses the clients behind it, not those on the side of the majority, and
// leases that are moved about excuse nobody.
type Excuses struct {
	// Spans tile the time from 0 to End. In those that are not Available some range had no
	// majority that was up, healthy and in touch; or leaders were deposed before they could
	// commit anything, which takes two round trips; or clocks were further apart than MaxOffset:
	// then nodes end themselves, as often as they like.
	//
	// One range without a majority excuses the keys of all: the records of transactions that have
	// locks elsewhere may be in it, the left side of a merge that waits for its outcome, or the index.
	Spans []Span
	// CutOff is when clients were in touch with no node from which all ranges could be
	// reached, by name. A client may be in touch with others besides: it is for the client to
	// try another one.
	CutOff map[string][]Span
}

// Excuses reckons what the plan excuses, given who decided about ranges. It is meant for a plan
// that was made of what happened: what waits for a probe counts as in force all the time.
//
// Deprecated: it lets one range excuse all others. Use Plan.Health.
func (p *Plan) Excuses(m Model, voters []Voters) Excuses {
	m.Repair = 1 // a copy on a lost disk has a name that is nobody's: see Voters
	var forces []force
	for _, f := range p.Faults {
		if !kinds[f.Kind].asks || f.Kind.cost().deposes {
			forces = append(forces, m.forces(f)...)
		}
	}
	edges := []time.Duration{0, m.End}
	for _, x := range forces {
		edges = append(edges, min(x.from, m.End), min(x.to, m.End))
	}
	for _, v := range voters {
		edges = append(edges, min(v.From, m.End), min(v.To, m.End))
	}
	slices.Sort(edges)
	edges = slices.Compact(edges)
	e, b := Excuses{CutOff: map[string][]Span{}}, Budget{}
	for i := range len(edges) - 1 {
		s := Span{From: edges[i], To: edges[i+1]}
		var in []*force
		for j := range forces {
			if x := &forces[j]; x.from < s.To && s.From < x.to {
				in = append(in, x)
			}
		}
		var groups []Voters
		for _, v := range voters {
			if v.From < s.To && s.From < v.To {
				groups = append(groups, v)
			}
		}
		var cut []string
		s.Why, cut = m.lapse(in, groups)
		s.Available = s.Why == ""
		b.add(s)
		for _, c := range cut {
			if all := e.CutOff[c]; len(all) > 0 && all[len(all)-1].To == s.From {
				all[len(all)-1].To = s.To
			} else {
				e.CutOff[c] = append(all, Span{From: s.From, To: s.To})
			}
		}
	}
	e.Spans = b.Spans
	return e
}

// lapse says why some range could not be served under these faults, "" if all could; then it
// lists the clients that could not get at them.
func (m Model) lapse(in []*force, groups []Voters) (why string, cut []string) {
	if why := m.excuseForAll(in); why != "" {
		return why, nil
	}
	nodes := names(m.Topology.All())
	out, _ := m.out(in)
	serving := without(nodes, out)
	dead := deadOf(in)
	leadersOf := func(g []string) []string {
		gone := slices.Concat(out, without(g, nodes))
		return slices.DeleteFunc(slices.Clone(g), func(n string) bool { return !leads(n, g, gone, dead) })
	}
	notInTouch := func(leaders []string) func(string) bool {
		return func(n string) bool {
			return !slices.ContainsFunc(leaders, func(l string) bool { return inTouch(dead, n, l) })
		}
	}
	for _, v := range groups {
		g := v.Nodes
		if x := flapping(in, without(g, out)); x != nil {
			return fmt.Sprintf("%s every %v", x.Kind, x.Every), nil
		}
		leaders := leadersOf(g)
		if len(leaders) == 0 {
			return fmt.Sprintf("no quorum of %s", strings.Join(g, ",")), nil
		}
		for _, records := range groups {
			if !records.Liveness || len(dead) == 0 {
				continue
			}
			// Without a quorum of its own, the liveness range is reported as any other.
			if keepers := leadersOf(records.Nodes); len(keepers) > 0 && len(slices.DeleteFunc(slices.Clone(leaders), notInTouch(keepers))) == 0 {
				return fmt.Sprintf("the quorum of %s was cut off from the liveness range", strings.Join(g, ",")), nil
			}
		}
		serving = slices.DeleteFunc(serving, notInTouch(leaders))
	}
	if len(dead) == 0 {
		return "", nil
	}
	for _, c := range m.Topology.Clients {
		if !slices.ContainsFunc(serving, func(n string) bool { return inTouch(dead, c.Name, n) }) {
			cut = append(cut, c.Name)
		}
	}
	return "", cut
}
