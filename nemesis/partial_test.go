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
