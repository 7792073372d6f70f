package analysis

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"simulacrum/simtest/run"
)

// expectParts checks that a text contains each part. It must lack those that start with "!".
func expectParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if part, isAbsent := strings.CutPrefix(part, "!"); strings.Contains(text, part) == isAbsent {
			t.Errorf("contains %q: %t, want %t:\n%s", part, isAbsent, !isAbsent, text)
		}
	}
}

// summaryOf returns the headline, the summary and the limits, each statement on a line.
func summaryOf(d *Document) string {
	lines := []string{d.Headline()}
	for _, s := range d.Summary() {
		lines = append(lines, s.Label+": "+s.Text)
	}
	return strings.Join(append(lines, d.Limits()...), "\n")
}

func TestSummaryClaimsOnlyWhatTheRunsShow(t *testing.T) {
	passing, busy, everyFailure := runOf(1, run.WordOK), runOn(3), judged(run.WordOK, "linearizable")
	busy.Operations = []run.OpCount{{Kind: "read", OK: 1200}}
	for _, kind := range failureKinds {
		everyFailure.Exposures = append(everyFailure.Exposures, run.Exposure{Failure: kind.Name, AtRisk: true})
	}
	only := func(results ...*run.Result) []Scenario { return []Scenario{scenarioOf("s", results...)} }
	two := []Scenario{scenarioOf("a", passing), scenarioOf("b", everyFailure)}
	for _, c := range []struct {
		name     string
		campaign Campaign
		want     []string
	}{
		{"no runs", Campaign{}, []string{"tested nothing.", "No guarantee was shown to hold", "!did not pass", "!confidence", "!on average"}},
		{"no faults", Campaign{Scenarios: only(passing)}, []string{"1 of 1 run passed\n", "tested s. No commit of the tested code is known. The build", "No fault had an effect",
			"Held: Application invariants (1 run).", "Not tested: Node loss, zone loss", "No consistency model", "Nothing is known about node loss",
			"with 99 % confidence", "disks were models", "!Violated", "!Undecided", "!Note"}},
		{"all faults", Campaign{Scenarios: only(everyFailure)}, []string{"The system went through node loss", "Not tested: Durability, for lack of a write", "!Nothing is known"}},
		{"gaps", Campaign{Scenarios: two}, []string{"invariants (1 run, only in the scenario a)", "For 1 guarantee, not all of the injected failures"}},
		{"violation", Campaign{Exit: run.ExitSafety, Scenarios: only(passing, runOf(2, run.WordViolation)), Findings: make([]Finding, 1)},
			[]string{"1 of 2 runs passed; 1 finding", "Violated: Application invariants (1 of 2 runs).", "Found: Wrong balances in 1 run.", "1 run did not pass", "!confidence"}},
		{"vacuous sweep", Campaign{Exit: run.ExitVacuous, Scenarios: only(passing)}, []string{"The sweep as a whole is vacuous"}},
		{"interrupted", Campaign{Scenarios: only(passing), NotRun: 2}, []string{"no result for 2 runs of the 3 planned"}},
		{"warning", Campaign{Scenarios: []Scenario{{Warnings: []string{"no reads"}}}}, []string{"The warnings under Limits"}},
		{"one node", Campaign{Scenarios: only(runOn(1))}, []string{"tested kv, on one node."}},
		{"varied size", Campaign{Scenarios: only(runOn(5), busy)}, []string{"on 3 to 5 nodes. Clients made 1,200 operations"}},
		{"real nodes", Campaign{Real: true, Scenarios: only(busy)}, []string{"on 3 nodes.", "!simulated time", "!were models"}},
		{"histories", Campaign{Recorded: true, Scenarios: two}, []string{"2 histories with 0 operations", "invariants (1 history)",
			"does not know which faults", "The histories are not known to be independent", "!Nothing is known", "!not all of", "!were models"}},
	} {
		t.Run(c.name, func(t *testing.T) { expectParts(t, summaryOf(New(c.campaign)), c.want...) })
	}
}

func TestOnlyAGuaranteeThatHeldInASampleHasABound(t *testing.T) {
	d := documentOf(runOf(1, run.WordOK))
	if held, undecided := d.Bound(Cell{Held: 10}), d.Bound(Cell{Held: 10, Undecided: 1}); held != "37 %" || undecided != "" {
		t.Errorf("the bound is %q, and %q with an undecided run", held, undecided)
	}
}

func TestPageNamesItsSubjectAndItsExamples(t *testing.T) {
	for recorded, want := range map[bool][]string{
		false: {"Analysis of s<", "Example: s, seed 7<", "all runs<", `class="verdict ok"`},
		true:  {"Analysis of recorded histories<", "Example: s<", "all histories<"},
	} {
		d := documentOf(runOf(7, run.WordOK))
		d.Recorded = recorded
		page, err := d.HTML()
		if err != nil {
			t.Fatal(err)
		}
		expectParts(t, string(page), want...)
	}
}

func TestMarkdownHasOnlyTablesWithRows(t *testing.T) {
	expectParts(t, documentOf().Markdown(), "!|", "!The cells count", "!traces")
	d := documentOf(runOf(1, run.WordOK))
	d.Traces = "1234"
	expectParts(t, d.Markdown(), "|---|\n| Application invariants | ✓ 1 |", "|\n\nThe cells count runs", "!---|\n\n", "!| finding", "!more row", "traces 1234")
}

func TestEachCutIsStated(t *testing.T) {
	for _, excess := range []int{0, 2} {
		d := New(Campaign{
			Command: strings.Repeat("é", maxTextRunes+excess), Notes: slices.Repeat([]string{"note"}, maxListed+excess),
			Findings: slices.Repeat([]Finding{{Outcome: "unknown"}}, maxMarkdownFindings+excess), Scenarios: []Scenario{{Warnings: make([]string, maxWarnings+excess)}},
		})
		text := fmt.Sprint(d.Markdown(), d.Warnings(), list(d.Notes))
		for _, cut := range []string{"é…", " further notes", " more rows", " more; -json lists them", "note and 2 more"} {
			if strings.Contains(text, cut) != (excess > 0) {
				t.Errorf("with %d above each limit, %q is stated: %t", excess, cut, excess == 0)
			}
		}
	}
}

func TestSummaryStatesTheParameters(t *testing.T) {
	near, far := runOf(1, run.WordOK), runOf(2, run.WordOK)
	near.Parameters = &run.Parameters{Recovery: 103_600e6, MaxOffset: 500e6, Failovers: []run.FailoverBound{{Kind: "crash", Bound: 10_240e6}}}
	near.RoundTrips = []run.RoundTrip{{From: "us", To: "eu", Min: 4e6, Max: 5e6}, {From: "us", To: "asia", Min: 4e6, Max: 5e6}, {From: "us", To: "us", Min: 1e6, Max: 1_400e3}}
	far.Parameters = &run.Parameters{Recovery: 20e9, MaxOffset: 500e6, ClocksExceeded: true}
	far.RoundTrips = []run.RoundTrip{{From: "eu", To: "us", Min: 80e6, Max: 90e6}}
	d := documentOf(near, far)
	expectParts(t, summaryOf(d), "was 20 s to 103.6 s.", "were 10.2 s.", "The clock bound was 500 ms. In 1 run, clocks", "regions took 4 ms to 90 ms. In 1 of 2 runs, some", "zones took 1 ms to 1.4 ms")
	expectParts(t, fmt.Sprint(d.ParameterRows()), "{Bound of failover after crash 10.2 s }", "{Round trip between eu and us 4 ms to 90 ms Less than 15 ms in 1 of 2 runs.}")
	expectParts(t, summaryOf(documentOf(runOf(1, run.WordOK))), "!Parameters")
}

func TestTitleHasTheVersionOrElseTheCommit(t *testing.T) {
	s := scenarioOf("s", runOn(3))
	s.Commit = "abc"
	d := New(Campaign{Scenarios: []Scenario{s}, Date: "2026-03-01"})
	expectParts(t, d.Markdown(), "### Analysis of kv, at commit abc (2026-03-01)", "from the commit abc")
	s.Design.Version = "2"
	expectParts(t, d.Markdown(), "### Analysis of kv, version 2 (2026-03-01)", "from the commit abc")
}

func TestUntestedGuaranteeHasTheReasonOfAllItsRuns(t *testing.T) {
	calm := &run.Result{Verdicts: []run.Verdict{{Check: "liveness", Verdict: run.WordOK, Unjudged: true}}}
	faulted := *calm
	faulted.Circumstances.Faulted = true
	expectParts(t, summaryOf(documentOf(calm)), "Recovery, for lack of a fault.")
	expectParts(t, summaryOf(documentOf(&faulted)), "Recovery, whose checks had nothing to judge.")
	expectParts(t, summaryOf(documentOf(calm, &faulted)), "Recovery, for lack of a fault, or else of anything to judge.")
}
