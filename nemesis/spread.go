package nemesis

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
)

// maxSpread bounds the combinations that Spread looks at.
const maxSpread = 20_000

// Spread lists the sets of n nodes that a placement may give a range which
// spreads copies over as many regions, then zones, then racks, as there are. It lists all of
// them while there are few, and beyond that a thousand, always the same. Of sets against
// which something else speaks only those are listed against which the least does;
// against may be nil.
func Spread(topo Topology, n int, against func(set []Place) int) [][]string {
	n = min(n, len(topo.Nodes))
	if n <= 0 {
		return nil
	}
	if against == nil {
		against = func([]Place) int { return 0 }
	}
	s := &spread{nodes: topo.Nodes, n: n, against: against, best: math.MinInt}
	if combinations(len(topo.Nodes), n) <= maxSpread {
		s.all(0, nil)
	} else {
		s.sample(1000)
	}
	return s.sets
}

// combinations is how many sets of k of n there are, or more than maxSpread.
func combinations(n, k int) int {
	c := 1
	for i := range k {
		c = c * (n - i) / (i + 1)
		if c > maxSpread {
			return c
		}
	}
	return c
}

// spread collects the sets with the best score.
type spread struct {
	nodes   []Place
	n       int
	against func(set []Place) int
	best    int
	sets    [][]string
}

// all tries every set.
func (s *spread) all(from int, chosen []Place) {
	if len(chosen) == s.n {
		s.offer(chosen)
		return
	}
	for i := from; i < len(s.nodes); i++ {
		s.all(i+1, append(chosen[:len(chosen):len(chosen)], s.nodes[i]))
	}
}

// sample builds sets by taking, in an order drawn from a fixed stream, whoever
// adds a region, then whoever adds a zone, then a rack, then anybody.
func (s *spread) sample(count int) {
	rng := rand.New(rand.NewPCG(1, 1))
	order := slices.Clone(s.nodes)
	for range count {
		rng.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
		var chosen []Place
		for _, fits := range []func(a, b Place) bool{
			func(a, b Place) bool { return a.Region != b.Region },
			func(a, b Place) bool { return a.Region != b.Region || a.Zone != b.Zone },
			func(a, b Place) bool { return a.Region != b.Region || a.Zone != b.Zone || a.Rack != b.Rack },
			func(a, b Place) bool { return a.Name != b.Name },
		} {
			for _, p := range order {
				clash := slices.ContainsFunc(chosen, func(q Place) bool { return !fits(p, q) })
				if !clash && len(chosen) < s.n {
					chosen = append(chosen, p)
				}
			}
		}
		s.offer(s.mend(chosen))
	}
}

// mend exchanges members of a set for others for as long as less speaks against it then.
func (s *spread) mend(set []Place) []Place {
	for least, again := s.against(set), true; least > 0 && again; {
		again = false
		for i, old := range set {
			for _, p := range s.nodes {
				if slices.Contains(set, p) {
					continue
				}
				set[i] = p
				if n := s.against(set); n < least {
					least, old, again = n, p, true
				}
				set[i] = old
			}
		}
	}
	return set
}

// offer keeps a set if none kept is better, and drops those that are worse. A set
// is the better the more of its pairs lie in different regions, then in different
// zones, which count twice, or racks.
func (s *spread) offer(set []Place) {
	var names []string
	score := -s.against(set) << 32
	for i, p := range set {
		names = append(names, p.Name)
		for _, q := range set[:i] {
			switch {
			case p.Region != q.Region:
				score += 1_000_000
			case p.Zone != q.Zone:
				score += 2
			case p.Rack != q.Rack:
				score++
			}
		}
	}
	if score > s.best {
		s.best, s.sets = score, nil
	}
	if score == s.best {
		s.sets = append(s.sets, names)
	}
}

// groups are the sets of nodes that may hold the copies of a range under these faults.
func (m Model) groups(in []*force) [][]string {
	var gone, came []string
	wished := false
	for _, x := range in {
		gone, came, wished = append(gone, x.gone...), append(came, x.came...), wished || x.Kind == Configure
	}
	if len(m.Copies) == 0 || len(gone)+len(came) == 0 && !wished {
		return m.Groups
	}
	var now Topology
	for _, p := range m.Topology.Nodes {
		if !slices.Contains(gone, p.Name) {
			now.Nodes = append(now.Nodes, p)
		}
	}
	for _, p := range m.Topology.Spares {
		if slices.Contains(came, p.Name) && !slices.Contains(gone, p.Name) {
			now.Nodes = append(now.Nodes, p)
		}
	}
	key := strings.Join(names(now.Nodes), ",")
	if wished {
		key += " anywhere"
	}
	if _, ok := m.spreads[key]; !ok {
		all := slices.Clone(m.Groups)
		for _, c := range m.Copies {
			all = append(all, Spread(now, c.N, c.Against)...)
		}
		if wished {
			all = append(all, pairsOf(names(now.Nodes))...)
		}
		m.spreads[key] = all
	}
	return m.spreads[key]
}

// pairsOf lists sets of three such that any two nodes are together in one. Where copies
// are after a new wish, and on the way there, only the system knows: whoever loses one
// node keeps a quorum, and whoever loses two may not.
func pairsOf(nodes []string) [][]string {
	var all [][]string
	for i, a := range nodes {
		for k := i + 1; k < len(nodes); k++ {
			if third := nodes[(k+1)%len(nodes)]; third != a {
				all = append(all, []string{a, nodes[k], third})
			} else if len(nodes) > 2 {
				all = append(all, []string{a, nodes[k], nodes[i+1]})
			}
		}
	}
	return all
}
