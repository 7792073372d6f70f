package nemesis

import (
	"slices"
	"strings"
	"time"

	"simulacrum/sim/env"
)

// fault draws one fault of a kind, without its trigger.
func (g *catalogue) fault(k Kind, family Family) Fault {
	f := Fault{Kind: k, Times: 1}
	if kinds[k].lasting {
		f.For = g.length()
	}
	if family == Clients {
		f.Who = [][]string{g.clients()}
		g.repeat(&f)
		return f
	}
	kinds[k].draw(g, &f)
	g.pickDisk(&f)
	return f
}

// victims draws a few nodes as the targets.
func (g *catalogue) victims(f *Fault) { f.Who = [][]string{g.some()} }

// oneNode draws a single node as the target.
func (g *catalogue) oneNode(f *Fault) { f.Who = [][]string{{g.node().Name}} }

// drawFactor returns a function that draws victims and one of the factors.
func drawFactor(factors ...int64) func(*catalogue, *Fault) {
	return func(g *catalogue, f *Fault) {
		g.victims(f)
		f.Factor = pick(g.Rand, factors)
	}
}

// repeat makes some faults come again and again: a crash loop, a flapping link.
func (g *catalogue) repeat(f *Fault) {
	if !g.one(5) {
		return
	}
	f.For = g.between(50*time.Millisecond, max(g.Election, time.Second))
	f.Times = 2 + g.IntN(8)
	f.Every = f.For + g.between(100*time.Millisecond, 2*max(g.Election, time.Second))
}

// node draws a node, more often the one that attracts faults.
func (g *catalogue) node() Place {
	if g.prey.Name != "" && g.one(2) {
		return g.prey
	}
	return pick(g.Rand, g.Model.Topology.Nodes)
}

// some draws the victims of a process, disk or clock fault: mostly one node.
func (g *catalogue) some() []string {
	n := g.node()
	switch g.IntN(6) {
	case 0:
		return g.several(2)
	case 1:
		return []string{g.around(n)}
	}
	return []string{n.Name}
}

// around draws a place of neighbours of a node: its zone, or its rack if it stands in one.
func (g *catalogue) around(n Place) string {
	zone := n.Region + "/" + n.Zone
	if n.Rack != "" && g.one(2) { // no draw where there are no racks: they have the plans that they had
		return "rack:" + zone + "/" + n.Rack
	}
	return "zone:" + zone
}

// several draws n nodes, or as many as there are, in the topology's order.
func (g *catalogue) several(n int) []string {
	nodes := g.Model.Topology.Nodes
	var chosen []int
	for range n {
		chosen = append(chosen, g.IntN(len(nodes)))
	}
	slices.Sort(chosen)
	var names []string
	for _, i := range slices.Compact(chosen) {
		names = append(names, nodes[i].Name)
	}
	return names
}

// clients draws some clients, in the topology's order.
func (g *catalogue) clients() []string {
	all := g.Model.Topology.Clients
	if g.one(8) {
		return names(all)
	}
	from := g.IntN(len(all))
	return names(all[from:min(len(all), from+1+g.IntN(4))])
}

func names(places []Place) []string {
	var all []string
	for _, p := range places {
		all = append(all, p.Name)
	}
	return all
}

// with adds to nodes the clients near them, half of the time: a node cut off
// alone is a node that nobody asks.
func (g *catalogue) with(nodes []Place) []string {
	all := names(nodes)
	if g.one(2) {
		return all
	}
	for _, c := range slices.Concat(g.Model.Topology.Applications, g.Model.Topology.Clients) {
		for _, n := range nodes {
			if n.Region == c.Region && n.Zone == c.Zone {
				all = append(all, c.Name)
				break
			}
		}
	}
	return all
}

// shuffled lists the nodes in a drawn order.
func (g *catalogue) shuffled() []Place {
	nodes := slices.Clone(g.Model.Topology.Nodes)
	g.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes
}

// trigger makes some faults wait for a probe instead of a time, if their kind allows it.
func (g *swarm) trigger(f *Fault, family Family) {
	if !g.atProbes || family == Clients || g.probed > g.Strength || !g.one(3) {
		return
	}
	if !kinds[f.Kind].atProbes {
		return
	}
	if g.victim.Name == "" {
		g.victim = g.node()
	}
	at := g.victim.Name
	if g.MaxDown == 0 || g.MaxDown > 1 && g.one(2) {
		at = g.node().Name
		if g.one(2) && !kinds[f.Kind].named {
			at = Any
		}
	}
	p := pick(g.Rand, g.Probes)
	if g.Hooks && !g.one(4) {
		p = anyProbe
	}
	g.at(f, p, at)
}

// at has the fault wait for a probe, which a node reaches, or any.
func (g *swarm) at(f *Fault, p env.Probe, at string) {
	f.Times, f.Every = 1, 0
	f.At = Trigger{Probe: p, Node: at, Nth: 1 + g.Int64N(1<<g.IntN(8))}
	if isWildcard(p) {
		f.At.Nth, f.At.After = 1+f.At.Nth%8, g.From+g.below(g.To-g.From)
	}
	if who := f.Who[0]; f.Kind == PowerLoss && (len(who) > 1 || who[0] == "all") {
		return // these lose power together when one of them is there
	}
	f.Who = [][]string{{at}}
	if kinds[f.Kind].shaped {
		f.Shape = Isolate
	}
}

// crossroads chooses a few points in the code and has something happen at each of them
// several times, to whichever node is there: a single fault, at one point of all, mostly meets
// nothing that matters, and a node that was chosen before is mostly not the one that matters.
// The points are mostly such between two steps that belong together, where half is
// done. What happens there is short, mostly: who comes back soon finds the other
// half, before others have done something about it.
func (g *swarm) crossroads(on []Family) {
	var kinds []Kind
	for _, k := range []Kind{Crash, Pause, PowerLoss, Partition, Reset, StallDisk} {
		if slices.Contains(on, k.Family()) && !g.excluded(k) {
			kinds = append(kinds, k)
		}
	}
	if len(kinds) == 0 {
		return
	}
	var halfway []env.Probe
	for _, p := range g.Probes {
		if strings.Contains(string(p), ", before ") {
			halfway = append(halfway, p)
		}
	}
	// A wildcard always finds a point. Some points are named all the same: a wildcard seldom chooses
	// one that is reached only once or twice in a run.
	point := func() env.Probe {
		if g.Hooks && g.one(2) {
			return g.probeWildcard()
		}
		if len(halfway) == 0 || g.one(4) {
			return pick(g.Rand, g.Probes)
		}
		return pick(g.Rand, halfway)
	}
	kinds = subset(g.Rand, kinds, 2)
	if g.MaxDown == 1 { // then only one node may be there
		if g.victim.Name == "" {
			g.victim = g.node()
		}
		points := []env.Probe{point(), point(), point()}[:1+g.IntN(3)]
		for range 4 + g.IntN(10*g.Strength) {
			f := g.brief(pick(g.Rand, kinds))
			g.at(&f, pick(g.Rand, points), g.victim.Name)
			g.accept(f)
		}
		return
	}
	points := 2 + g.IntN(2+2*g.Strength) // a run reaches about one in three of the named ones
	if g.Hooks {
		points = 1 + points/2
	}
	for range points {
		p := point()
		for range 1 + g.IntN(2) {
			f := g.brief(pick(g.Rand, kinds))
			g.at(&f, p, Any)
			if !g.one(4) { // the next may come before the cluster is what it was
				f.Times = 2 + g.IntN(8)
				f.Every = f.For + g.between(100*time.Millisecond, pick(g.Rand, []time.Duration{time.Second, 2 * max(g.Election, time.Second)}))
			}
			g.accept(f)
		}
	}
}

// brief draws a fault of one node that is over soon, mostly.
func (g *swarm) brief(k Kind) Fault {
	f := g.fault(k, k.Family())
	if f.For > 0 && !g.one(4) {
		f.For = g.between(10*time.Millisecond, pick(g.Rand, []time.Duration{time.Second, 2 * time.Second}))
	}
	f.Who, f.Stagger, f.Disk = [][]string{{Any}}, 0, 0
	return f
}
