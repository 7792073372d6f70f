package scenarios

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
)

// resolveWithFault returns a run in which n2 holds epoch-based leases when the fault begins, soon after a heartbeat.
func resolveWithFault(t *testing.T, fault, knobs string) *Resolved {
	t.Helper()
	s, err := Parse(fmt.Sprintf(`
name = "long-epochs"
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

const longExpiry = `"liveness.expiry" = "30s"`

func TestLeaseOfReplacedNodeMayLastUntilItExpires(t *testing.T) {
	soak.Slow(t)
	res, err := Run(resolveWithFault(t, "replace-node n2 for 300ms", longExpiry), Options{})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range res.Verdicts {
		if v.Valid == checker.Violation {
			t.Error(v)
		}
	}
}

func TestLivenessBoundGrowsOnlyForLongEpochsOfAbsentNodes(t *testing.T) {
	const usual = 20 * time.Second
	for _, test := range []struct {
		fault, knobs string
		want         time.Duration
	}{
		{"replace-node n2 for 300ms", longExpiry, 36500 * time.Millisecond},
		{"replace-node n2 for 300ms", `"liveness.expiry" = "12s"`, usual},
		{"replace-node n2 for 300ms", longExpiry + `, "lease.epoch" = 0`, usual},
		{"crash n2 for 1s", longExpiry, usual},
		{"crash n2 for 18s", longExpiry, 24500 * time.Millisecond},
		{"pause n2 for 1s", longExpiry, usual},
		{"pause n2 for 18s", longExpiry, 24500 * time.Millisecond},
		{"pause c1 for 18s", longExpiry, usual},
	} {
		if got := resolveWithFault(t, test.fault, test.knobs).Liveness; got != test.want {
			t.Errorf("%s with %s: the bound is %v, want %v", test.fault, test.knobs, got, test.want)
		}
	}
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
