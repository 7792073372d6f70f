package explain

import (
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/internal/decisive"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
)

func TestFuturesAreComparedByKind(t *testing.T) {
	with := func(kinds ...checker.AnomalyKind) *run.Result {
		v := run.Verdict{Check: "list-append", Verdict: run.WordViolation}
		for _, kind := range kinds {
			v.Anomalies = append(v.Anomalies, checker.Anomaly{Kind: kind})
		}
		r := &run.Result{Verdicts: []run.Verdict{v}}
		r.Judge()
		return r
	}
	subject := with("G-single", checker.LostWrite)
	f := &forker{explainer: &explainer{goal: shrink.GoalOf(subject, nil)}, subject: trial{result: subject}}
	if !f.hasSameKind(with("G0", checker.LostWrite)) || f.hasSameKind(with("G2-item")) {
		t.Error("only the future with the lost write has the same kind")
	}
	futures := []future{{ran: true, violated: true, sameKind: true}, {ran: true, violated: true}, {ran: true}, {}}
	if p := f.count(futures); p != (report.CurvePoint{Failed: 1, Other: 1, Total: 3}) {
		t.Errorf("got %+v", p)
	}
}

func TestConclusionFollowsFromTheCounts(t *testing.T) {
	f := &forker{subject: trial{log: &workLog{}}}
	for want, failed := range map[string][3]int{
		"No future has this violation":            {0, 0, 0},
		"at the last fork, event 30, 5 of 12 do.": {0, 12, 5},
		"(event 20) on, all do.":                  {0, 12, 12},
	} {
		search := &decisive.Search{Points: map[uint64]report.CurvePoint{}}
		for i, n := range failed {
			event := uint64(10 * (i + 1))
			search.Points[event] = report.CurvePoint{Event: event, Failed: n, Total: 12}
		}
		if got := f.describeCounts(search, decisive.Window{From: 10, To: 40}); !strings.Contains(got, want) {
			t.Errorf("%v: got %q, want %q", failed, got, want)
		}
	}
}
