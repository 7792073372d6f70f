package cluster

import (
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/nemesis"
)

// layout cuts the key space at the given keys, which are the clients', and places
// replicas as is wanted: range 1 holds the local, meta and system keys, the others the
// clients'. tableSplits cut further ranges off range 1, which get the highest IDs.
func layout(nodes []nemesis.Place, splits [][]byte, wanted *placement.Layout, tableSplits ...keys.Key) []*kv.RangeDescriptor {
	bounds := slices.Insert(boundsOf(splits), 1, tableSplits...)
	turns := all(len(bounds) - 1)
	turns = slices.Concat(turns[:1], turns[len(turns)-len(tableSplits):], turns[1:len(turns)-len(tableSplits)])
	var out []*kv.RangeDescriptor
	for i, turn := range turns {
		replicas := wanted.For(bounds[i]).NumVoters()
		d := &kv.RangeDescriptor{
			RangeID:       kv.RangeID(turn + 1),
			StartKey:      bounds[i],
			EndKey:        bounds[i+1],
			NextReplicaID: kv.ReplicaID(replicas + 1),
			Generation:    1,
		}
		for j, n := range spread(nodes, turn, replicas) {
			d.Replicas = append(d.Replicas, kv.ReplicaDescriptor{NodeID: kv.NodeID(n + 1), StoreID: kv.StoreID(n + 1), ReplicaID: kv.ReplicaID(j + 1)})
		}
		out = append(out, d)
	}
	racked := slices.ContainsFunc(nodes, func(p nemesis.Place) bool { return p.Rack != "" })
	if racked || slices.ContainsFunc(wanted.Configs(), func(c *placement.Config) bool {
		return len(c.Constraints)+len(c.VoterConstraints)+c.NumNonVoters() > 0
	}) {
		arrange(nodes, out, wanted)
	}
	assignDisks(nodes, out)
	return out
}

// assignDisks spreads the replicas of each node over its stores, round-robin.
func assignDisks(nodes []nemesis.Place, ranges []*kv.RangeDescriptor) {
	assigned := make([]int, len(nodes))
	for _, d := range ranges {
		for i := range d.Replicas {
			r := &d.Replicas[i]
			disks := max(nodes[r.NodeID-1].Disks, 1)
			r.StoreID = kv.StoreOnDisk(r.NodeID, assigned[r.NodeID-1]%disks, disks)
			assigned[r.NodeID-1]++
		}
	}
}

// boundsOf are the keys at which ranges begin, and where the last ends.
func boundsOf(splits [][]byte) []keys.Key {
	bounds := []keys.Key{keys.Min, keys.ClientStart}
	for _, s := range splits {
		bounds = append(bounds, keyOf(s))
	}
	return append(bounds, keys.Max)
}

// SpanOf is the keys of ranges that are laid out with these splits, from the first up to and with
// the last. Range 1 is the one that comes on top.
func SpanOf(splits [][]byte, first, last kv.RangeID) keys.Span {
	bounds := boundsOf(splits)
	return keys.Span{Key: bounds[first-1], EndKey: bounds[last]}
}

// arrange moves replicas to where constraints want them, and out of racks that they share without
// need, by the judgement of the database:
// nobody who begins with a cluster would have to wait until its stores have done so.
func arrange(nodes []nemesis.Place, ranges []*kv.RangeDescriptor, wanted *placement.Layout) {
	stores := make([]placement.Store, len(nodes))
	for i, n := range nodes {
		stores[i] = placement.Store{ID: kv.StoreID(i + 1), Node: kv.NodeID(i + 1), Locality: Locality(n)}
	}
	for _, d := range ranges {
		for _, r := range d.Replicas {
			stores[r.StoreID-1].Ranges++
		}
	}
	c := placement.NewCluster(placement.DefaultSettings(), stores, nil)
	for _, d := range ranges {
		for {
			r := placement.Range{Desc: d, Config: wanted.For(d.StartKey)}
			next := c.Decide(&r, nil)
			if next.Action == placement.NoAction {
				break
			}
			c.Apply(&r, next)
			for _, ch := range next.Changes {
				d.Replicas = slices.DeleteFunc(d.Replicas, func(o kv.ReplicaDescriptor) bool { return o.StoreID == ch.Store })
				switch ch.To {
				case placement.Voter:
					d.Replicas = append(d.Replicas, kv.ReplicaDescriptor{NodeID: ch.Node, StoreID: ch.Store})
				case placement.NonVoter:
					d.Replicas = append(d.Replicas, kv.ReplicaDescriptor{NodeID: ch.Node, StoreID: ch.Store, Type: kv.NonVoter})
				}
			}
		}
		for i := range d.Replicas {
			d.Replicas[i].ReplicaID = kv.ReplicaID(i + 1)
		}
		d.NextReplicaID = kv.ReplicaID(len(d.Replicas) + 1)
	}
}

// spread chooses nodes for the turn-th range: regions in turn, and within each the
// zones in turn, so that copies are as far apart as can be and every node gets its
// share. Of racks it knows nothing: see arrange. It returns indexes of nodes.
func spread(nodes []nemesis.Place, turn, replicas int) []int {
	regions := groups(nodes, all(len(nodes)), func(p nemesis.Place) string { return p.Region })
	var out []int
	for round := 0; len(out) < min(replicas, len(nodes)); round++ {
		for k := range regions {
			region := regions[(turn+k)%len(regions)]
			if round >= len(region) || len(out) == replicas {
				continue
			}
			zones := groups(nodes, region, zoneOf)
			out = append(out, inTurn(zones, turn/len(regions)+k+round))
		}
	}
	return out
}

// inTurn takes the i-th node of a list that goes round the zones.
func inTurn(zones [][]int, i int) int {
	var order []int
	for depth := 0; ; depth++ {
		before := len(order)
		for _, z := range zones {
			if depth < len(z) {
				order = append(order, z[depth])
			}
		}
		if len(order) == before {
			return order[i%len(order)]
		}
	}
}

func all(n int) []int {
	out := make([]int, n)
	for i := range out {
		out[i] = i
	}
	return out
}

// groups splits the listed nodes by a property, in order of first appearance.
func groups(nodes []nemesis.Place, of []int, by func(nemesis.Place) string) [][]int {
	var names []string
	var out [][]int
	for _, i := range of {
		name, at := by(nodes[i]), -1
		for j, n := range names {
			if n == name {
				at = j
			}
		}
		if at < 0 {
			names = append(names, name)
			out = append(out, nil)
			at = len(out) - 1
		}
		out[at] = append(out[at], i)
	}
	return out
}
