package suite

import (
	"testing"

	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/run"
)

func TestGateReportsOverlaps(t *testing.T) {
	var g runGate
	first, second := g.enter(false), g.enter(false)
	if !second() || !first() {
		t.Error("two runs at the same time did not overlap")
	}
	leave := g.enter(true)
	if g.mu.TryRLock() {
		t.Fatal("another run can execute beside one that runs alone")
	}
	if leave() || g.enter(false)() {
		t.Error("consecutive runs overlapped")
	}
}

func TestFailuresThatMustRepeatAlone(t *testing.T) {
	for _, c := range []struct {
		e     evidence
		class run.Class
		want  int
	}{
		{evidence{failed: true}, run.ClassUnexplained, 1},
		{evidence{failed: true}, run.ClassFinding, 2},
		{evidence{failed: true, raced: true}, run.ClassFinding, 0},
		{evidence{failed: true, violated: true}, run.ClassFinding, 0},
		{evidence{failed: true}, run.ClassError, 0},
	} {
		if got := attemptsAlone(c.e, c.class); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
	cut := []faultspec.Spec{{Action: faultspec.Cut}}
	fails := func(tests ...string) evidence { return evidence{faults: cut, failed: true, tests: tests} }
	for _, c := range []struct {
		name  string
		again evidence
		want  bool
	}{
		{"passes", evidence{faults: cut}, true},
		{"one test passes", fails("a"), true},
		{"same tests", fails("a", "b"), false},
		{"misses the fault", evidence{}, false},
		{"violates a check", evidence{faults: cut, violated: true}, false},
	} {
		if got := contradicts(c.again, fails("a", "b")); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}
