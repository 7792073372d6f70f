package report

import (
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// The page tells times and values as people write them, and begins with what went wrong.
func TestPageIsForPeople(t *testing.T) {
	op := history.Op{ID: 0, Client: "c1", Call: 0, Return: 6_038_309_000, Outcome: history.OK,
		Actions: []history.Action{{F: history.Write, Key: "account", Arg: history.Int(16777316)}}}
	v := checker.Verdict{Check: "bank", Valid: checker.Violation, Summary: "a balance is wrong at T+6.076000s",
		Figures: []checker.Figure{{Name: "bank", Caption: "16777316 was lost", Ops: []int{0}}}}
	r := &Report{Verdicts: []checker.Verdict{v}, History: &history.History{Ops: []history.Op{op}},
		Plain: func(s string) string { return strings.ReplaceAll(s, "16777316", "100") }}
	var b strings.Builder
	if err := r.HTML(&b); err != nil {
		t.Fatal(err)
	}
	page := b.String()
	for _, want := range []string{"a balance is wrong at 6.076 s", "100 was lost", "w account 100", "6.04 s"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page does not say %q", want)
		}
	}
	for _, not := range []string{"16777316", "T+6.", "e+03"} {
		if strings.Contains(page, not) {
			t.Errorf("the page says %q", not)
		}
	}
	if wrong, checks := strings.Index(page, `id="examples"`), strings.Index(page, `id="checks"`); wrong < 0 || wrong > checks {
		t.Errorf("the example stands at %d and the checks at %d", wrong, checks)
	}
	if r.Verdicts[0].Summary != v.Summary {
		t.Error("the report's own verdicts have changed")
	}
}
