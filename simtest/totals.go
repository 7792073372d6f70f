package simtest

import (
	"maps"
	"slices"
	"testing"

	"simulacrum/simtest/run"
)

// runTotals judges the runs of one test together, as a sweep does.
type runTotals struct {
	runs, ok    int
	undecided   *run.Result // the last run that was vacuous or unknown
	obligations run.Tally
	warnings    map[string]int // the number of runs with each
}

func (s *runTotals) add(r *run.Result) {
	s.runs++
	switch r.Exit {
	case run.ExitOK:
		s.ok++
	case run.ExitVacuous, run.ExitUnknown:
		s.undecided = r
	}
	s.obligations.Add(r.Obligations)
	if s.warnings == nil {
		s.warnings = map[string]int{}
	}
	for _, warning := range r.Warnings {
		s.warnings[warning]++
	}
}

// requireVerdict fails the test if no run was ok. It logs the warnings that most runs had.
func (s *runTotals) requireVerdict(t testing.TB) {
	t.Helper()
	for _, warning := range slices.Sorted(maps.Keys(s.warnings)) {
		if 2*s.warnings[warning] > s.runs {
			t.Log("warning:", warning)
		}
	}
	switch {
	case t.Failed():
	case s.runs == 0:
		t.Error("simtest: vacuous: no case was run; raise -rapid.checks")
	case s.ok == 0:
		t.Errorf("simtest: vacuous: none of %d cases got a verdict; the last:\n%s", s.runs, explain(s.undecided))
	case s.ok < s.runs:
		t.Logf("%d of %d cases got no verdict; the last:\n%s", s.runs-s.ok, s.runs, explain(s.undecided))
	}
}

// requireObligations fails the test for each obligation that several runs had and none met.
func (s *runTotals) requireObligations(t testing.TB) {
	t.Helper()
	if t.Failed() {
		return
	}
	for _, never := range s.obligations {
		if never.Vacuous() {
			t.Errorf("simtest: vacuous: %s", never)
		}
	}
}
