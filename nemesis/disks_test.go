package nemesis

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

func TestDiskParameter(t *testing.T) {
	topo := nine()
	topo.Nodes[0].Disks = 2
	for _, c := range []struct{ line, problem string }{
		{"disk-full n1 for 1s disk=2", ""},
		{"disk-lost-write n1 for 1s rate=5% disk=1", ""},
		{"disk-full n1 for 1s disk=3", "n1 has no disk 3"},
		{"disk-full n1,n2 for 1s disk=2", "n2 has no disk 2"},
		{"crash n1 for 1s disk=1", "takes no disk"},
	} {
		p, err := ParsePlan("at T+5.000s " + c.line)
		if err == nil {
			if _, err = p.Check(topo); !strings.HasSuffix(p.Faults[0].String(), c.line) {
				t.Errorf("%q prints as %q", c.line, p.Faults[0])
			}
		}
		if (err != nil) != (c.problem != "") || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%s: %v, want %q", c.line, err, c.problem)
		}
	}
}

// Faults below the file system are drawn only on request, and never for a majority of a range.
func TestSectorFaultsAreDrawnWithinTheBudget(t *testing.T) {
	model := Model{Topology: nine(), Groups: [][]string{{"n1", "n4", "n7"}}}
	for _, named := range [][]Kind{nil, sectorKinds()} {
		drawn := map[Kind]bool{}
		for seed := range uint64(60) {
			plan := Swarm(rand.New(rand.NewPCG(seed, 0)), Bounds{To: time.Minute, Families: []Family{Disk}, Kinds: named, Strength: 5, Model: model})
			hit := map[string]bool{}
			for _, f := range plan.Faults {
				if n := f.Who[0][0]; f.Kind.Corrupts() {
					drawn[f.Kind] = true
					if n == "n1" || n == "n4" || n == "n7" {
						hit[n] = true
					}
				}
			}
			if len(hit) > 1 {
				t.Fatalf("seed %d:\n%s", seed, plan)
			}
		}
		if len(drawn) != len(named) {
			t.Errorf("kinds %v: drawn %v", named, drawn)
		}
	}
}
