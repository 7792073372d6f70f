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
	// forkOnlyPercent of the mutations add no fault. The others draw up to maxFaultDraws times.
	forkOnlyPercent, maxFaultDraws = 10, 10
)

// prepareLineage prepares the run of the request's lineage, or of its seed if it has none.
func prepareLineage(system System, s *spec.Scenario, q run.Request) (*Setup, error) {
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
	return system.Prepare(setup.mutated(l), q)
}

// mutated returns the run as a pinned scenario with the mutations and aims of a search. A mutation
// forks the run before its moment, so that it differs from its parent even if no new fault fires. Most
// also add faults, which prefer the moment's probe.
func (s *Setup) mutated(l *run.Lineage) *spec.Scenario {
	pinned, bounds := s.Pinned(), nemesis.Bounds{}
	if s.Bounds != nil {
		bounds = s.CompleteBounds(s.Bounds())
	}
	mutator := nemesis.NewMutator(bounds, s.Plan)
	for _, m := range l.Mutations {
		rng := rand.New(rand.NewPCG(m.Seed, 0))
		lead := time.Duration(rng.Int64N(int64(maxForkLead)))
		at := max(0, m.At-lead).Truncate(time.Millisecond)
		pinned.Faults.AddFork(spec.Fork{At: at, Seed: 1 + rng.Uint64N(1_000_000)})
		if rng.IntN(100) < forkOnlyPercent || s.Bounds == nil {
			continue
		}
		for range 1 + rng.IntN(maxFaultDraws) {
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
	return pinned
}
