package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func threeRegionsModel() Model {
	return Model{Topology: threeRegions, Groups: threeRegions.ProgramGroups(), RoundTrip: distances, End: 10 * time.Second, MaxOffset: time.Second, Repair: time.Second}
}

func TestBudgetShare(t *testing.T) {
	const atProbe = `at probe "p" n1 #1 `
	for plan, percent := range map[string]int64{
		"at T+1s crash n1,n2 for 2s":             80,
		"at T+1s crash n1,n2 stagger=3s":         40,
		"at T+1s buggify n1 for 1s path=x":       100,
		"at T+1s intercept n1 for 1s messages=x": 90,
		// One side of a partition stays, and each role may be another node.
		"at T+1s partition halves role:leader|role:others for 1s":    100,
		"at T+1s partition halves role:a,role:b|role:others for 1s":  90,
		"at T+1s crash role:others for 1s":                           90,
		"at T+1s degrade n1|n2 for 1s loss=50%\nat T+1s crash n2":    100,
		"at T+1s replace-node n1 for 1s\nat T+0s crash n2 for 500ms": 100,
		// A fault at a probe may come at any time, but its resets are too few to count.
		atProbe + "lease-transfer all times=2 every=1s":          0,
		atProbe + "replace-node for 1s\nat T+5s crash n2 for 1s": 90,
		atProbe + "reset all times=9 every=1ms":                  100,
	} {
		budget := planOf(t, plan).Budget(threeRegionsModel())
		if got := budget.Share(0, 10*time.Second); got != percent*10_000 || budget.Share(time.Second, time.Second) != 1_000_000 {
			t.Errorf("%s: %d ppm are available, want %d%%", plan, got, percent)
		}
	}
}

// Opposite jumps cancel only if both are certain, and on the same node.
func TestBudgetSkew(t *testing.T) {
	const atProbe, back = `at probe "p" n1 #1 `, "at T+0s clock-offset n1 by=-100ms\n"
	for plan, want := range map[string]time.Duration{
		back + "at T+0s clock-offset n1 by=100ms":           0,
		back + "at T+0s clock-step n1 by=100ms":             0,
		back + atProbe + "clock-offset by=100ms":            100 * ms,
		atProbe + "clock-step by=100ms times=3 every=1s":    300 * ms,
		"at T+0s clock-offset role:leader by=100ms":         100 * ms,
		"at T+0s clock-offset region:east,n2,n3 by=10000ms": 0,
	} {
		if got := planOf(t, plan).Budget(threeRegionsModel()).MaxSkew; got != want {
			t.Errorf("%s: clocks are up to %v apart, want %v", plan, got, want)
		}
	}
}

// Replicas may move to a spare once it has joined, and anywhere after a new placement.
func TestBudgetFollowsReplicas(t *testing.T) {
	m := Model{Topology: twelve(), Groups: [][]string{{"n1", "n4", "n7"}}, Copies: []Copies{{N: 3}}, End: time.Minute}
	for plan, available := range map[string]bool{
		"at T+1s add-node n10\nat T+5s crash n10,n5":                                                false,
		"at T+1s add-node n10\nat T+5s crash n11,n5":                                                true,
		"at T+1s add-node n10\nat T+5s crash n1,n2":                                                 true,
		"at T+1s add-node n10\nat T+1s crash n5 for 1s\nat T+2s configure all\nat T+5s crash n1,n2": false,
	} {
		if got := planOf(t, plan).Budget(m).Available(6 * time.Second); got != available {
			t.Errorf("%s: available is %v", plan, got)
		}
	}
}

func TestPlanMustLeaveEnoughNodes(t *testing.T) {
	m := Model{Topology: newRig().topo, Groups: [][]string{{"n1", "n2", "n3"}}}
	// A join at a probe may never happen.
	if got := planOf(t, "at T+5s decommission n1\n"+`at probe "p" n1 #1 add-node n4`).leaves(m); !strings.Contains(got, "2 nodes for 3 replicas") {
		t.Errorf("got %q", got)
	}
}

func TestSpreadPrefersZonesAndObeysConstraints(t *testing.T) {
	topo := Topology{Nodes: []Place{{Name: "n1", Zone: "a"}, {Name: "n2", Zone: "a"}, {Name: "n3", Zone: "b"}}}
	if got := fmt.Sprint(Spread(topo, 2, nil), Spread(topo, 0, nil)); got != "[[n1 n3] [n2 n3]] []" {
		t.Errorf("got %s", got)
	}
	// Sampled sets start with one node in each region, and must be repaired to have three in the first.
	topo.Nodes = nil
	for i := range 21 {
		topo.Nodes = append(topo.Nodes, Place{Name: fmt.Sprint("n", i), Region: fmt.Sprint(i / 3)})
	}
	outside := func(set []Place) (n int) {
		for _, p := range set {
			if p.Region == "0" {
				n++
			}
		}
		return max(0, 3-n)
	}
	sets := Spread(topo, 5, outside)
	if len(sets) == 0 || slices.ContainsFunc(sets, func(set []string) bool { return len(without([]string{"n0", "n1", "n2"}, set)) > 0 }) {
		t.Errorf("some of %d sets lack a node of the first region", len(sets))
	}
}

// threeRegions has one node and one client in each region.
var threeRegions = Topology{
	Nodes:   []Place{{Name: "n1", Region: "east", Zone: "a"}, {Name: "n2", Region: "west", Zone: "a"}, {Name: "n3", Region: "north", Zone: "a"}},
	Clients: []Place{{Name: "c1", Region: "east", Zone: "a"}, {Name: "c2", Region: "west", Zone: "a"}, {Name: "c3", Region: "north", Zone: "a"}},
	Ranges:  2,
}

// distances are those of threeRegions: the north is far away.
func distances(a, b string) time.Duration {
	if a == "north" || b == "north" {
		return 140 * time.Millisecond
	}
	return 60 * time.Millisecond
}
