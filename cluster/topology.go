package cluster

import (
	"fmt"

	"simulacrum/db/placement"
	"simulacrum/nemesis"
	"simulacrum/simtest/world"
)

// Uniform is a topology of regions × zones × nodes, with the given number of
// clients in each region, dealt to its zones in turn. Zones are named a, b, c ...
// within their region.
func Uniform(regions []string, zones, nodes, clients int) nemesis.Topology {
	var t nemesis.Topology
	for _, region := range regions {
		for z := 0; z < zones*nodes; z++ {
			t.Nodes = append(t.Nodes, nemesis.Place{Name: fmt.Sprintf("n%d", len(t.Nodes)+1), Region: region, Zone: zoneName(z / nodes)})
		}
		for i := 0; i < clients; i++ {
			t.Clients = append(t.Clients, nemesis.Place{Name: fmt.Sprintf("c%d", len(t.Clients)+1), Region: region, Zone: zoneName(i % zones)})
		}
	}
	return t
}

func zoneName(i int) string { return string(rune('a' + i)) }

// zoneOf names a zone within the whole topology.
func zoneOf(p nemesis.Place) string { return p.Region + "-" + p.Zone }

// rackOf names a rack within the whole topology, or the zone of who stands in none.
func rackOf(p nemesis.Place) string {
	if p.Rack == "" {
		return zoneOf(p)
	}
	return zoneOf(p) + "-" + p.Rack
}

// Locality is where the database is told that a node stands.
func Locality(p nemesis.Place) placement.Locality {
	l := placement.Locality{{Name: placement.RegionKey, Value: p.Region}, {Name: placement.ZoneKey, Value: zoneOf(p)}}
	if p.Rack != "" {
		l = append(l, placement.Tier{Name: placement.RackKey, Value: rackOf(p)})
	}
	return l
}

// Satisfies reports that a node's place is as all constraints want it. It is their meaning
// once more, for those who judge what the database made of them.
func Satisfies(p nemesis.Place, all []placement.Constraint) bool {
	for _, c := range all {
		is := c.Key == placement.RegionKey && c.Value == p.Region || c.Key == placement.ZoneKey && c.Value == zoneOf(p) ||
			c.Key == placement.RackKey && p.Rack != "" && c.Value == rackOf(p)
		if is == c.Prohibited {
			return false
		}
	}
	return true
}

// Violated counts the copies that are missing at these places for constraints.
func Violated(all []placement.Conjunction, at []nemesis.Place) int {
	sum := 0
	for _, j := range all {
		need := j.Replicas
		if need == 0 {
			need = len(at)
		}
		for _, p := range at {
			if need > 0 && Satisfies(p, j.Constraints) {
				need--
			}
		}
		sum += need
	}
	return sum
}

// nearest orders nodes by how near they are to p: same zone, same region, the
// others; within each class in their order, rotated by turn so that clients of one
// zone do not all choose the same node.
func nearest(nodes []nemesis.Place, p nemesis.Place, turn int) []string {
	var classes [3][]string
	for _, n := range nodes {
		switch {
		case zoneOf(n) == zoneOf(p):
			classes[0] = append(classes[0], n.Name)
		case n.Region == p.Region:
			classes[1] = append(classes[1], n.Name)
		default:
			classes[2] = append(classes[2], n.Name)
		}
	}
	var out []string
	for _, c := range classes {
		for i := range c {
			out = append(out, c[(i+turn)%len(c)])
		}
	}
	return out
}

// Describe lists a topology: see world.Describe.
func Describe(t nemesis.Topology) string { return world.Describe(t) }
