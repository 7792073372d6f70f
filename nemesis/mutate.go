package nemesis

import (
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/sim/env"
)

// Moment is a visit of a probe in a run.
type Moment struct {
	At      time.Duration
	Probe   env.Probe // "": only the time is known
	OnRange bool      // the code worked on a range
}

// Mutator adds faults to a plan, within bounds.
type Mutator struct {
	bounds Bounds
	swarm  *swarm // nil until a fault is added, since weighing the plan takes time
}

// NewMutator returns a mutator that starts from plan, which it does not change.
func NewMutator(b Bounds, plan *Plan) *Mutator {
	b.Given = plan
	return &Mutator{bounds: b}
}

// Plan returns the plan with the faults that were added.
func (x *Mutator) Plan() *Plan {
	if x.swarm == nil {
		return x.bounds.Given
	}
	return x.swarm.plan
}

// Mutate returns the plan after one call of Mutator.Add.
func Mutate(rng *rand.Rand, b Bounds, plan *Plan, m Moment) *Plan {
	x := NewMutator(b, plan)
	x.Add(rng, m)
	return x.Plan()
}

// Add adds faults at or shortly before a moment of the plan's run, if the bounds allow any. They all
// wait for probes or waits, so that the run is unchanged until the first begins.
func (x *Mutator) Add(rng *rand.Rand, m Moment) {
	if x.swarm == nil {
		x.swarm = newSwarm(rng, x.bounds)
	}
	g, plan := x.swarm, x.swarm.plan
	g.Rand, g.dense = rng, true
	if g.drawsPatterns() && m.At < g.To {
		g.faultAtPattern(g.patternWildcard(max(g.From, m.At-g.short())))
	}
	if !g.Hooks || m.At >= g.To {
		return
	}
	for tries := 0; tries < 8 && len(g.plan.Faults) == len(plan.Faults); tries++ {
		at := g.wildcard(max(g.From, m.At-g.short()))
		if slices.Contains(g.Probes, m.Probe) && !g.one(3) {
			at = Trigger{Probe: m.Probe, Node: Any, Nth: 1, After: max(g.From, m.At)}
			if m.OnRange {
				at.Range = Any
			}
		}
		pick(g.Rand, []func(Trigger){g.ambush, g.ambush, g.ambush, g.holdAt, g.interceptAt, g.buggifyAt})(at)
	}
}

// buggifyAt forces a path for a while after the trigger.
func (g *swarm) buggifyAt(at Trigger) {
	if paths := withPrefix(g.Probes, env.BuggifyPrefix); len(paths) > 0 {
		g.allow(Fault{At: at, Kind: Buggify, Who: [][]string{{"all"}}, For: g.length(), Times: 1, Path: pick(g.Rand, paths)})
	}
}
