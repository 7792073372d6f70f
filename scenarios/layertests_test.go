package scenarios_test

import (
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/scenarios"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

func prepareEngine(t *testing.T, fault string) (*harness.Setup, error) {
	s, err := scenarios.Parse(`name = "engine"
duration = "2s"
workload = { name = "engine", think = "200ms" }
checks = { invariants = false, liveness = "8s" }
faults = { from = "1s", to = "1500ms", plan = ["at T+1s ` + fault + ` n1 for 100ms"] }
topology = { ranges = 1, replicas = 1, region = [{ name = "a", zones = ["a"], nodes = 1, clients = 1 }] }`)
	if err != nil {
		t.Fatal(err)
	}
	return scenarios.Database{}.Prepare(s.Spec(), run.Request{Seed: 1})
}

func TestEngineWorkloadReportsMismatches(t *testing.T) {
	for _, want := range []checker.Valid{checker.OK, checker.Violation} {
		setup, err := prepareEngine(t, "power-loss")
		if err != nil {
			t.Fatal(err)
		}
		r, err := harness.Start(setup, harness.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		if c := r.Deployment.Target().(*cluster.Cluster); want == checker.Violation {
			c.Sim().Schedule(1050*time.Millisecond, "damage the store", func() { c.Nodes()[0].Disk().BitRot("/engine-test/*", 500) })
		}
		r.Work()
		var got checker.Verdict
		for _, v := range r.Judge().Verdicts {
			if v.Check == "engine" {
				got = v
			}
		}
		if got.Check == "" || got.Valid != want {
			t.Errorf("got %v: %s, want %v", got.Valid, got.Summary, want)
		}
	}
}

func TestEngineWorkloadRefusesDiskFaults(t *testing.T) {
	if _, err := prepareEngine(t, "disk-full"); err == nil || !strings.Contains(err.Error(), "assumes a sound disk") {
		t.Errorf("got %v", err)
	}
}
