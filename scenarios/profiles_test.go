package scenarios

import (
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/db/server"
	"simulacrum/nemesis"
)

// resolveSeeds returns the first runs of a scenario with four nodes, after more keys.
func resolveSeeds(t *testing.T, n int, more string) (runs []*Resolved) {
	t.Helper()
	s, err := Parse(`name = "drawn"
duration = "45s"
workload = {name = "registers", keys = 8}
faults = {families = ["process"], strength = 1, from = "20s", to = "30s", probes = true}
topology = {ranges = 2, region = [
  {name = "a", zones = ["a", "b", "c"], nodes = 1, clients = 4}, {name = "b", nodes = 1, clients = 1}]}
` + more)
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(n) {
		r, err := s.Resolve(seed, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		runs = append(runs, r)
	}
	return runs
}

func TestDenseSeedsShortenOnlyOpenTimers(t *testing.T) {
	dense := 0
	for _, r := range resolveSeeds(t, 20, `vary.dense = true
knobs.set = {"lease.duration" = "7s"}`) {
		isDense := r.Scenario.Faults.Strength == 5
		if isDense {
			dense++
		}
		if r.Lease != 7*time.Second+r.MaxOffset || (r.Election < time.Second) != isDense {
			t.Errorf("seed %d, dense: %t, has a lease of %v and an election time-out of %v", r.Seed, isDense, r.Lease, r.Election)
		}
	}
	if dense == 0 {
		t.Error("no seed is dense")
	}
}

func TestLayoutDrawsEachDimension(t *testing.T) {
	var manyRanges, smallDisks, turnovers, faultsOfSuccessors int
	for _, r := range resolveSeeds(t, 80, "vary.layout = true") {
		if r.Ranges >= minManyRanges && r.Params.Keys >= r.Ranges {
			manyRanges++
		}
		if r.Scenario.Topology.Regions[1].Disk >= minSmallDisk {
			smallDisks++
		}
		if !strings.Contains(r.Plan.String(), "decommission n1,n2,n3,n4 drawn") {
			continue
		}
		turnovers++
		if len(r.Topology.Spares) != 4 || r.Placement == 0 {
			t.Errorf("seed %d has %d spares and the placement bound %v", r.Seed, len(r.Topology.Spares), r.Placement)
		}
		for _, f := range r.Plan.Faults {
			isSuccessor := func(name string) bool { return len(name) == 2 && name >= "n5" && name <= "n8" }
			if f.Kind != nemesis.AddNode && slices.ContainsFunc(slices.Concat(f.Who...), isSuccessor) {
				faultsOfSuccessors++
			}
		}
	}
	if min(manyRanges, smallDisks, turnovers, faultsOfSuccessors) == 0 || max(manyRanges, smallDisks, turnovers) > 20 {
		t.Errorf("of 80 seeds, %d have many ranges, %d a small disk, and %d a turnover with %d faults of new nodes",
			manyRanges, smallDisks, turnovers, faultsOfSuccessors)
	}
}

func TestWindowOpensAtTheFirstSuccess(t *testing.T) {
	runs := resolveSeeds(t, 32, "vary = {start = true, window = true}\nnetwork.between-regions = \"2ms\"")
	moved := slices.DeleteFunc(slices.Clone(runs), func(r *Resolved) bool { return !r.Scenario.Faults.StrictFrom })
	if len(moved) < 22 || len(moved) == len(runs) {
		t.Fatalf("%d of %d seeds spare the start, want most but not all", len(moved), len(runs))
	}
	r := moved[0]
	from := time.Duration(r.Scenario.Faults.From)
	if slices.ContainsFunc(r.Plan.Faults, func(f nemesis.Fault) bool { return f.EarliestStart() < from }) || r.Healed != time.Duration(r.Scenario.Faults.To) {
		t.Errorf("the window is %v to %v, with the plan\n%s", from, r.Healed, r.Plan)
	}
	x, err := layOut(r, Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer x.life.Close()
	x.life.While(x.sim.Now().Add(time.Minute), func() bool { return successes(x.life.Recorder.History()) == 0 })
	if first := time.Duration(x.sim.Now()); first > from || from-first > 2*r.Election {
		t.Errorf("the first success is at %v, and the window opens at %v", first, from)
	}
}

// A long window has a burst at each of its many faults.
func TestLongWindowsHaveSmallBursts(t *testing.T) {
	largest := map[bool]int{}
	for _, r := range resolveSeeds(t, 24, "vary = {pace = true, window = true}") {
		isLong := r.shape != nemesis.Storm
		largest[isLong] = max(largest[isLong], r.Scenario.Pace.BurstSize)
	}
	if largest[true] != minDrawnBurstSize || largest[false] <= minDrawnBurstSize {
		t.Errorf("the largest burst has %d requests in a long window, and %d in a storm", largest[true], largest[false])
	}
}
