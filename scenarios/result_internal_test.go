package scenarios

import (
	"fmt"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster/invariants"
	"simulacrum/db/server"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/driver"
)

// In the final reads clients ask until they are served. If one part takes them longer than the
// bound, long after all has healed, it had an outage that no other check looks at.
func TestServedLateAtTheEnd(t *testing.T) {
	x, _ := happened(t, "calm", nil)
	w, err := Workloads().New(x.Scenario.Workload.Name, x.Params)
	if err != nil {
		t.Fatal(err)
	}
	x.workload = w
	rec := history.NewRecorder()
	for _, key := range w.Universe() {
		op := rec.Invoke("c1", "n1", int64(x.Healed), history.Action{F: history.Read, Key: key})
		rec.Complete(op, int64(x.Healed)+1, history.OK, "", history.Timestamp{Wall: 1})
	}
	for took, want := range map[time.Duration]checker.Valid{x.Liveness: checker.OK, x.Liveness + time.Second: checker.Violation} {
		x.finals = []*final{{client: "c1", done: true, Final: driver.Final{Slots: 12, Served: 12, Longest: took, Slowest: "s03/"}}}
		if v := x.liveness(rec.History()); v.Valid != want {
			t.Errorf("served after %v: %s", took, v)
		}
	}
}

// A check that hardly can object says that it did not judge.
func TestDeadlocksThatCannotLast(t *testing.T) {
	for scenario, unjudged := range map[string]bool{"bank": true, "contention": false} {
		s, err := Load(scenario)
		if err != nil {
			t.Fatal(err)
		}
		s.Knobs.Perturb, s.Vary.Dense = false, false
		r, err := s.Resolve(1, server.Knobs(), server.Probes())
		if err != nil {
			t.Fatal(err)
		}
		x := &run{Resolved: r, watch: invariants.New()}
		if v := x.deadlocks(); v.Valid != checker.OK || v.Unjudged != unjudged {
			t.Errorf("%s, whose clients wait for %v, with the bound %v: %s", scenario, time.Duration(s.Workload.Timeout), r.DeadlockBound, v)
		}
	}
}

// A copy that comes too near to another some time after healing, and stays there, is found,
// though the clients are done before the bound is over.
func TestMisplacedTowardsTheEnd(t *testing.T) {
	soak.Slow(t)
	s, err := Load("calm")
	if err != nil {
		t.Fatal(err)
	}
	s.Knobs.Set = map[string]spec.Setting{"allocator.interval": {Time: true}} // or it would undo the move
	x := laidOut(t, s, Options{})
	x.Placement = 25 * time.Second // a scenario may have no such bound without the allocator
	x.sim.Schedule(25*time.Second, "a copy moves", func() {
		// Whoever leaves, it is not the last.
		d := x.watch.Ranges()[3]
		last := x.cluster.NodeOf(d.Replicas[len(d.Replicas)-1].NodeID).Place()
		for _, p := range x.Topology.Nodes {
			if p.Region == last.Region && p.Name != last.Name {
				x.cluster.Range(fmt.Sprintf("r%d", d.RangeID), nemesis.RangeFault{Kind: nemesis.MoveCopy, To: p.Name})
				return
			}
		}
	})
	x.life.Work()
	x.life.Finish()
	if v := x.survey.Placement(x.Placement); v.Valid != checker.Violation || x.sim.Now() > sim.Time(55*time.Second) {
		t.Errorf("at %s: %s", x.sim.Now(), v)
	}
}

// happened returns a run without a survey, whose result reports each fault of the plan as injected.
func happened(t *testing.T, scenario string, knobs map[string]int64) (*run, *Result) {
	t.Helper()
	s, err := Load(scenario)
	if err != nil {
		t.Fatal(err)
	}
	s.Faults.Families = nil
	for name, v := range knobs {
		s.Knobs.Set[name] = spec.Setting{N: v}
	}
	r, err := FromSpec(s.Spec().AsWritten()).Resolve(1, testKnobs(), nil)
	if err != nil {
		t.Fatal(err)
	}
	result := &Result{Resolved: r}
	for _, f := range r.Plan.Faults {
		result.Faults = append(result.Faults, nemesis.Report{Fault: f, Done: f.Times, Count: 1, Start: f.At.T})
	}
	return &run{Resolved: r}, result
}
