package sweep

import (
	"testing"

	"simulacrum/simtest/run"
)

func TestSearchPrefersCheapShapes(t *testing.T) {
	const cheap, costly, failed, derived = 1, 2, 3, 4
	s := newSearch([]string{"s"})
	feature := func(hash uint64) []run.Feature { return []run.Feature{{Hash: hash}} }
	s.add(&run.Result{Scenario: "s", Seed: costly, Events: 1000, Features: feature(1)})
	s.add(&run.Result{Scenario: "s", Seed: cheap, Events: 100, Features: feature(1)})
	s.add(&run.Result{Scenario: "s", Seed: failed, Events: 10, Features: feature(2), Exit: run.ExitSafety})
	s.add(&run.Result{Scenario: "s", Seed: derived, Events: 10, Features: feature(3), Lineage: &run.Lineage{Seed: derived, Shape: new(uint64(costly))}})

	shapes, fresh := map[uint64]int{}, 0
	for seed := uint64(100); seed < 1100; seed++ {
		switch l := s.corpora["s"].lineage(trial{Scenario: "s", Seed: seed}); {
		case l == nil:
			fresh++
		case len(l.Mutations) == 0:
			shapes[*l.Shape]++
		case l.Seed == derived && (l.Shape == nil || *l.Shape != costly):
			t.Fatalf("the mutation %+v has lost the shape of its parent", l)
		}
	}
	if len(shapes) != 2 || shapes[costly] == 0 || shapes[cheap] < 4*shapes[costly] || fresh == 0 {
		t.Errorf("%d fresh runs, and these shapes by seed: %v", fresh, shapes)
	}
}
