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

// Mutator adds faults to a plan and removes others, within bounds.
type Mutator struct {
	swarm    *swarm
	required []string // the lines of the faults that are never removed
	weighed  bool     // swarm.load is that of swarm.plan
}

// NewMutator returns a mutator that starts from plan, which it does not change. It never removes the
// faults of b.Given.
func NewMutator(b Bounds, plan *Plan) *Mutator {
	x := &Mutator{swarm: &swarm{catalogue: catalogue{Bounds: b, plan: &Plan{Faults: slices.Clone(plan.Faults)}}}}
	if b.Given != nil {
		for _, f := range b.Given.Faults {
			x.required = append(x.required, f.String())
		}
	}
	return x
}

// Plan returns the mutated plan. It is valid until the next mutation.
func (x *Mutator) Plan() *Plan { return x.swarm.plan }

// Mutate returns the plan after one call of Mutator.Add.
func Mutate(rng *rand.Rand, b Bounds, plan *Plan, m Moment) *Plan {
	x := NewMutator(b, plan)
	x.Add(rng, m)
	return x.Plan()
}

// Remove removes each fault that has the kind of a reaction with a chance of one in n. It keeps those
// that can affect the run before a time, as every timed fault does by setting a timer at T+0.
func (x *Mutator) Remove(rng *rand.Rand, n int, from time.Duration) {
	g := x.swarm
	if !g.Hooks {
		return
	}
	replaceable := g.reactionKinds()
	g.plan.Faults = slices.DeleteFunc(g.plan.Faults, func(f Fault) bool {
		return f.At.After >= from && slices.Contains(replaceable, f.Kind) && rng.IntN(n) == 0 && !x.isRequired(f)
	})
	x.weighed = false
}

func (x *Mutator) isRequired(f Fault) bool {
	return len(x.required) > 0 && slices.Contains(x.required, f.String())
}

// Add adds a fault at or shortly before a moment of the plan's run, if the bounds allow one. The fault
// waits for a probe or a wait, so that the run is unchanged until it begins.
func (x *Mutator) Add(rng *rand.Rand, m Moment) {
	if !x.weighed {
		x.swarm.Given = x.swarm.plan
		x.swarm, x.weighed = newSwarm(rng, x.swarm.Bounds), true
	}
	g, before := x.swarm, len(x.swarm.plan.Faults)
	g.Rand, g.dense = rng, true
	if g.drawsPatterns() && m.At < g.To {
		g.faultAtPattern(g.patternWildcard(max(g.From, m.At-g.short())))
	}
	if !g.Hooks || m.At >= g.To {
		return
	}
	for tries := 0; tries < 8 && len(g.plan.Faults) == before; tries++ {
		at, draw := g.reactionTrigger(m), g.reactAt
		if at.Range != "" {
			draw = g.ambush // it can also split, merge or move the range
		}
		pick(g.Rand, []func(Trigger){draw, draw, draw, g.reactAt, g.interceptAt, g.buggifyAt})(at)
	}
}

// buggifyAt forces a path for a while after the trigger.
func (g *swarm) buggifyAt(at Trigger) {
	if paths := withPrefix(g.Probes, env.BuggifyPrefix); len(paths) > 0 {
		g.allow(Fault{At: at, Kind: Buggify, Who: [][]string{{"all"}}, For: g.length(), Times: 1, Path: pick(g.Rand, paths)})
	}
}
