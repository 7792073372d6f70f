package shrink

import (
	"testing"

	"simulacrum/checker"
	"simulacrum/simtest/run"
)

func resultWith(verdicts ...run.Verdict) *run.Result {
	r := &run.Result{Verdicts: verdicts}
	r.Judge()
	return r
}

func TestGoalKeepsTheKindAndTheSizeOfACycle(t *testing.T) {
	cycle := func(kind checker.AnomalyKind, length int) *run.Result {
		return resultWith(run.Verdict{Check: "list-append", Verdict: run.WordViolation, Anomalies: []checker.Anomaly{{Kind: kind}}, Ops: make([]int, length)})
	}
	goal := GoalOf(cycle("G-single", 3), nil)
	if !goal.IsMet(cycle("G-single", 2)) || goal.IsMet(cycle("G-single", 12)) || goal.IsMet(cycle("G0", 2)) {
		t.Error("the goal must accept only a G-single that is no longer")
	}
}

func TestGoalPassesOverKnownFindings(t *testing.T) {
	frequent := run.Verdict{Check: "watch", Verdict: run.WordViolation, Summary: "a watch goes back", At: 1}
	rare := run.Verdict{Check: "lease", Verdict: run.WordViolation, Summary: "lease 7 ends early", At: 2}
	other := run.Verdict{Check: "lease", Verdict: run.WordViolation, Summary: "lease 7 never ends", At: 2}
	goal := GoalOf(resultWith(frequent, rare), run.Known{"goes back"})
	if goal.IsMet(resultWith(frequent)) || goal.IsMet(resultWith(frequent, other)) || !goal.IsMet(resultWith(rare)) {
		t.Error("the goal must be the lease that ends early")
	}
}
