package scenarios

import (
	"slices"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/sim"
)

// A recheck counts a run only if the check that failed has judged it.
func TestInvariantsJudgeARunThatIsCut(t *testing.T) {
	s, err := Load("calm")
	if err != nil {
		t.Fatal(err)
	}
	x := laidOut(t, s, Options{Until: sim.Time(4 * time.Second)})
	x.life.Work()
	verdicts := judged(x).Verdicts
	if !slices.ContainsFunc(verdicts, func(v checker.Verdict) bool { return v.Check == "invariants" && v.Valid == checker.OK && !v.Unjudged }) {
		t.Errorf("the verdicts are %v", verdicts)
	}
}
