package sweep

import (
	"fmt"
	"reflect"
	"testing"

	"simulacrum/checker"
	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/run"
)

func TestDetailsOfManySignaturesAreLimited(t *testing.T) {
	const signatures = 3 * maxDetailed
	var forward, backward tally
	for i := range 2 * signatures {
		g := failureGroup{Runs: 1, Smallest: example{Details: &analysis.Example{}}}
		forward.group(fmt.Sprint(i%signatures), g)
		backward.group(fmt.Sprint(signatures-1-i/2), g)
	}
	detailed := 0
	for _, g := range forward.Groups {
		if g.Smallest.Details != nil {
			detailed++
		}
	}
	if same := reflect.DeepEqual(forward.Groups, backward.Groups); detailed != maxDetailed || !same {
		t.Errorf("%d examples have details; equal in both orders: %t", detailed, same)
	}
}

func TestOneMessageWithTwoAnomaliesGivesTwoFindings(t *testing.T) {
	var sum summary
	for _, kind := range []checker.AnomalyKind{checker.LostWrite, checker.StaleRead} {
		r := &run.Result{Verdicts: []run.Verdict{{Check: "register", Verdict: run.WordViolation, Summary: "not linearizable", Anomalies: []checker.Anomaly{{Kind: kind}}}}}
		r.Judge()
		sum.add(r)
	}
	if f := sum.findings(); len(f) != 2 || f[0].Title() != "Lost write" || f[1].Title() != "Stale read" {
		t.Errorf("got %d findings, the first %q", len(f), f[0].Title())
	}
}
