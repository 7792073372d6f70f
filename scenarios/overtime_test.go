package scenarios

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
	"simulacrum/sim"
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

// The checks of liveness would take an operation of many slow requests for an outage.
func TestSlowRequestsAreSeparateOperations(t *testing.T) {
	soak.Slow(t)
	x := slowRun(t, "frontend", "500ms")
	x.life.Advance(sim.Time(time.Minute))
	var took []time.Duration
	for _, op := range x.life.Recorder.History().Ops {
		if op.Return != history.Never {
			took = append(took, time.Duration(op.Return-op.Call))
		}
	}
	slices.Sort(took)
	if len(took) == 0 || took[len(took)/2] > 2*time.Second {
		t.Errorf("operations took %v, want a median of at most 2s", took)
	}
}

// unreachableQuota is a workload whose operations succeed without ever being enough.
type unreachableQuota struct{ driver.Workload }

func (unreachableQuota) BelowQuota(*history.History) bool { return true }

func TestOvertimeEndsWithoutProgress(t *testing.T) {
	x := slowRun(t, "registers", "500ms")
	x.workload = unreachableQuota{x.workload}
	x.overtime()
	if late := time.Duration(x.sim.Now()) - x.Settle; late < 0 || late >= overtimeStep {
		t.Errorf("the clients stopped at %v, want %v", x.sim.Now(), x.Settle)
	}
}

func TestKnownQueriesDoNotWaitForGeneratedSchema(t *testing.T) {
	soak.Slow(t)
	x := slowRun(t, "distributed", "10ms")
	count := func(name string) int64 {
		for _, v := range x.workload.(*driver.Transactional).Script.Check(nil, driver.Context{}) {
			if i := slices.IndexFunc(v.Counts, func(c checker.Count) bool { return c.Name == name }); i >= 0 {
				return v.Counts[i].N
			}
		}
		t.Fatalf("no verdict counts %q", name)
		return 0
	}
	const known = "query with a known answer"
	x.life.While(sim.Time(time.Minute), func() bool { return count(known) == 0 })
	if count(known) == 0 || count("schemas") > 0 {
		t.Errorf("at %v there are %d known answers and %d schemas, want an answer first", x.sim.Now(), count(known), count("schemas"))
	}
}

// A parent is seldom written twice at once, so a run would be vacuous if only writes could conflict.
func TestForeignKeyCheckConflictsWithParentWrite(t *testing.T) {
	s, err := Parse(`name = "parents"
duration = "3s"
workload = {name = "foreign-keys", keys = 3, think = "20ms"}
topology.region = [{name = "here", nodes = 3, clients = 2}]
`)
	if err != nil {
		t.Fatal(err)
	}
	r, _ := runFromText(t, s, 1, "")
	for _, op := range r.History.Ops {
		insertsChild := slices.ContainsFunc(op.Actions, func(a history.Action) bool { return a.F == history.Write && strings.Contains(a.Key, "/nulls/") })
		if insertsChild {
			if a := op.Actions[0]; a.F != history.Read || !strings.Contains(a.Key, "/parents/") {
				t.Errorf("%v does not read its parent", op.Actions)
			}
			return
		}
	}
	t.Error("no child was written")
}
