package nemesis

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// Each node that goes by itself is a loss, and so is a place that goes at once. What else hinders
// nodes is told apart; what happens to clients alone, or to ranges in order, hinders nobody.
func TestLosses(t *testing.T) {
	for _, test := range []struct{ fault, losses, others string }{
		{"crash n1 for 2s", "node n1 10s", ""},
		{"crash n1 for 2s times=2 every=8s", "node n1 10s, node n1 18s", ""},
		{"drain all for 2s stagger=4s", "node n1 10s, node n2 14s, node n3 18s", ""},
		{"power-loss region:east for 2s", "region region:east 10s", ""},
		{"partition isolate n1,c1 for 2s", "node n1,c1 10s", ""},
		{"power-loss n1,n2 for 2s", "nodes n1,n2 10s", ""},
		{"crash c1 for 2s", "", ""},
		{"crash zone:east/a for 2s", "zone zone:east/a 10s", ""},
		{"stop all for 2s stagger=20s", "node n1 10s, node n2 30s", ""},
		{"bit-rot n1 for 2s", "", "10s-12.000000001s"}, // others serve as soon as the node has gone
		{"partition isolate c1 for 2s", "", ""},
		{"partition halves n1|n2 for 2s", "", "10s-12s"},
		{"degrade n1 for 2s delay=20ms", "", "10s-12s"},
		{"degrade c1 for 2s delay=20ms", "", ""},
		{"pause n1 for 2s", "", "10s-12s"},
		{"disk-stall n1 for 2s", "", "10s-12s"},
		{"disk-slow n1 for 2s factor=3", "", ""},
		{"clock-offset n1 for 2s by=10ms", "", "10s-12s"},
		{"lease-transfer all times=20 every=100ms", "", "10s-12s"},
		{"reset all times=20 every=400ms", "", "10s-18s"},
		{"reset all times=20 every=700ms", "", ""},
		{"split r2", "", ""},
	} {
		p, err := ParsePlan("at T+10s " + test.fault)
		if err != nil {
			t.Fatal(err)
		}
		losses, others := p.Losses(Model{Topology: threeRegions, RoundTrip: distances, End: 40 * time.Second})
		var all, rest []string
		for _, l := range losses {
			all = append(all, fmt.Sprintf("%s %s %v", l.What, l.Who, l.At))
		}
		for _, s := range others {
			rest = append(rest, fmt.Sprintf("%v-%v", s.From, s.To))
		}
		if got := strings.Join(all, ", "); got != test.losses || strings.Join(rest, ", ") != test.others {
			t.Errorf("%s: losses %q and %q", test.fault, got, rest)
		}
	}
}
