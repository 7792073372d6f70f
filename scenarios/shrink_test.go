package scenarios

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/simtest/spec"
)

// What a failure takes is found among much that it does not take, in few runs. What the scenario
// is judged by stays.
func TestShrink(t *testing.T) {
	soak.Slow(t)
	s, err := Load("topology")
	if err != nil {
		t.Fatal(err)
	}
	s.Checks.Events = []string{"merges"}
	r, err := s.Resolve(3, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	whole := r.Pin()
	whole.Faults.Plan = append(whole.Faults.Plan, "at T+9.000s crash n2 for 500ms times=9 every=2s", "at T+11.000s pause n3 for 1s")
	whole.Knobs.Set["txn.cleanup.delay"] = spec.Setting{N: 7, Time: true}
	runs := 0
	least := Shrink(whole, func(s *Scenario) bool {
		runs++
		crashes := slices.ContainsFunc(s.Faults.Plan, func(f string) bool { return strings.Contains(f, "crash n2 for 500ms times=") })
		pauses := slices.Contains(s.Faults.Plan, "at T+11.000s pause n3 for 1s")
		return crashes && pauses && s.Knobs.Set["txn.cleanup.delay"].N == 7 && s.Duration > spec.Duration(13*time.Second)
	})
	want := []string{"at T+9.000s crash n2 for 500ms times=2 every=2s", "at T+11.000s pause n3 for 1s"}
	knobs := slices.Sorted(maps.Keys(least.Knobs.Set))
	// All but the last are kept for the bound on placement.
	wantKnobs := []string{"allocator.interval", "replicagc.interval", "server.publish", "store.dead.after", "store.suspect.for", "txn.cleanup.delay"}
	if !slices.Equal(least.Faults.Plan, want) || !slices.Equal(knobs, wantKnobs) || least.Duration > spec.Duration(16*time.Second) {
		t.Errorf("what is left:\n%s", least)
	}
	if slices.Max(least.Clocks.Offsets) != 0 || slices.ContainsFunc(least.Topology.Regions, func(r spec.Region) bool { return r.Clients > 1 }) {
		t.Errorf("clocks and clients are left:\n%s", least)
	}
	t.Logf("%d faults and %d knobs, %d runs", len(whole.Faults.Plan), len(whole.Knobs.Set), runs)
	if runs > 150 {
		t.Errorf("%d runs", runs)
	}
	if again, err := Parse(least.String()); err != nil || again.Seed != 3 || !slices.Equal(again.Checks.Events, s.Checks.Events) {
		t.Errorf("what is left is no scenario of seed 3 that is there for merges: %v\n%s", err, least)
	}
}

// What fails in any case is left with nothing.
func TestShrinkToNothing(t *testing.T) {
	soak.Slow(t)
	s, err := Load("default")
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	least := Shrink(r.Pin(), func(*Scenario) bool { return true })
	if len(least.Faults.Plan)+len(least.Knobs.Set) > 0 {
		t.Errorf("what is left:\n%s", least)
	}
}
