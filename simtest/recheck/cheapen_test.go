package recheck

import (
	"testing"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/spec"
)

func TestBestCut(t *testing.T) {
	const wholeSeconds, eventsPerSecond = 40, 10_000
	for _, c := range []struct {
		name    string
		seconds []int // of the violations
		want    time.Duration
	}{
		{"most are early", []int{2, 30, 1, 2}, 2400 * time.Millisecond},
		{"spread evenly", []int{8, 16, 24, 32}, 0},
		{"one is early", []int{1, 30, 32, 35}, 0},
		{"the least margin", []int{1, 1, 30, 30}, time.Second + minCutMargin},
	} {
		d := &runDetails{}
		for event := range wholeSeconds * eventsPerSecond {
			d.times = append(d.times, sim.Time(time.Duration(event)*time.Second/eventsPerSecond))
		}
		var failures []prefix
		for _, s := range c.seconds {
			d.violatedAt = time.Duration(s) * time.Second
			failures = append(failures, d.failingPrefix())
		}
		if got := bestCut(failures, costOf(wholeSeconds*eventsPerSecond)); got != c.want {
			t.Errorf("%s: the cut is at %v, want %v", c.name, got, c.want)
		}
	}
}

func TestRunThatNeedsItsEndIsNotCut(t *testing.T) {
	safety, liveness, whole := newTestRewriter(t, true), newTestRewriter(t, false), newTestRewriter(t, true)
	whole.scenario = whole.whole()
	for _, w := range []*rewriter{safety, liveness, whole} {
		w.stopAt(time.Second)
	}
	if safety.until != time.Second || liveness.until != 0 || whole.until != 0 {
		t.Errorf("the runs stop at %v, %v and %v", safety.until, liveness.until, whole.until)
	}
}

func setPlan(t *testing.T, w *rewriter, text string) {
	t.Helper()
	var err error
	if w.plan, err = nemesis.ParsePlan(text); err != nil {
		t.Fatal(err)
	}
}

func TestCompressHalvesTheFaultWindow(t *testing.T) {
	w := newTestRewriter(t, true)
	w.until = 32 * time.Second
	setPlan(t, w, "at T+6s pause n1 for 1ms times=3 every=4s\nat T+10s clock-offset n1 for 2s by=100ms\nat T+24s crash n2 for 3s")
	w.compress()
	const want = "at T+5.000s pause n1 for 1ms times=3 every=2s\nat T+14.000s crash n2 for 1.5s\n"
	if got := w.plan.String(); got != want {
		t.Errorf("the plan is\n%swant\n%s", got, want)
	}
	const second = spec.Duration(time.Second)
	if w.spec.Faults.To != 17*second || w.spec.Duration != 27*second || w.until != 19*time.Second {
		t.Errorf("the faults end at %v, the clients at %v and the run at %v", w.spec.Faults.To, w.spec.Duration, w.until)
	}
}

func TestRemovedClientsLeaveThePlan(t *testing.T) {
	w := newTestRewriter(t, true)
	w.spec.Topology.Regions = []spec.Region{{Name: "east", Zones: []string{"a"}, Nodes: 1, Clients: 4}, {Name: "west", Zones: []string{"a"}, Nodes: 1, Clients: 2}}
	setPlan(t, w, "at T+6s pause c1,c4,c5,n1 for 1s\nat T+7s pause c3,c6 for 1s")
	w.removeClients()
	if got := w.plan.String(); w.spec.Topology.Clients() != 3 || got != "at T+6.000s pause c1,c3,n1 for 1s\n" {
		t.Errorf("%d clients are left, and the plan is\n%s", w.spec.Topology.Clients(), got)
	}
}

// A compressed plan has an earlier cut, but does not make the system react any faster.
func TestCutLeavesAMarginAfterMostFailures(t *testing.T) {
	failures := []prefix{{until: 9 * time.Second}, {until: time.Second}, {until: 5 * time.Second}}
	for _, c := range [][2]time.Duration{{0, 0}, {4 * time.Second, 5 * time.Second}, {8 * time.Second, 8 * time.Second}} {
		if got := newTestRewriter(t, true).stoppedAt(c[0]).withCutMargin(failures).until; got != c[1] {
			t.Errorf("the cut at %v has moved to %v, want %v", c[0], got, c[1])
		}
	}
}
