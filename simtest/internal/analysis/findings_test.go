package analysis

import (
	"slices"
	"testing"

	"simulacrum/simtest/run"
)

func TestExampleHasWhatWasViolatedAndTheFaultsWithAnEffect(t *testing.T) {
	r := runOf(1, run.WordOK)
	r.Verdicts = append(r.Verdicts, run.Verdict{Check: "duplicates", Verdict: run.WordViolation})
	r.Faults = []run.FaultCount{{Kind: "pause", Fault: "pause n1"}, {Kind: "crash", Fault: "crash n2", Effects: 1}}
	r.Judge()
	e := ExampleOf(r)
	if !slices.Equal(e.Violated, []string{"No duplicate commits"}) || !slices.Equal(e.Faults, []string{"crash n2"}) || e.Explanation != "" {
		t.Errorf("the example is %+v", e)
	}
	if got := EffectiveKinds(r); !slices.Equal(got, []string{"crash"}) {
		t.Errorf("the kinds with an effect are %q", got)
	}
	r.Verdicts[1].Details = []string{"first", "second"}
	if got := ExampleOf(r).Explanation; got != "first" {
		t.Errorf("the explanation is %q, want the first detail", got)
	}
}

func TestOnlyAFindingAboutTheSystemIsShownAsAViolation(t *testing.T) {
	for _, c := range []struct {
		finding      Finding
		title, class string
	}{
		{Finding{Exit: run.ExitSafety}, "Lost write", "violation"},
		{Finding{Exit: run.ExitSafety, Injected: true}, "Safety violation", "vacuous"},
		{Finding{Exit: run.ExitUnknown}, "Unknown", "unknown"},
	} {
		f := c.finding
		f.Outcome, f.Anomaly = run.Outcomes[f.Exit], "Lost write"
		if f.Title() != c.title || f.Class() != c.class {
			t.Errorf("got %q of the class %s, want %q of the class %s", f.Title(), f.Class(), c.title, c.class)
		}
	}
}

func TestNeededFaultsAreOnlyAHintWithoutShrinking(t *testing.T) {
	d := New(Campaign{Scenarios: []Scenario{
		{Name: "failing", Evidence: Evidence{FaultRuns: sums[string, count]{"crash": 9, "pause": 3}}},
		{Name: "other", Evidence: Evidence{FaultRuns: sums[string, count]{"pause": 100}}},
	}})
	common, failing := []string{"crash", "pause"}, []string{"failing"}
	for want, f := range map[string]Finding{
		"It needs no injected fault":                                                  {Shrunk: true},
		"The example needs those that remain":                                         {Faults: 1, Shrunk: true},
		"No single kind of fault is needed":                                           {Faults: 1},
		"had pause and crash. No other kind":                                          {Faults: 2, CommonFaults: common, Scenarios: failing, Failed: 2, Runs: 2},
		"had pause (also in 1 of the 8 others) and crash (also in 7 of the 8 others)": {Faults: 2, CommonFaults: common, Scenarios: failing, Failed: 2, Runs: 10},
	} {
		expectParts(t, d.Needs(f), want)
	}
}
