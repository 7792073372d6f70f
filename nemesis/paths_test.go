package nemesis

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"simulacrum/sim/env"
)

func TestSeedsLeaveWorkHalfDone(t *testing.T) {
	const between, failPart = "log: " + betweenBatchesPath + " has synced", failPartPrefix + "batch"
	b := Bounds{
		From: time.Second, To: 20 * time.Second, Strength: 1, Lease: time.Second, Election: time.Second,
		Families: []Family{Process, Power}, Hooks: true,
		Probes: []env.Probe{env.BuggifyPrefix + failPart, env.BuggifyPrefix + betweenBatchesPath, between},
		Model:  Model{Topology: Topology{Nodes: []Place{{Name: "n1", Region: "r", Zone: "a"}, {Name: "n2", Region: "r", Zone: "b"}}}},
	}
	seedsWith := func(path string) (n int) {
		for seed := range uint64(100) {
			faults := Swarm(rand.New(rand.NewPCG(seed, 0)), b).Faults
			if !slices.ContainsFunc(faults, func(f Fault) bool { return f.Path == path }) {
				continue
			}
			n++
			losesPower := slices.ContainsFunc(faults, func(f Fault) bool { return f.Kind == PowerLoss && f.At.Probe == between })
			if path == betweenBatchesPath && !losesPower {
				t.Errorf("seed %d separates batches without a power loss", seed)
			}
		}
		return n
	}
	if parts, cuts := seedsWith(failPart), seedsWith(betweenBatchesPath); parts < 20 || cuts < 10 {
		t.Errorf("of 100 seeds, %d fail parts and %d lose power between batches; want about 33 and 22", parts, cuts)
	}
	b.Families = []Family{Process}
	if n := seedsWith(betweenBatchesPath); n > 0 {
		t.Errorf("%d seeds separate batches without the family power", n)
	}
}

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

func TestRebootSetsClockBackPastLeases(t *testing.T) {
	b := hookBounds()
	b.BeyondMaxOffset = true
	for seed := range uint64(20) {
		g := newSwarm(rand.New(rand.NewPCG(seed, 0)), b)
		g.reboots([]Family{Clock})
		if slices.ContainsFunc(g.plan.Faults, func(f Fault) bool { return f.By < -2*b.Lease }) {
			return
		}
	}
	t.Error("no clock is set back by two lease durations")
}
