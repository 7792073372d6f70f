package program

import (
	"fmt"
	"slices"

	"simulacrum/nemesis"
	"simulacrum/simtest/spec"
)

// maxCountedNodes keeps a sum of counts from overflowing. Topologies have a lower limit.
const maxCountedNodes = 1 << 12

func nodeCount(all []*Program) (n int) {
	for _, p := range all {
		n = min(n+min(max(p.Count, 1), maxCountedNodes), maxCountedNodes)
	}
	return n
}

// versionCount returns the value of nemesis.Place.Versions.
func (p *Program) versionCount() int {
	if len(p.Upgrades) == 0 {
		return 0
	}
	return 1 + len(p.Upgrades)
}

// fitRegion resizes the default region to n nodes. Zones have equal sizes, so there is one for each node
// unless n divides evenly among the default zones.
func fitRegion(r *spec.Region, n int) {
	if n%len(r.Zones) == 0 {
		r.Nodes = n / len(r.Zones)
		return
	}
	r.Nodes, r.Zones = 1, nil
	for i := range n {
		r.Zones = append(r.Zones, fmt.Sprint("z", i+1))
	}
}

// assign sets the program of each node. Programs with a placement choose first. Each takes a node of
// the region, and then of the zone, in which it has the fewest.
func assign(all []*Program, nodes []nemesis.Place) error {
	for i := range nodes {
		nodes[i].Program, nodes[i].Versions = "", 0
	}
	if want := nodeCount(all); want != len(nodes) {
		return fmt.Errorf("the programs need %d nodes, and the topology has %d: change a count or the nodes", want, len(nodes))
	}
	placed := slices.DeleteFunc(slices.Clone(all), func(p *Program) bool { return len(p.In) == 0 })
	free := slices.DeleteFunc(slices.Clone(all), func(p *Program) bool { return len(p.In) > 0 })
	for _, p := range slices.Concat(placed, free) {
		if err := p.checkPlaces(nodes); err != nil {
			return err
		}
		spread := newSpreader(p)
		for range max(p.Count, 1) {
			best := spread.next(nodes, func(n *nemesis.Place) bool { return n.Program == "" })
			if best == nil {
				return fmt.Errorf("[[program]] %q: too few nodes are left in %q: add nodes there, or list this program earlier", p.Name, p.In)
			}
			best.Program, best.Versions = p.Name, p.versionCount()
		}
	}
	return nil
}

// checkPlaces returns an error if the program's placement names a region or zone without any of the nodes.
func (p *Program) checkPlaces(nodes []nemesis.Place) error {
	for _, where := range p.In {
		if !slices.ContainsFunc(nodes, func(n nemesis.Place) bool { return isIn(n, where) }) {
			return fmt.Errorf(`[[program]] %q: there is no node in %q: name a region, or a zone as "region/zone"`, p.Name, where)
		}
	}
	return nil
}

// spreader distributes the instances of one program over regions and zones.
type spreader struct {
	in       []string
	inRegion map[string]int    // looked up only
	inZone   map[[2]string]int // looked up only
}

func newSpreader(p *Program) *spreader {
	return &spreader{in: p.In, inRegion: map[string]int{}, inZone: map[[2]string]int{}}
}

// next returns the place of the next instance, or nil if no available place is allowed.
func (s *spreader) next(places []nemesis.Place, available func(*nemesis.Place) bool) (best *nemesis.Place) {
	crowding := func(n *nemesis.Place) int {
		return s.inRegion[n.Region]*maxCountedNodes + s.inZone[[2]string{n.Region, n.Zone}]
	}
	for i := range places {
		n := &places[i]
		allowed := len(s.in) == 0 || slices.ContainsFunc(s.in, func(where string) bool { return isIn(*n, where) })
		if allowed && available(n) && (best == nil || crowding(n) < crowding(best)) {
			best = n
		}
	}
	if best != nil {
		s.inRegion[best.Region]++
		s.inZone[[2]string{best.Region, best.Zone}]++
	}
	return best
}

func isIn(n nemesis.Place, where string) bool {
	return where == n.Region || where == n.Region+"/"+n.Zone
}
