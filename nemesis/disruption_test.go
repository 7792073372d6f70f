package nemesis

import (
	"testing"
	"time"
)

func TestDisruptions(t *testing.T) {
	const measured = 70 * time.Millisecond
	for text, want := range map[string]struct {
		impact Impact
		delay  time.Duration
	}{
		"reset all": {Announced, 0}, "lease-transfer all": {Announced, 0}, "leader-transfer all": {Deposing, 0},
		"crash n1": {Exiting, 0}, "power-loss n1": {Exiting, 0}, "pause n1": {Pausing, 0},
		"disk-stall n1": {Delaying, Forever}, "partition partial n1,n2": {Delaying, Forever},
		"degrade n1 loss=50%": {Delaying, measured}, "slow-cpu n1 factor=5000": {Delaying, measured},
	} {
		p, err := ParsePlan("at T+1s " + text)
		if err != nil {
			t.Fatal(err)
		}
		got := Disruptions([]Report{{Fault: p.Faults[0], Count: 1, Hits: []Hit{{Count: 1, delay: measured}}}}, Model{Topology: threeRegions})
		if len(got) != 1 || got[0].Impact != want.impact || got[0].Delay != want.delay {
			t.Errorf("%s: got %+v, want one with %+v", text, got, want)
		}
	}
}

func TestFaultWithoutEffectIsNoDisruption(t *testing.T) {
	p, err := ParsePlan("at T+1s disk-read-error n1 for 30s rate=1%")
	if err != nil {
		t.Fatal(err)
	}
	if got := Disruptions([]Report{{Fault: p.Faults[0], Hits: []Hit{{}}}}, Model{Topology: threeRegions}); len(got) > 0 {
		t.Errorf("got %+v", got)
	}
}
