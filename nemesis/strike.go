package nemesis

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// outageKinds returns the kinds with which a strike takes a node out.
func outageKinds() []Kind { return []Kind{Crash, PowerLoss, Pause, Partition} }

// Strike changes the faults after a time at which a node has worked on a range. rangeID may be 0. In half of the
// cases, the faults that are then in force last until the window ends. Otherwise new ones hit that node and range.
// To make room in the bounds, it removes drawn outages that begin later. The run stays the same until that time only
// with Options.Original.
func (x *Mutator) Strike(rng *rand.Rand, at time.Duration, node string, rangeID int64) {
	b := x.swarm.Bounds
	at = max(at, b.From)
	i := slices.IndexFunc(b.Model.Topology.Nodes, func(p Place) bool { return p.Name == node })
	if at >= b.To || i < 0 {
		return
	}
	inForce := slices.DeleteFunc(slices.Clone(x.swarm.plan.Faults), func(f Fault) bool {
		isDurable := !f.Kind.isMomentary() && f.Kind.Family() != Clock && !f.Kind.Corrupts()
		return !isDurable || f.At.Probe != "" || f.At.T > at || f.At.T+f.For <= at || f.At.T+f.For >= b.To
	})
	prolongs := len(inForce) > 0 && rng.IntN(2) == 0
	b.Given = &Plan{Faults: slices.DeleteFunc(slices.Clone(x.swarm.plan.Faults), func(f Fault) bool {
		return f.Drawn && f.At.T > at && slices.Contains(outageKinds(), f.Kind) && (prolongs || rng.IntN(2) == 0)
	})}
	g := newSwarm(rng, b)
	x.swarm, x.weighed, g.prey = g, true, b.Model.Topology.Nodes[i]
	if prolongs {
		for _, f := range inForce {
			f.At.T, f.For, f.Times, f.Every, f.Stagger = at, b.To-at, 1, 0, 0
			g.acceptAsIs(f)
		}
	} else {
		g.strikePrey(at, rangeID)
	}
	g.plan.Sort()
}

// strikePrey adds a short fault at the prey or its range. It often adds a race there, and a fault that lasts.
func (g *swarm) strikePrey(at time.Duration, rangeID int64) {
	node := g.prey.Name
	ranges := node // it stands for the ranges whose leases it holds
	if name := "r" + strconv.FormatInt(rangeID, 10); rangeID > 0 && g.Model.Topology.hasRange(name) {
		ranges = name
	}
	atOnce := g.allowedKinds(slices.Concat(outageKinds(), outageKinds(), []Kind{LeaseTransfer, LeaseTransfer, ForcedElection, SplitRange, MergeRanges, MoveReplica})...)
	for range min(len(atOnce), 4) { // a draw that breaks the bounds is drawn again
		f := Fault{At: Trigger{T: at}, Kind: pick(g.Rand, atOnce), Who: [][]string{{ranges}}, Times: 1}
		if g.one(2) { // lets the step store or send something first
			f.At.T += g.between(time.Millisecond, 100*time.Millisecond)
		}
		if slices.Contains(outageKinds(), f.Kind) {
			f.Who, f.For = [][]string{{node}}, g.short()
		}
		if f.Kind == Partition {
			f.Shape = Isolate
		}
		if g.acceptInWindow(f) {
			break
		}
	}
	if start := at + g.below(g.Election); g.one(2) && start < g.To {
		g.addSurvivable(g.durableKinds(), start, g.To-start)
	}
	if g.Hooks && len(g.RaceEvents) > 0 && g.one(2) {
		race := drawRace(g.Rand, g.Bounds, Trigger{Probe: anyWait, Node: node, Nth: 1, After: at}, drawEvents(g.Rand, g.Bounds, 2))
		race.Who = [][]string{{node}}
		g.plan.Faults = append(g.plan.Faults, race)
	}
}
