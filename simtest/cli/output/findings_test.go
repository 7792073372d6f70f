package output

import (
	"strings"
	"testing"

	"simulacrum/simtest/run"
)

func TestMoreLikeThisHidesNoOtherMessage(t *testing.T) {
	var b strings.Builder
	Details(&b, "n1: disk 1 is gone", []string{"n1: disk 1 is gone", "n2: disk 2 is gone", "n3: the log is torn\nstack", "n1: the log is torn"})
	if want := "    ... and 1 more like this, in results.json and index.html\n    also: n3: the log is torn (and 1 more)\n"; b.String() != want {
		t.Errorf("got\n%s", &b)
	}
}

func TestReportBeginsWithTheEarliestAnomaly(t *testing.T) {
	r := &run.Result{Verdicts: []run.Verdict{
		{Check: "panics", Verdict: run.WordViolation, Summary: "a nil pointer", At: 26e9},
		{Check: "lease", Verdict: run.WordViolation, Summary: "it ends early", At: 11e9},
	}}
	r.Judge()
	var b strings.Builder
	if err := (&Console{Out: &b}).Run(run.Request{}, r, false); err != nil {
		t.Fatal(err)
	}
	text := b.String()
	if !strings.Contains(text, "finding 1, at T+11.000s: Lease") || strings.Index(text, "violation: it ends early") > strings.Index(text, "violation: a nil pointer") {
		t.Error(text)
	}
}
