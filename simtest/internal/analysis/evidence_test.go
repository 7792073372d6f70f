package analysis

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"simulacrum/checker"
	"simulacrum/internal/verdict/figures"
	"simulacrum/simtest/run"
)

// runOf returns a run in which the check "bank" has a verdict, and the given failures had an effect.
func runOf(seed uint64, verdict string, failures ...run.Failure) *run.Result {
	r := &run.Result{Scenario: "s", Seed: seed, Verdicts: []run.Verdict{{Check: "bank", Verdict: verdict}}}
	for _, failure := range failures {
		r.Exposures = append(r.Exposures, run.Exposure{Failure: failure, AtRisk: true})
	}
	r.Judge()
	return r
}

// runOn returns a passing run on one zone with that many nodes.
func runOn(nodes int) *run.Result {
	r := runOf(1, run.WordOK)
	r.Nodes, r.Design = nodes, &run.Design{System: "kv", Regions: []run.Region{{Zones: []run.Zone{{Nodes: nodes}}}}}
	return r
}

func scenarioOf(name string, results ...*run.Result) Scenario {
	s := documentOf(results...).Scenarios[0]
	s.Name = name
	return s
}

func TestCellShowsItsWorstStateAndLinksToTheFirstSuchRun(t *testing.T) {
	const ok, unknown, violation = run.WordOK, run.WordUnknown, run.WordViolation
	for _, c := range []struct {
		runs    []*run.Result
		text    string
		example uint64
	}{
		{[]*run.Result{runOf(2, ok), runOf(1, ok), runOf(3, ok)}, "✓ 3", 1},
		{[]*run.Result{runOf(1, ok), runOf(3, unknown), runOf(2, ok)}, "✓ 2 of 3", 3},
		{[]*run.Result{runOf(1, ok), runOf(3, unknown), runOf(2, unknown)}, "? 2 of 3", 2},
		{[]*run.Result{runOf(1, unknown), runOf(4, violation), runOf(3, violation)}, "✕ 2 of 3", 3},
	} {
		d := documentOf(c.runs...)
		if got := d.Matrix[0].All.Text(); got != c.text || !slices.Equal(d.Linked, []Run{{"s", c.example}}) {
			t.Errorf("the cell is %q and links to %v, want %q and the seed %d", got, d.Linked, c.text, c.example)
		}
		if got := d.Matrix[0].Checks; !slices.Equal(got, []string{"bank"}) {
			t.Errorf("the row names the checks %q, want each once", got)
		}
	}
}

func TestMatrixAlwaysHasTheUsualFailures(t *testing.T) {
	got := map[run.Failure]string{}
	for _, entry := range documentOf(runOf(1, run.WordOK, run.Pause)).Matrix[0].Under {
		got[entry.Failure] = entry.Text()
	}
	for failure, want := range map[run.Failure]string{run.Pause: "✓ 1", run.Partition: "untested", run.LinkFault: ""} {
		if got[failure] != want {
			t.Errorf("the cell for %s is %q, want %q", failure, got[failure], want)
		}
	}
}

func TestRowNamesItsScenariosIfTheyAreFewAmongMore(t *testing.T) {
	for _, c := range []struct{ judging, others, want int }{{3, 1, 3}, {4, 1, 0}, {2, 0, 0}} {
		judging := slices.Repeat([]Scenario{scenarioOf("bank", runOf(1, run.WordOK))}, c.judging)
		d := New(Campaign{Scenarios: append(judging, make([]Scenario, c.others)...)})
		if got := d.Matrix[0].OnlyIn; len(got) != c.want {
			t.Errorf("%+v: the row names %q", c, got)
		}
	}
}

func TestViolationComesFirstOnlyIfRowsAreCut(t *testing.T) {
	for checks, want := range map[int]string{maxMarkdownRows: "held", maxMarkdownRows + 1: "violated"} {
		r := runOf(1, run.WordViolation)
		for i := 1; i < checks; i++ { // a user's checks precede "bank"
			r.Verdicts = append(r.Verdicts, run.Verdict{Check: fmt.Sprint("own", i), Verdict: run.WordOK})
		}
		if got := documentOf(r).Matrix[0].All.Class(); got != want {
			t.Errorf("the first of %d rows is %s, want %s", checks, got, want)
		}
	}
}

func TestTriageExcusesOnlyViolations(t *testing.T) {
	r := runOf(1, run.WordOK)
	r.Verdicts = append(r.Verdicts, run.Verdict{Check: "duplicates", Verdict: run.WordViolation})
	r.Triage = &run.Triage{Class: run.ClassDelay}
	expectParts(t, summaryOf(documentOf(r)), "Held: Application invariants", "Undecided: No duplicate commits", "!Violated")
}

func TestSensitivityCountsOnlyRejectedAnomaliesAsNoticed(t *testing.T) {
	var runs []*run.Result
	for _, s := range []*checker.Sensitivity{{Noticed: "a lost write", Writes: 10, Covered: 7}, {Writes: 5, Untested: "it cannot fail"}, nil} {
		r := runOf(1, run.WordOK)
		r.Verdicts[0].Sensitivity = s
		runs = append(runs, r)
	}
	want := sensitivity{Runs: 2, Noticed: 1, Writes: 15, Covered: 7, Untested: "it cannot fail"}
	if got := documentOf(runs...).Checks()["bank"]; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestPermittedAnomaliesAreListedIfARunLookedForThem(t *testing.T) {
	var runs []*run.Result
	for i, n := range []int64{0, 2, 3, 0} {
		r := runOf(uint64(i+1), run.WordOK)
		r.Permitted = []checker.Count{{Name: "causal reverse", N: n}}
		runs = append(runs, r)
	}
	d, want := documentOf(runs...), occurrences{Searched: 4, Runs: 2, Times: 5, Example: Run{"s", 2}}
	if got := d.Permitted(); len(got) != 1 || got[0].occurrences != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	expectParts(t, summaryOf(d), "clients saw causal reverse (2 runs)")
	expectParts(t, summaryOf(documentOf(runs[0])), "!Permitted")
}

func TestModelsNeedAVerdictOnThem(t *testing.T) {
	for want, r := range map[string]*run.Result{
		"supported by 1": judged(run.WordOK, "serializable"),
		"refuted by 1":   judged(run.WordViolation, "serializable"),
		"undecided in 1": judged(run.WordUnknown, "serializable"),
	} {
		nodes := documentOf(r).Models()
		if got := nodes[slices.IndexFunc(nodes, func(n modelNode) bool { return n.Name == "serializable" })].Status(); got != want {
			t.Errorf("the verdict %s gives %q, want %q", r.Verdicts[0].Verdict, got, want)
		}
	}
	if nodes := documentOf(runOf(1, run.WordOK)).Models(); nodes != nil {
		t.Errorf("a run that checks no model has the map %v", nodes)
	}
}

func TestMapJoinsAModelOnlyToTheNextWeakerOnes(t *testing.T) {
	// modelAt returns the model whose box has a point on its border.
	modelAt := func(x, y int) string {
		return mapModels[slices.IndexFunc(mapModels, func(n modelNode) bool { return n.X == x && max(n.Y-y, y-n.Y) < 30 })].Name
	}
	edges := ""
	for _, e := range new(Document).ModelEdges() {
		edges += fmt.Sprintf("(%s, %s)", modelAt(e.X1, e.Y1), modelAt(e.X2, e.Y2))
	}
	expectParts(t, edges, "(linearizable, sequential)", "(sequential, causal)", "!(linearizable, causal)", "!(causal, sequential)")
}

func TestAvailabilityCoversOnlyRunsWithAnOverlappingRequest(t *testing.T) {
	r := runOf(1, run.WordOK)
	r.Exposures = []run.Exposure{{Failure: run.NodeLoss, Impact: figures.Impact{Requests: 10, Answered: 8, LongestOutage: 3e9}}}
	loss := documentOf(r, runOf(2, run.WordOK, run.NodeLoss)).Failures()[0]
	var notes []string
	for _, h := range loss.Histograms() {
		notes = append(notes, h.Note)
	}
	want := []string{"median 75–90 %", "median 2–5 s, worst 3.00 s", "median <1 s"}
	if loss.Runs != 2 || loss.Measured() != 1 || !slices.Equal(notes, want) {
		t.Errorf("%d of %d runs give %q, want 1 of 2 and %q", loss.Measured(), loss.Runs, notes, want)
	}
}

func TestScenariosAreGroupedByTheirLargestCluster(t *testing.T) {
	d := New(Campaign{Scenarios: []Scenario{
		scenarioOf("small", runOn(3)), scenarioOf("varied", runOn(4), runOn(5), runOn(3)), scenarioOf("large", runOn(5)), {Name: "not run"},
	}})
	var got []string
	for _, layout := range d.Topologies() {
		got = append(got, fmt.Sprint(countNodes(layout.Regions), layout.Scenarios))
	}
	if want := []string{"5 [varied large]", "3 [small]"}; !slices.Equal(got, want) {
		t.Errorf("the layouts are %q, want %q", got, want)
	}
}

func TestCellCountsAPassOnlyIfItsFailurePutTheGuaranteeAtRisk(t *testing.T) {
	r := &run.Result{Scenario: "s", Seed: 1, Circumstances: checker.Circumstances{Faulted: true, FailedOver: true, Survived: true}}
	r.Verdicts = []run.Verdict{{Check: "kept", Verdict: run.WordOK}, {Check: "recovery", Verdict: run.WordOK}, {Check: "bank", Verdict: run.WordViolation}}
	r.Exposures = []run.Exposure{
		{Failure: run.NodeLoss, AtRisk: true, Survived: true}, {Failure: run.ZoneLoss, AtRisk: true, FailedOver: true}, {Failure: run.RegionLoss, Survived: true, FailedOver: true},
	}
	got := map[string]string{}
	for _, row := range documentOf(r).Matrix {
		got[row.Guarantee] = fmt.Sprint(row.Under[0].Status, " ", row.Under[1].Status, " ", row.Under[2].Status)
	}
	want := map[string]string{
		"Durability": "held untested untested", "Bounded failover": "untested held untested",
		"Correct contents": "held held untested", "Application invariants": "violated violated violated",
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
