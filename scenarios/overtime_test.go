package scenarios

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/soak"
	"simulacrum/sim"
	"simulacrum/workloads"
	"simulacrum/workloads/driver"
)

// slowRun returns a run on one node whose commits wait for the clock, and that has not begun.
func slowRun(t *testing.T, workload, think string) *run {
	t.Helper()
	s, err := Parse(fmt.Sprintf(`name = "slow"
duration = "10s"
settle = "10s"
workload = {name = %q, think = %q}
topology = {ranges = 1, replicas = 1, region = [{name = "here", zones = ["a"], nodes = 1, clients = 3}]}
faults = {families = []}
checks = {liveness = "5s"}
knobs = {perturb = false, set = {"txn.commit_wait" = 1}}`, workload, think))
	if err != nil {
		t.Fatal(err)
	}
	return laidOut(t, s, Options{})
}

func TestOvertimeLastsWhileChecksPass(t *testing.T) {
	soak.Slow(t)
	x := slowRun(t, "frontend", "500ms")
	x.overtime()
	if x.workload.(driver.Quota).BelowQuota(nil) {
		t.Errorf("the clients stopped at %v, below their quota", x.sim.Now())
	} else if x.sim.Now() <= sim.Time(x.Settle) {
		t.Errorf("the quota was reached at %v, within the settling time", x.sim.Now())
	}
}

// unreachableQuota is a workload whose operations succeed without ever being enough.
type unreachableQuota struct{ workloads.Workload }

func (unreachableQuota) BelowQuota(*history.History) bool { return true }

func TestOvertimeEndsWithoutProgress(t *testing.T) {
	x := slowRun(t, "registers", "500ms")
	x.workload = unreachableQuota{x.workload}
	x.overtime()
	if late := time.Duration(x.sim.Now()) - x.Settle; late < 0 || late >= overtimeStep {
		t.Errorf("the clients stopped at %v, want %v", x.sim.Now(), x.Settle)
	}
}

func TestOvertimeLastsWhileSchemaIsCreated(t *testing.T) {
	soak.Slow(t)
	x := slowRun(t, "distributed", "500ms")
	x.life.While(sim.Time(time.Minute), func() bool { return x.progressAt == 0 })
	if x.progressAt == 0 || x.setUp {
		t.Errorf("no step of the set-up was reported as progress by %v", x.sim.Now())
	}
}
