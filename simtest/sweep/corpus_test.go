package sweep

import (
	"fmt"
	"testing"

	"simulacrum/nemesis"
	"simulacrum/sim/space"
	"simulacrum/simtest/run"
)

func resultWith(seed uint64, hashes ...uint64) *run.Result {
	r := &run.Result{Scenario: "s", Seed: seed}
	for _, hash := range hashes {
		r.Features = append(r.Features, run.Feature{Hash: hash})
	}
	return r
}

// drawParents counts the runs from which 1,000 seeds branch. Fresh runs count for 0.
func drawParents(s *search) map[uint64]int {
	parents := map[uint64]int{}
	for seed := range uint64(1000) {
		if l := s.corpora["s"].lineage(trial{Scenario: "s", Seed: seed}); l != nil && len(l.Mutations) > 0 {
			parents[l.Seed]++
		} else {
			parents[0]++
		}
	}
	return parents
}

func TestSearchPrefersRareFeatures(t *testing.T) {
	const once, thrice, common, failed = 1, 2, 3, 4
	round := []*run.Result{resultWith(failed, failed), resultWith(once, once)}
	round[0].Exit = run.ExitSafety
	for range 3 {
		round = append(round, resultWith(thrice, thrice), resultWith(common, common), resultWith(common, common))
	}
	s := newSearch([]string{"s"})
	s.finishRound(round)
	if got := drawParents(s); got[0] == 0 || got[thrice] == 0 || got[once] < 2*got[thrice] || got[common]+got[failed] > 0 {
		t.Errorf("branches by parent: %v", got)
	}
	if stored := s.corpora["s"].rare(resultWith(9, common, thrice, 9).Features); len(stored) != 2 {
		t.Errorf("a result stores %v, want the rare and the new feature", stored)
	}
}

func TestSearchEndsBranchesThatShowNothingNew(t *testing.T) {
	for _, novel := range []bool{false, true} {
		s := newSearch([]string{"s"})
		s.finishRound([]*run.Result{resultWith(1, 1)})
		var round []*run.Result
		for seed := uint64(2); seed < 2*maxBarren; seed++ {
			if novel && seed%8 == 0 {
				round = append(round, resultWith(seed, seed))
			} else {
				round = append(round, resultWith(seed))
			}
		}
		s.finishRound(round)
		if continued := drawParents(s)[1] > 0; continued != novel {
			t.Errorf("derived runs show new features: %v; the branch continues: %v", novel, continued)
		}
	}
}

func TestSearchAimsAtEmptyRaceCellsUntilItGivesUp(t *testing.T) {
	result := func(seed uint64) *run.Result {
		matrix := nemesis.RaceSpace(nemesis.RaceEventsOf(nil, 0))
		matrix.Axes[0].Values = []string{"full", "half"}
		return &run.Result{Scenario: "s", Seed: seed,
			Spaces:   []space.Counts{{Space: *matrix, Visits: map[string]int64{"full | crash": 1, "full | power-loss": 1, "half | crash": 1}}},
			Features: []run.Feature{{RacePoint: "full"}, {RacePoint: "half", Moment: run.Moment{Probe: "p"}}}}
	}
	s, aimed := newSearch([]string{"s"}), 0
	for seed := range uint64(4 * maxMisses) {
		if l := s.corpora["s"].lineage(trial{Scenario: "s", Seed: seed}); l != nil && len(l.Aims) > 0 {
			if aimed++; fmt.Sprint(l.Aims[0].Cells) != "[{p [power-loss]}]" {
				t.Errorf("seed %d aims at %v", seed, l.Aims)
			}
		}
		s.finishRound([]*run.Result{result(seed)})
	}
	if aimed != maxMisses {
		t.Errorf("%d runs aim at a cell that stays empty, want %d", aimed, maxMisses)
	}
}

func TestSearchStartsAndContinuesReactiveRuns(t *testing.T) {
	s, parent := newSearch([]string{"s"}), resultWith(1, 1)
	parent.Lineage = &run.Lineage{Seed: 1, Reactive: true}
	s.finishRound([]*run.Result{parent})
	var ordinary, reactive, derived int
	for seed := range uint64(1000) {
		switch l := s.corpora["s"].lineage(trial{Scenario: "s", Seed: seed}); {
		case l == nil:
			ordinary++
		case l.Reactive && len(l.Mutations) == 0 && l.Seed == seed:
			reactive++
		case l.Reactive && l.Seed == 1:
			derived++
		default:
			t.Fatalf("seed %d has the lineage %+v", seed, l)
		}
	}
	if ordinary == 0 || reactive < 2*ordinary || derived < 2*reactive {
		t.Errorf("%d ordinary, %d new reactive and %d derived runs", ordinary, reactive, derived)
	}
}
