package nemesis

import (
	"strings"
	"testing"
)

// The last fault of each plan is the one in question. Ranges have four replicas, and may shrink to three.
func TestImpossible(t *testing.T) {
	all := twelve()
	m := Model{Topology: Topology{Nodes: all.Nodes[:4], Spares: all.Nodes[4:5]}, Groups: [][]string{{"n1", "n2", "n3", "n4"}}}
	for _, c := range []struct{ plan, want string }{
		{"at T+1s decommission n1", ""},
		{"at T+1s decommission n1,n2", "it needs 5 nodes"},
		{"at T+1s decommission n1,n5", ""},
		{"at T+1s add-node n5\nat T+2s decommission n1,n2", ""},
		{"at T+1s move-replica r1", ""},
		{"at T+1s lose-disk n1\nat T+2s crash n1,n2 for 1s", "destroyed n1"},
		{"at T+1s lose-disk n1\nat T+2s crash all for 1s", ""},
		{"at T+1s lose-disk n1\nat T+2s reset n1", ""},
		{"at T+1s lose-disk n1 spare=quorum\nat T+2s crash n1 for 1s", ""},
		{"at T+3s lose-disk n1\nat T+2s crash n1 for 1s", ""},
	} {
		p := planOf(t, c.plan)
		lines := strings.Split(c.plan, "\n")
		got := p.Impossible(planOf(t, lines[len(lines)-1]).Faults[0], m)
		if (got.What == "") != (c.want == "") || !strings.Contains(got.What, c.want) || got.ByChance {
			t.Errorf("%q: got %+v, want %q", c.plan, got, c.want)
		}
	}
	m.Topology.Nodes, m.Groups[0] = all.Nodes[:3], m.Groups[0][:3]
	if p := planOf(t, "at T+1s move-replica r1"); p.Impossible(p.Faults[0], m).What == "" {
		t.Error("a replica can move although every node has one")
	}
}
