package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// three regions of one node, with a client in each.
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

// describeHealth lists the periods that have an excuse, an unhealthy endpoint or a dead link between nodes.
func describeHealth(periods []Health) string {
	var lines []string
	for _, h := range periods {
		what := slices.Clone(h.Unhealthy)
		for i, a := range threeRegions.Nodes {
			for _, b := range threeRegions.Nodes[i+1:] {
				if !h.Connected(a.Name, b.Name) {
					what = append(what, a.Name+"|"+b.Name)
				}
			}
		}
		if h.Excuse != "" {
			what = []string{h.Excuse}
		}
		if len(what) > 0 {
			lines = append(lines, fmt.Sprintf("%v-%v: %s", h.From, h.To, strings.Join(what, " ")))
		}
	}
	return strings.Join(lines, "; ")
}

func TestHealth(t *testing.T) {
	for plan, want := range map[string]string{
		"at T+10s power-loss n1,n2 for 5s":                                       "10s-15s: n1 n2",
		"at T+10s partition isolate c2 for 5s":                                   "",
		"at T+10s partition halves n1|n2 for 5s":                                 "10s-15s: n1|n2",
		"at T+10s partition one-way region:east|region:west,region:north for 5s": "10s-15s: n1|n2 n1|n3",
		"at T+10s partition isolate n1 for 5s\nat T+12s crash n2 for 5s":         "10s-12s: n1|n2 n1|n3; 12s-15s: n2 n1|n2 n1|n3; 15s-17s: n2",
		"at T+10s partition isolate n1 for 1500ms times=2 every=2500ms":          "10s-11.5s: partition every 2.5s; 12.5s-14s: partition every 2.5s",
		"at T+10s clock-offset n1 for 5s by=1s":                                  "10s-15s: clocks were 1s apart",
		"at T+10s lease-transfer all times=50 every=100ms":                       "",
		"at T+10s leader-transfer all times=50 every=100ms":                      "10s-15s: leader-transfer every 100ms",
		// Resets cut a link only if they come too often for a request to be answered over it.
		"at T+10s reset region:east times=50 every=200ms": "10s-20s: n1|n2 n1|n3",
		"at T+10s reset region:east times=25 every=400ms": "10s-20s: n1|n3",
		"at T+10s reset all times=20 every=700ms":         "",
	} {
		m := Model{Topology: threeRegions, RoundTrip: distances, End: 40 * time.Second, MaxOffset: 500 * time.Millisecond}
		if got := describeHealth(planOf(t, plan).Health(m)); got != want {
			t.Errorf("%s\ngot  %q\nwant %q", plan, got, want)
		}
	}
}
