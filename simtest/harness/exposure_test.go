package harness

import (
	"slices"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/measure"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

var twoRegions = nemesis.Topology{
	Nodes: []nemesis.Place{
		{Name: "n1", Region: "east", Zone: "a"}, {Name: "n2", Region: "east", Zone: "a"}, {Name: "n3", Region: "east", Zone: "b"},
		{Name: "n4", Region: "west", Zone: "a"}, {Name: "n5", Region: "west", Zone: "b"},
	},
	Clients: []nemesis.Place{{Name: "c1", Region: "east", Zone: "a"}},
}

func TestClassify(t *testing.T) {
	for _, c := range []struct {
		kind   nemesis.Kind
		who    string
		struck []string
		want   run.Failure
	}{
		{nemesis.Crash, "n3", []string{"n3"}, run.NodeLoss},
		{nemesis.Crash, "zone:east/b", []string{"n3"}, run.ZoneLoss},
		{nemesis.PowerLoss, "all", []string{"n1", "n2"}, run.ZoneLoss},
		{nemesis.Crash, "region:west", []string{"n4", "n5"}, run.RegionLoss},
		{nemesis.Crash, "region:west", []string{"n4"}, run.NodeLoss}, // as with a stagger
		{nemesis.PowerLoss, "all", []string{"n1", "n2", "n3", "n4", "n5"}, run.ClusterLoss},
		{nemesis.Partition, "region:west", []string{"n4", "n5"}, run.Partition},
		{nemesis.Partition, "c1", []string{"c1"}, run.ClientFault},
		{nemesis.Crash, "c1", []string{"c1"}, run.ClientFault},
		{nemesis.Decommission, "n1", []string{"n1"}, run.MembershipChange},
		{nemesis.MoveReplica, "r1", nil, run.OtherFault},
	} {
		if got := classify(nemesis.Fault{Kind: c.kind, Who: [][]string{{c.who}}}, c.struck, twoRegions); got != c.want {
			t.Errorf("%s of %s, which struck %v, is %q, want %q", c.kind, c.who, c.struck, got, c.want)
		}
	}
}

func TestExposureNeedsAnEffectDuringTheWorkload(t *testing.T) {
	const second = int64(time.Second)
	fault := func(kind nemesis.Kind, from, to time.Duration, effects int64) nemesis.Report {
		hit := nemesis.Hit{At: from * time.Second, End: to * time.Second, Count: effects}
		return nemesis.Report{Fault: nemesis.Fault{Kind: kind, Who: [][]string{{"n1"}}}, Done: 1, Start: 11 * time.Second, Hits: []nemesis.Hit{hit}}
	}
	o := &Outcome{
		Resolved: &spec.Resolved{Topology: twoRegions, Healed: 18 * time.Second},
		End:      sim.Time(20 * second),
		History: &history.History{Ops: []history.Op{
			{Client: "c1", Call: 10 * second, Return: 10*second + 1, Outcome: history.OK},
			{Client: "c1", Call: 11 * second, Return: 13 * second, Outcome: history.Fail, Interactive: true},
			{Client: "c1", Call: 13 * second, Return: 18 * second, Outcome: history.OK},
		}},
		Faults: []nemesis.Report{
			fault(nemesis.SlowDisk, 1, 9, 1), fault(nemesis.Pause, 19, 20, 1), fault(nemesis.ClockDrift, 12, 15, 0), fault(nemesis.Partition, 12, 15, 1),
		},
	}
	want := []run.Exposure{{Failure: run.Partition, First: 12 * second, Impact: figures.Impact{Requests: 2, Answered: 1, LongestWait: 5 * second, LongestOutage: 7 * second}, AtRisk: true}}
	if got := o.exposures(o.requests().Figures()); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	o.Healed = 17 * time.Second
	if o.exposures(o.requests().Figures())[0].AtRisk {
		t.Error("the partition counts, although no request succeeded between the first fault and the healing")
	}
}

func TestSurvivalAndFailoverBelongToTheirFault(t *testing.T) {
	const second = int64(time.Second)
	crash := []measure.Period{{Name: "crash", From: 10 * time.Second, To: 20 * time.Second}}
	for w, want := range map[checker.Window]bool{{From: 9 * second, To: 21 * second}: true, {From: 11 * second, To: 21 * second}: false, {From: 9 * second, To: 19 * second}: false} {
		o := &Outcome{Verdicts: []checker.Verdict{{Check: "kept", Valid: checker.OK, Survivals: []checker.Window{w}}}}
		if o.hasSurvival(crash) != want {
			t.Errorf("a write with the survival %v counts: %t", w, !want)
		}
	}
	for f, want := range map[checker.Failover]bool{{Kind: "crash", Start: 10 * second}: true, {Kind: "pause", Start: 10 * second}: false, {Kind: "crash", Start: 30 * second}: false} {
		o := &Outcome{Verdicts: []checker.Verdict{{Failovers: []checker.Failover{f}}}}
		if o.hasFailover(crash) != want {
			t.Errorf("the failover %v counts: %t", f, !want)
		}
	}
}
