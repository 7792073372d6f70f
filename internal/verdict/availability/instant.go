package availability

import (
	"slices"
	"time"

	"simulacrum/nemesis"
)

// instant is a period in which neither the faults nor any voters change.
type instant struct {
	Period
	model *Model

	loaded bool
	faults []*nemesis.Disruption // that stop or delay something
	voters []*Voters
	delays []time.Duration         // of all nodes and links, sorted
	needed map[Route]time.Duration // results of neededDelay; looked up only
}

// active returns the faults that stop or delay something. Its first call loads the instant.
func (x *instant) active() []*nemesis.Disruption {
	if x.loaded {
		return x.faults
	}
	x.loaded, x.needed = true, map[Route]time.Duration{}
	for i := range x.model.Faults {
		if f := &x.model.Faults[i]; (f.Disables() || f.Delay > 0) && f.From <= x.From && x.From < x.model.recoveredAt(f) {
			x.faults = append(x.faults, f)
		}
	}
	for i := range x.model.Voters {
		if v := &x.model.Voters[i]; v.contains(x.From) {
			x.voters = append(x.voters, v)
		}
	}
	nodes := x.gateways(Route{})
	for i, a := range nodes {
		x.delays = append(x.delays, x.nodeDelay(a))
		for _, b := range nodes[:i+1] {
			x.delays = append(x.delays, x.roundTrip(a, b))
		}
	}
	slices.Sort(x.delays)
	x.delays = slices.Compact(x.delays)
	return x.faults
}

// isDown reports whether an endpoint is stopped or paused.
func (x *instant) isDown(name string) bool {
	return slices.ContainsFunc(x.active(), func(f *nemesis.Disruption) bool {
		return f.Impact != nemesis.Delaying && slices.Contains(f.Endpoints, name)
	})
}

// nodeDelay returns how long one step on an endpoint can take, or Forever.
func (x *instant) nodeDelay(name string) (d time.Duration) {
	if x.isDown(name) {
		return Forever
	}
	for _, f := range x.active() {
		if slices.Contains(f.Endpoints, name) {
			d = max(d, f.Delay)
		}
	}
	return d
}

// oneWay returns the most that faults add to a message's time on a link, or Forever.
func (x *instant) oneWay(from, to string) (d time.Duration) {
	covers := func(l nemesis.Link) bool { return slices.Contains(l.From, from) && slices.Contains(l.To, to) }
	for _, f := range x.active() {
		if from != to && slices.ContainsFunc(f.Links, covers) {
			d = min(d+f.Delay, Forever)
		}
	}
	return d
}

func (x *instant) roundTrip(a, b string) time.Duration {
	return min(x.oneWay(a, b)+x.oneWay(b, a), Forever)
}

// neededDelay returns the least delay for each step with which a route has the majorities that it needs.
// It is Forever if there are none.
func (x *instant) neededDelay(r Route) time.Duration {
	x.active()
	d, known := x.needed[r]
	if known {
		return d
	}
	d = Forever
	for _, limit := range x.delays {
		if limit < Forever && slices.ContainsFunc(x.gateways(r), func(g string) bool { return x.canServe(Route{g, r.key}, limit, nil) }) {
			d = limit
			break
		}
	}
	x.needed[r] = d
	return d
}

// gateways returns those that a route can use.
func (x *instant) gateways(r Route) (names []string) {
	if r.Gateway != AnyGateway {
		return []string{r.Gateway}
	}
	for _, p := range x.model.Topology.All() {
		names = append(names, p.Name)
	}
	return names
}

// canServe reports whether the gateway reaches a connected majority of each range that it needs, using
// only nodes and links whose delay is within a limit, and none of the excluded nodes.
func (x *instant) canServe(r Route, limit time.Duration, excluded []string) bool {
	isSlow := func(n string) bool { return x.nodeDelay(n) > limit || slices.Contains(excluded, n) }
	if isSlow(r.Gateway) {
		return false
	}
	for _, v := range x.voters {
		if !r.needs(v) {
			continue
		}
		able := slices.DeleteFunc(slices.Clone(v.Nodes), func(n string) bool { return isSlow(n) || slices.Contains(v.Absent, n) })
		isEntry := func(n string) bool {
			return x.roundTrip(r.Gateway, n) <= limit && x.hasClique(x.neighbors(n, able, limit), len(v.Nodes)/2, limit)
		}
		if !slices.ContainsFunc(able, isEntry) {
			return false
		}
	}
	return true
}

// neighbors returns the other nodes among the given ones to which a node's round trip is within a limit.
func (x *instant) neighbors(node string, among []string, limit time.Duration) []string {
	return slices.DeleteFunc(slices.Clone(among), func(n string) bool { return n == node || x.roundTrip(node, n) > limit })
}

// hasClique reports whether size of the nodes are all neighbors of one another.
func (x *instant) hasClique(nodes []string, size int, limit time.Duration) bool {
	if size <= 1 {
		return len(nodes) >= size
	}
	for i := 0; len(nodes)-i >= size; i++ {
		if x.hasClique(x.neighbors(nodes[i], nodes[i+1:], limit), size-1, limit) {
			return true
		}
	}
	return false
}

// side returns the running nodes that no complete partition separates from a gateway.
func (x *instant) side(gateway string) []string {
	found := x.gateways(Route{Gateway: gateway})
	found = slices.DeleteFunc(found, x.isDown)
	for i := 0; i < len(found); i++ {
		for _, p := range x.model.Topology.All() {
			isCut := x.isCut(found[i], p.Name) && x.isCut(p.Name, found[i])
			if !isCut && !x.isDown(p.Name) && !slices.Contains(found, p.Name) {
				found = append(found, p.Name)
			}
		}
	}
	return found
}

// isCut reports whether a partition blocks one direction of a link. A lossy link lets some messages pass.
func (x *instant) isCut(from, to string) bool {
	covers := func(l nemesis.Link) bool { return slices.Contains(l.From, from) && slices.Contains(l.To, to) }
	return slices.ContainsFunc(x.active(), func(f *nemesis.Disruption) bool {
		return f.Kind != nemesis.Degrade && slices.ContainsFunc(f.Links, covers)
	})
}

// worstDelay returns the longest delay that a route can meet if the system avoids no half-broken node.
func (x *instant) worstDelay(r Route) time.Duration {
	d := x.neededDelay(r)
	if d == Forever || len(x.faults) == 0 {
		return d
	}
	nodes := x.side(r.Gateway)
	for i, a := range nodes {
		d = max(d, x.nodeDelay(a))
		for _, b := range nodes[:i] {
			d = max(d, x.roundTrip(a, b))
		}
	}
	return d
}

// halfBroken returns the fewest nodes whose crash removes all delays beyond the needed one, and leaves
// the route its majorities. It returns nil if there are none.
func (x *instant) halfBroken(r Route) []string {
	limit, nodes := x.neededDelay(r), x.side(r.Gateway)
	slow := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return x.nodeDelay(n) <= limit })
	for more := 0; more < len(nodes); more++ {
		if victims, found := x.cover(r, nodes, slow, more); found {
			slices.Sort(victims)
			return victims
		}
	}
	return nil
}

// cover adds up to more victims, so that each slow link between the nodes ends at one.
func (x *instant) cover(r Route, nodes, victims []string, more int) (_ []string, found bool) {
	limit := x.neededDelay(r)
	if !slices.ContainsFunc(x.gateways(r), func(g string) bool { return x.canServe(Route{g, r.key}, limit, victims) }) {
		return nil, false
	}
	rest := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return slices.Contains(victims, n) })
	for i, a := range rest {
		for _, b := range rest[:i] {
			if x.roundTrip(a, b) <= limit {
				continue
			}
			for _, end := range []string{a, b} {
				if more == 0 {
					break
				}
				if all, found := x.cover(r, rest, append(slices.Clip(victims), end), more-1); found {
					return all, true
				}
			}
			return nil, false
		}
	}
	return victims, true
}
