package scenarios

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/sim"
)

// threeNodeRun returns a run of three nodes and one client that has not begun. The plan is a TOML
// array.
func threeNodeRun(t *testing.T, plan string) *run {
	t.Helper()
	s, err := Parse(fmt.Sprintf(`name = "three-nodes"
duration = "60s"
[workload]
name = "registers"
think = "500ms"
[[topology.region]]
name = "here"
zones = ["a", "b", "c"]
nodes = 1
clients = 1
[faults]
families = []
from = "1s"
to = "35s"
plan = %s
[knobs]
perturb = false
[knobs.set]
"clock.bound" = 5000000000
`, plan))
	if err != nil {
		t.Fatal(err)
	}
	return laidOut(t, s, Options{})
}

// requiresProgress reports whether the liveness checks require progress at the given time.
func requiresProgress(e checker.Excuses, at time.Duration) bool {
	return slices.ContainsFunc(e.Windows, func(w checker.Window) bool { return w.From <= int64(at) && int64(at) < w.To })
}

// reportOfFault returns the report of a fault that was injected once.
func reportOfFault(t *testing.T, fault string, hits ...nemesis.Hit) nemesis.Report {
	t.Helper()
	p, err := nemesis.ParsePlan(fault)
	if err != nil {
		t.Fatal(err)
	}
	return nemesis.Report{Fault: p.Faults[0], Done: 1, Count: 1, Hits: hits}
}

// A restarted node waits out its clock bound before it votes. While another node is down there is
// no quorum, although the plan has two of three nodes running.
func TestStartingNodeIsNotPartOfQuorum(t *testing.T) {
	soak.Slow(t)
	x := threeNodeRun(t, `["at T+3s crash n1 for 20s", "at T+3s crash n2 for 100ms"]`)
	const starting, ready = 4200 * time.Millisecond, 12 * time.Second
	n2 := x.cluster.Nodes()[1]
	if x.life.Advance(sim.Time(starting)); !x.cluster.Alive("n2") || n2.Server() != nil {
		t.Fatalf("n2 is not starting at %v", starting)
	}
	if x.life.Advance(sim.Time(ready + time.Second)); n2.Server() == nil {
		t.Fatalf("n2 is not ready after %v", ready)
	}
	e := x.excuses(&Result{Faults: x.life.Nemesis.Reports()})
	if requiresProgress(e, starting) {
		t.Errorf("progress is required at %v, while n1 is down and n2 is starting: %v", starting, e.Windows)
	}
	if !requiresProgress(e, ready) {
		t.Errorf("progress is not required at %v, when n2 is ready: %v", ready, e.Windows)
	}
}

// A probe fault that can hit any node may crash each new leaseholder, so the liveness bound starts
// again. A fault that names its victim excuses nothing.
func TestCrashOfNewLeaseholderRestartsLivenessBound(t *testing.T) {
	soak.Slow(t)
	x := threeNodeRun(t, `[]`)
	x.life.Advance(sim.Time(4 * time.Second))
	failovers := x.survey.Failovers()
	if len(failovers) == 0 {
		t.Fatal("no node has acquired a lease")
	}
	last := failovers[len(failovers)-1]
	hit := nemesis.Hit{At: last.At + 1900*time.Millisecond, Node: last.Node, Count: 1}
	for _, victim := range []string{"any", last.Node} {
		crash := reportOfFault(t, `at probe "p" `+victim+` #1 crash for 1s`, hit)
		e := x.excuses(&Result{Faults: []nemesis.Report{crash}})
		if got, want := requiresProgress(e, hit.At-time.Millisecond), victim != "any"; got != want {
			t.Errorf("%s: progress required between the failover and the crash: %t, want %t", crash.Fault, got, want)
		}
		if !requiresProgress(e, hit.At+time.Millisecond) {
			t.Errorf("%s: progress is not required after the crash: %v", crash.Fault, e.Windows)
		}
	}
}

// A fault at the first applied command takes out each new Raft leader before any lease is in force.
func TestCrashOfNewLeaderRestartsLivenessBound(t *testing.T) {
	soak.Slow(t)
	x := threeNodeRun(t, `['at probe "replica: applied, before ack" any #1 power-loss for 500ms']`)
	x.life.Advance(sim.Time(10 * time.Second))
	reports := x.life.Nemesis.Reports()
	hit := reports[0].Hits[0]
	if leases := x.watch.Acquisitions(); len(leases) > 0 && time.Duration(leases[0].At) <= hit.At {
		t.Fatalf("a lease was acquired at %v, before the fault at %v", leases[0].At, hit.At)
	}
	if spans := nemesis.AbortedFailovers(reports, x.survey.Failovers(), x.Model()); len(spans) != 1 || spans[0].To != hit.At+1 {
		t.Errorf("excused %v, want the time from the election to %v", spans, hit.At)
	}
}

// A paused client cannot see its response, so its wait does not count as an outage.
func TestPausedClientDoesNotCountAsUnserved(t *testing.T) {
	x, r := happened(t, "region-failure", nil)
	r.Faults = []nemesis.Report{reportOfFault(t, "at T+8s pause c1 for 25s")}
	e := x.excuses(r)
	for _, test := range []struct {
		client string
		want   checker.Valid
	}{{"c1", checker.OK}, {"c2", checker.Violation}} {
		rec := history.NewRecorder()
		op := rec.Invoke(test.client, "n1", int64(7*time.Second), history.Action{F: history.Read, Key: "a"})
		rec.Complete(op, int64(33*time.Second), history.Fail, "deadline exceeded", history.Timestamp{})
		if v := checker.Unserved(checker.DemandOf(rec.History(), e.Away), e, int64(x.Liveness)); v.Valid != test.want {
			t.Errorf("%s waited while c1 was paused: got %s, want %v", test.client, v, test.want)
		}
	}
}

func TestResetsExcuseOnlyTheTransactionsThatTheyEnd(t *testing.T) {
	const everySecond = "at T+2s reset all times=30 every=1s"
	for _, test := range []struct {
		name, fault   string
		interactive   bool
		length, early time.Duration // of each request, and how long before a whole second it fails
		want          checker.Valid
	}{
		{"transactions", everySecond, true, time.Second / 2, 0, checker.OK},
		{"only the client's connections", "at T+2s reset c1 times=30 every=1s", true, time.Second / 2, 0, checker.OK},
		{"single requests", everySecond, false, time.Second / 2, 0, checker.Violation},
		{"other errors", everySecond, true, time.Second / 2, time.Millisecond, checker.Violation},
		{"long waits", "at T+7s reset all times=5 every=6s", true, 5500 * time.Millisecond, 0, checker.Violation},
		{"resets between nodes", "at T+2s reset n1|n2 times=30 every=1s", true, time.Second / 2, 0, checker.Violation},
	} {
		x := threeNodeRun(t, "[]")
		r := &Result{History: &history.History{}, Faults: []nemesis.Report{reportOfFault(t, test.fault)}}
		period := test.length.Round(time.Second)
		for end := time.Second + period - test.early; end <= 31*time.Second; end += period {
			r.History.Ops = append(r.History.Ops, history.Op{
				ID: len(r.History.Ops), Client: "c1", Kind: "read", Interactive: test.interactive, Call: int64(end - test.length), Return: int64(end),
				Outcome: history.Fail, Actions: []history.Action{{F: history.Read, Key: "k"}},
			})
		}
		verdicts := x.availabilityVerdicts(r)
		if got := verdicts[slices.IndexFunc(verdicts, func(v checker.Verdict) bool { return v.Check == "unserved" })]; got.Valid != test.want {
			t.Errorf("%s: %v: %s", test.name, got.Valid, got.Summary)
		}
	}
}
