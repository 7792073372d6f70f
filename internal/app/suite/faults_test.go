package suite

import (
	"strings"
	"testing"

	"simulacrum/nemesis/faultspec"
	"simulacrum/scenarios"
)

// Every drawn fault parses, fits the cluster, and lies within what the suite does.
func TestDrawnFaultsAreValid(t *testing.T) {
	s, err := scenarios.Load("live")
	if err != nil {
		t.Fatal(err)
	}
	p := planner{Config: &Config{}, counts: scenarios.Counts{Statements: 5, Commits: 2, Responses: 6}, nodes: []string{"n1", "n2"}}
	seen, cuts := map[string]bool{}, map[faultspec.Point]bool{}
	for seed := range uint64(200) {
		clusterFaults := 0
		for _, f := range p.faults(seed) {
			parsed, err := faultspec.Parse(f.String())
			if err == nil && f.Action == faultspec.ClusterFault {
				clusterFaults++
				err = CheckClusterFault(f.Plan, s.Spec().Places())
			}
			if err != nil || parsed != f || f.N > p.count(f.Point) || clusterFaults > 1 {
				t.Fatalf("seed %d draws %q: %v", seed, f, err)
			}
			verb, _, _ := strings.Cut(f.Plan, " ")
			seen[string(f.Action)+verb] = true
			if f.Action == faultspec.Cut {
				cuts[f.Point] = true
			}
		}
	}
	if len(cuts) != 4 {
		t.Errorf("want cuts before and after statements and commits, got %v", cuts)
	}
	if len(seen) != len(FaultKinds) {
		t.Errorf("only these kinds were drawn: %v", seen)
	}
}
