package scenarios_test

import (
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/observed"
	"simulacrum/scenarios"
	"simulacrum/simtest/spec"
)

// TestObservingChangesNothing claims that a run takes the same way whether the transactions of its SQL clients are observed or not, and that they are
// judged if they are.
func TestObservingChangesNothing(t *testing.T) {
	soak.Slow(t)
	var hashes [2]uint64
	for i, programs := range []bool{false, true} {
		s, err := scenarios.Load("sql-bank")
		if err != nil {
			t.Fatal(err)
		}
		s = scenarios.FromSpec(s.Spec().AsWritten()) // a seed may draw automatic distribution, which observation turns off
		s.Checks.Programs = programs
		if !soak.Enabled() {
			s.Topology.Regions = s.Topology.Regions[:1]
			s.Workload.Think *= 3
		}
		for i := range s.Topology.Regions {
			s.Topology.Regions[i].Clients = soak.Size(2, 8)
		}
		s.Duration, s.Faults.To = spec.Duration(15*time.Second), spec.Duration(12*time.Second)
		s.Faults.From = min(s.Faults.From, s.Faults.To)
		r, err := s.Resolve(3, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		res, err := scenarios.Run(r, scenarios.Options{})
		if err != nil {
			t.Fatal(err)
		}
		hashes[i] = res.Hash
		judged := false
		for _, v := range res.Verdicts {
			if v.Check == observed.Check {
				judged = true
				if v.Valid != checker.OK || v.Count("versions found") < 100 {
					t.Errorf("%s", v)
				}
			}
		}
		if judged != programs {
			t.Errorf("asked for %t, judged %t", programs, judged)
		}
	}
	if hashes[0] != hashes[1] {
		t.Errorf("the trace is %x, and %x if transactions are observed", hashes[0], hashes[1])
	}
}
