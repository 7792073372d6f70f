package scenarios_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/cluster"
	"simulacrum/internal/host/soak"
	"simulacrum/scenarios"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

func prepareLayer(t *testing.T, workload, fault string) (*harness.Setup, error) {
	s, err := scenarios.Parse(`name = "engine"
duration = "2s"
workload = { name = "` + workload + `", think = "200ms" }
checks = { invariants = ` + fmt.Sprint(workload == "adversary") + `, liveness = "8s" }
faults = { from = "1s", to = "1500ms", plan = ["at T+1s ` + fault + ` n1 for 100ms"] }
topology = { ranges = 1, replicas = 1, region = [{ name = "a", zones = ["a"], nodes = 1, clients = 1 }] }`)
	if err != nil {
		t.Fatal(err)
	}
	return scenarios.Database{}.Prepare(s.Spec(), run.Request{Seed: 1})
}

func TestEngineWorkloadReportsMismatches(t *testing.T) {
	soak.Slow(t)
	for _, want := range []checker.Valid{checker.OK, checker.Violation} {
		setup, err := prepareLayer(t, "engine", "power-loss")
		if err != nil {
			t.Fatal(err)
		}
		r, err := harness.Start(setup, harness.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		if c := r.Deployment.Target().(*cluster.Cluster); want == checker.Violation {
			c.Sim().Schedule(1050*time.Millisecond, "damage the store", func() { c.Nodes()[0].Disk().BitRot("/engine-test-*/*", 500) })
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
	if _, err := prepareLayer(t, "engine", "disk-full"); err == nil || !strings.Contains(err.Error(), "assumes a sound disk") {
		t.Errorf("got %v", err)
	}
}

func TestLayerWorkloadsRefusePlannedFaults(t *testing.T) {
	for workload, want := range map[string]string{"adversary": "injects its own faults", "concurrency": "lost wake-up", "waits": "injects its own faults"} {
		if _, err := prepareLayer(t, workload, "pause"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", workload, err)
		}
	}
}
