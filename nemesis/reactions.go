package nemesis

import (
	"slices"
	"time"
)

// A reaction is a fault that recurs whenever a node reaches a probe or a wait. Timed faults mostly hit
// a system that is idle or already unavailable. Reactions let it make a step and then interrupt it, so
// that one run has many incomplete elections and recoveries.

// maxRepeats is how often a reaction recurs at most.
const maxRepeats = 32

// reactionKinds returns the allowed kinds of reactions, each as often as its weight. Reset is not
// among them, because the budget does not excuse frequent resets at probes.
func (g *swarm) reactionKinds() []Kind {
	outages := []Kind{Crash, PowerLoss, Pause, HoldTask, Partition, Partition, Partition, Partition}
	return g.allowedKinds(slices.Concat(outages, outages, []Kind{CleanStop, Degrade})...)
}

// aroundElection draws a duration between Election/2^below and Election*2^above. Each power of two is
// equally likely, because a bug may need a fault as short as a disk write or as long as several elections.
func (g *swarm) aroundElection(below, above int) time.Duration {
	d := g.Election << g.IntN(below+above) >> below
	return g.between(d, 2*d)
}

// reactionTrigger draws a trigger from a moment on: at its probe, at another one, or at a wildcard.
func (g *swarm) reactionTrigger(m Moment) Trigger {
	at := Trigger{Node: Any, Nth: 1, After: max(g.From, m.At)}
	switch {
	case slices.Contains(g.Probes, m.Probe) && g.one(3):
		if at.Probe = m.Probe; m.OnRange {
			at.Range = Any
		}
	case len(g.Probes) == 0 || g.one(4):
		return g.wildcard(at.After)
	default:
		at.Probe, at.Nth = pick(g.Rand, g.Probes), 1+g.Int64N(1<<g.IntN(3))
	}
	return at
}

// reactAt adds a reaction to the plan, if the bounds allow it.
func (g *swarm) reactAt(at Trigger) {
	all := g.reactionKinds()
	if len(all) == 0 {
		return
	}
	f := Fault{At: at, Kind: pick(g.Rand, all), Who: [][]string{{Any}}}
	if aim := kinds[f.Kind].aim; aim != nil {
		aim(&g.catalogue, &f)
	} else if !f.Kind.holdsTask() {
		f.Who = [][]string{{pick(g.Rand, []string{Any, g.role(), g.role(), g.node().Name})}}
	}
	if kinds[f.Kind].lasting {
		f.For = g.aroundElection(5, 3)
	}
	if !f.Kind.holdsTask() && g.one(2) {
		f.At.Delay = g.aroundElection(8, 1) // lets the step store or send something first
	}
	if f.Times, f.Every = 1, 0; !g.one(4) {
		f.Times, f.Every = maxRepeats, f.For+g.aroundElection(5, 3)
	}
	g.accept(f)
}
