package run

import (
	"slices"
	"testing"

	"simulacrum/checker"
)

func TestKnownFindingExcusesOnlyItself(t *testing.T) {
	violation := func(check string, anomalies ...checker.Anomaly) Verdict {
		return Verdict{Check: check, Verdict: WordViolation, Summary: "wrong", Anomalies: anomalies, Details: []string{"first", "second"}}
	}
	stale, invented := checker.Anomaly{Kind: checker.StaleRead, At: 1}, checker.Anomaly{Kind: checker.GarbageRead, At: 2}
	for _, c := range []struct {
		known    string
		verdicts []Verdict
		isNew    bool
	}{
		{"Stale read", []Verdict{violation("register", stale)}, false},
		{"Stale read", []Verdict{violation("register", stale, invented)}, true},
		{"Stale read", []Verdict{violation("register", stale), violation("set", invented)}, true},
		{"Lost write", []Verdict{violation("register", checker.Anomaly{Kind: checker.LostWrite, At: 1}, stale)}, false},
		{"Lost write", []Verdict{violation("register", checker.Anomaly{Kind: checker.LostWrite, At: 1}, checker.Anomaly{Kind: checker.StaleRead, At: 2})}, true},
		{"sum = 0", []Verdict{violation("always", checker.Anomaly{At: 1, Subject: "sum = 0"})}, false},
		{"sum = 0", []Verdict{violation("always", checker.Anomaly{At: 1, Subject: "sum = 0"}, checker.Anomaly{At: 2, Subject: "sum = 1"})}, true},
	} {
		r := &Result{Verdicts: c.verdicts}
		r.Findings = fold(r.anomalies())
		if got := (Known{c.known}).New(r); (len(got) > 0) != c.isNew || slices.ContainsFunc(got, func(f *Finding) bool { return f.At == 1 }) {
			t.Errorf("with %q known, %v has the new findings %+v", c.known, c.verdicts, got)
		}
	}
}
