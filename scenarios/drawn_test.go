package scenarios

import (
	"slices"
	"testing"

	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
)

// A sweep is vacuous if no drawn fault of a scenario has an effect.
func TestSeedsDrawTimedFaults(t *testing.T) {
	soak.Slow(t)
	for _, name := range List() {
		s, err := Load(name)
		if err != nil {
			t.Fatal(err)
		}
		for seed := uint64(1); seed <= soak.Size[uint64](4, 50) && len(s.Faults.Families) > 0; seed++ {
			r, err := s.Resolve(seed, server.Knobs(), server.Probes())
			if err != nil {
				t.Fatal(err)
			}
			if !r.Plan.HasTimedDrawnFault() {
				t.Errorf("%s, seed %d: the %s has none", name, seed, r.shape)
			}
		}
	}
}

func TestSingleFaultsOutlastLocksOfLostGateway(t *testing.T) {
	s, err := Load("sql-bank")
	if err != nil {
		t.Fatal(err)
	}
	s.Faults.Shape, s.Knobs.Perturb, s.Vary.Dense = "one-at-a-time", false, false
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	timers := r.timers(server.Knobs())
	isJudged := func(f nemesis.Fault) bool { return f.Drawn && f.For > timers.LostGateway+timers.Request }
	if !slices.ContainsFunc(r.Plan.Faults, isJudged) {
		t.Errorf("locks last for %v, and no fault outlasts them:\n%s", timers.LostGateway, r.Plan)
	}
}
