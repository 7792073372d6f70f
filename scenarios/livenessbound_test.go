package scenarios

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/db/server"
)

// resolveWithFault returns a run in which n2 holds all leases when the fault begins.
func resolveWithFault(t *testing.T, fault, knobs string) *Resolved {
	t.Helper()
	s, err := Parse(fmt.Sprintf(`
name = "one-fault"
duration = "40s"
workload = {name = "register", keys = 4, think = "500ms"}
faults = {from = "1s", to = "20s", plan = ["at T+5s lease-transfer all to=n2", "at T+19s %s"]}
knobs.set = {%s}
[topology]
ranges = 2
region = [{name = "us-east", zones = ["a", "b", "c"], nodes = 1, clients = 2}]
`, fault, knobs))
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Resolve(1, server.Knobs(), server.Probes())
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestLivenessBoundCoversAbandonedLocksOfStatements(t *testing.T) {
	for _, test := range []struct {
		workload, expiration string
		want                 time.Duration
	}{{"frontend", "15s", 20 * time.Second}, {"frontend", "25s", 29 * time.Second}, {"mixed", "25s", 20 * time.Second}} {
		s, err := Parse(fmt.Sprintf(`name = "locks"
workload.name = %q
topology.region = [{name = "us-east", zones = ["a", "b", "c"], nodes = 1, clients = 2}]
knobs = {perturb = false, set = {"txn.expiration" = %q}}`, test.workload, test.expiration))
		if err != nil {
			t.Fatal(err)
		}
		r, err := s.Resolve(1, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		if r.Liveness != test.want {
			t.Errorf("%s with an expiration of %s: the bound is %v, want %v", test.workload, test.expiration, r.Liveness, test.want)
		}
	}
}
