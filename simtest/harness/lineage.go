package harness

import (
	"math/rand/v2"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

const (
	// maxForkLead is the longest that a fork comes before the moment that it is meant to vary.
	maxForkLead = 16 * time.Second
	// A mutation removes one in removeOneIn of the faults after its fork, and adds up to maxAdded.
	removeOneIn, maxAdded = 5, 4
	// A reactive lineage starts with this many added faults.
	minReactions, maxReactions = 6, 12
	// A run of a large system misses many of its probes, and with them the faults that wait there. The
	// numbers of added faults are multiplied by one more for every probesPerScale probes, up to maxScale.
	probesPerScale, maxScale = 100, 3
)

// PrepareLineage prepares the run of the request's lineage, or of its seed if it has none.
func PrepareLineage(system System, s *spec.Scenario, q run.Request) (*Setup, error) {
	l := q.Lineage
	if l == nil {
		return system.Prepare(s, q)
	}
	if l.Shape != nil {
		q.Seed = *l.Shape
		shaped, err := system.Prepare(s, q)
		if err != nil {
			return nil, err
		}
		s = shaped.Scenario
	}
	q.Seed = l.Seed
	setup, err := system.Prepare(s, q)
	if err != nil {
		return nil, err
	}
	return system.Prepare(setup.Mutated(l), q)
}

// Mutated returns the run as a pinned scenario with the mutations, aims and strikes of a search. A mutation
// forks the run before its moment, so that it differs from its parent even if no new fault fires, and
// replaces some of the faults after the fork.
func (s *Setup) Mutated(l *run.Lineage) *spec.Scenario {
	planless := *s.Resolved
	planless.Plan = &nemesis.Plan{} // only the final plan is worth printing
	pinned, bounds := planless.Pin(s.Network), nemesis.Bounds{}
	if s.Bounds != nil {
		bounds = s.CompleteBounds(s.Bounds())
	}
	bounds.Given = s.Scenario.Plan()
	mutator := nemesis.NewMutator(bounds, s.Plan)
	scale := min(1+len(bounds.Probes)/probesPerScale, maxScale)
	if l.Reactive && bounds.Hooks {
		rng := s.Stream("reactions")
		mutator.Remove(rng, 1, 0)
		for range scale * (minReactions + rng.IntN(maxReactions-minReactions+1)) {
			mutator.Add(rng, nemesis.Moment{})
		}
	}
	for _, m := range l.Mutations {
		rng := rand.New(rand.NewPCG(m.Seed, 0))
		lead := time.Duration(rng.Int64N(int64(maxForkLead)))
		at := max(0, m.At-lead).Truncate(time.Millisecond)
		pinned.Faults.AddFork(spec.Fork{At: at, Seed: 1 + rng.Uint64N(1_000_000)})
		mutator.Remove(rng, removeOneIn, at)
		for range scale * rng.IntN(maxAdded+1) {
			mutator.Add(rng, nemesis.Moment{At: at, Probe: env.Probe(m.Probe), OnRange: m.OnRange})
		}
	}
	plan := mutator.Plan()
	for _, aim := range l.Aims {
		var aims []nemesis.RaceAim
		for _, c := range aim.Cells {
			aims = append(aims, nemesis.RaceAim{Probe: env.Probe(c.Probe), Events: c.Events})
		}
		plan = nemesis.AimRaces(rand.New(rand.NewPCG(aim.Seed, 0)), bounds, plan, aim.At, aims)
	}
	pinned.Faults.Plan = spec.PlanLines(plan)
	for _, strike := range l.Strikes {
		pinned.Faults.KeepOriginal()
		at := strike.At.Truncate(time.Millisecond) + time.Millisecond
		pinned.Faults.AddFork(spec.Fork{At: at, Seed: 1 + strike.Seed%1_000_000})
		mutator = nemesis.NewMutator(bounds, plan)
		mutator.Strike(rand.New(rand.NewPCG(strike.Seed, 0)), at, strike.Node, strike.Range)
		plan = mutator.Plan()
		pinned.Faults.Plan = spec.PlanLines(plan)
	}
	return pinned
}
