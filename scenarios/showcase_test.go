package scenarios

import (
	"slices"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
)

// In the second half of each fault, the clients outside a lost region reach at least half of the rate
// that they had before the first fault.
func TestShowcaseServesDuringFaults(t *testing.T) {
	soak.Slow(t)
	const baseline = 10 * time.Second
	s, err := Load("showcase")
	if err != nil {
		t.Fatal(err)
	}
	for seed := range soak.Size[uint64](1, 10) {
		resolved, err := s.Resolve(seed+1, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		r, err := Run(resolved, Options{})
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range r.Verdicts {
			if v.Valid != checker.OK {
				t.Errorf("seed %d: %s", seed+1, v)
			}
		}
		if len(r.Faults) != 3 {
			t.Fatalf("seed %d has %d faults, want 3", seed+1, len(r.Faults))
		}
		for _, f := range r.Faults {
			lost := f.Fault.Targets(r.Topology)
			survivingRegions, survivors := map[string]bool{}, map[string]bool{}
			for _, n := range r.Topology.Nodes {
				if !slices.Contains(lost, n.Name) {
					survivingRegions[n.Region] = true
				}
			}
			for _, c := range r.Topology.Clients {
				survivors[c.Name] = survivingRegions[c.Region]
			}
			before := commitRate(r.History, survivors, r.Faults[0].Start-baseline, r.Faults[0].Start)
			during := commitRate(r.History, survivors, (f.Start+f.End)/2, f.End)
			t.Logf("seed %d, %s: %.1f commits a second, and %.1f before", seed+1, f.Fault, during, before)
			if before == 0 || during < before/2 {
				t.Errorf("seed %d, %s: the rate fell below half", seed+1, f.Fault)
			}
		}
	}
}

// commitRate returns how many operations of some clients succeeded in each second of a period.
func commitRate(h *history.History, clients map[string]bool, from, to time.Duration) float64 {
	commits := 0
	for _, op := range h.Ops {
		inPeriod := int64(from) <= op.Return && op.Return < int64(to)
		if inPeriod && clients[op.Client] && op.Outcome == history.OK {
			commits++
		}
	}
	return float64(commits) / (to - from).Seconds()
}
