package nemesis

import (
	"math/rand/v2"
	"slices"
	"testing"

	"simulacrum/sim/env"
)

func TestFrequentPathsAreInAThirdOfPlans(t *testing.T) {
	const seeds = 90
	count := func(b Bounds) (plans int) {
		for seed := range uint64(seeds) {
			plan := Swarm(rand.New(rand.NewPCG(seed, 0)), b)
			if slices.ContainsFunc(plan.Faults, func(f Fault) bool { return f.Path == "shortcut" && f.Rate > 0 }) {
				plans++
			}
		}
		return plans
	}
	b := hookBounds()
	b.FrequentPaths = []env.Probe{env.BuggifyPrefix + "shortcut"}
	if n := count(b); n < seeds/5 || n > seeds/2 {
		t.Errorf("%d of %d plans force the path at a steady rate", n, seeds)
	}
	b.Hooks, b.Probes = false, nil // as in benchmarks
	if n := count(b); n > 0 {
		t.Errorf("%d plans without probes force the path", n)
	}
}
