package scenarios

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"simulacrum/cluster"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	runs "simulacrum/simtest/run"
)

func runWithFault(t *testing.T, fault string) *Resolved {
	t.Helper()
	s, err := Parse(fmt.Sprintf(`name = "loss"
duration = "12s"
workload.name = "ycsb"
faults.plan = [%q]
topology.ranges = 1
topology.region = [{name = "east", zones = ["a", "b", "c"], nodes = 1, clients = 1}]`, fault))
	if err != nil {
		t.Fatal(err)
	}
	r, err := s.Resolve(1, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestWrittenFaultsDestroyTheLastReplicas(t *testing.T) {
	soak.Slow(t)
	for _, c := range []struct {
		fault, lost string
		struck      int
	}{
		{"at T+7s lose-disk all", "table usertable", 3},
		{"at T+0s lose-disk all", "system data", 3},
		{"at T+7s replace-node n1,n2 for 500ms", "table usertable", 2},
		{"at T+7s bit-rot all for 500ms sectors=1", "table usertable", 3},
		{"at T+7s lose-disk n1", "", 1},
		{"at T+7s lose-disk all spare=quorum", "", 1},
		{"at T+7s bit-rot all for 500ms spare=quorum", "", 1},
	} {
		o, err := harness.Execute(runWithFault(t, c.fault).setup(Options{}), harness.Options{Until: sim.Time(8 * time.Second)})
		if err != nil {
			t.Fatal(err)
		}
		out, loses := harness.Summarize(runs.Request{}, o), c.lost != ""
		if (out.Exit == runs.ExitSafety) != loses || slices.Contains(out.LostData, c.lost) != loses {
			t.Errorf("%s: %s, and lost %q", c.fault, out.Outcome, out.LostData)
		}
		if struck := o.Faults[0].Struck(o.Topology); len(struck) != c.struck {
			t.Errorf("%s struck %v", c.fault, struck)
		}
	}
}

func TestRealNodesRefuseWrittenFaultsThatTheyLack(t *testing.T) {
	for fault, refused := range map[string]bool{"power-loss n1": true, "power-loss n1 drawn": false, "crash n1": false} {
		_, err := runWithFault(t, "at T+7s "+fault).realSetup(struct{ cluster.HostFactory }{}, Options{}, false)
		if (err != nil) != refused {
			t.Errorf("%s: %v", fault, err)
		}
	}
}
