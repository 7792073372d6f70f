package analysis

import (
	"encoding/json"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"simulacrum/checker"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/figures"
	"simulacrum/nemesis"
	"simulacrum/simtest/run"
)

func judged(verdict, model string, refuted ...string) *run.Result {
	c := &checker.Consistency{Checked: model, Tested: model, Refuted: refuted}
	r := &run.Result{Scenario: "s", Seed: 1, Verdicts: []run.Verdict{{Check: "list-append", Verdict: verdict, Consistency: c}}}
	r.Circumstances.Concurrent = true
	r.Judge()
	return r
}

func documentOf(results ...*run.Result) *Document {
	s := Scenario{Name: "s", Runs: len(results)}
	for _, r := range results {
		s.Add(r)
		if r.Exit == run.ExitOK {
			s.Passed++
		}
	}
	return New(Campaign{Scenarios: []Scenario{s}, Locate: func(Run) Location { return Location{} }})
}

func drawResult(t *rapid.T) *run.Result {
	small := rapid.IntRange(0, 3)
	verdict := rapid.SampledFrom([]string{run.WordOK, run.WordViolation, run.WordUnknown, run.WordVacuous}).Draw(t, "verdict")
	r := judged(verdict, rapid.SampledFrom(mapModels).Draw(t, "model").Name)
	r.Seed, r.Nodes = rapid.Uint64Range(1, 50).Draw(t, "seed"), small.Draw(t, "nodes")
	r.Design = &run.Design{Regions: []run.Region{{Zones: []run.Zone{{Nodes: r.Nodes}}, Clients: small.Draw(t, "clients")}}}
	r.Permitted = []checker.Count{{Name: "causal reverse", N: int64(small.Draw(t, "reversed"))}}
	for _, kind := range rapid.SliceOf(rapid.StringMatching("[a-z]")).Draw(t, "kinds") {
		r.Operations = append(r.Operations, run.OpCount{Kind: kind, OK: 1})
	}
	bound := rapid.Int64Range(0, 3e9).Draw(t, "bound")
	r.Parameters = &run.Parameters{Recovery: bound, MaxOffset: bound, Failovers: []run.FailoverBound{{Kind: "crash", Bound: bound}}}
	r.RoundTrips = []run.RoundTrip{{From: "a", To: "b", Min: bound / 200, Max: bound / 100}}
	failure := rapid.SampledFrom(failureKinds).Draw(t, "failure").Name
	r.Exposures = []run.Exposure{{Failure: failure, AtRisk: rapid.Bool().Draw(t, "at risk"), Impact: figures.Impact{Requests: 3, Answered: small.Draw(t, "answered"), LongestOutage: rapid.Int64Range(0, 30e9).Draw(t, "outage")}}}
	return r
}

func TestStoredEvidenceMergesInAnyOrder(t *testing.T) {
	soak.QuickChecks(t, 50)
	rapid.Check(t, func(t *rapid.T) {
		encode := func(e *Evidence) []byte {
			text, err := json.Marshal(e)
			if err != nil {
				t.Fatal(err)
			}
			return text
		}
		results := rapid.SliceOf(rapid.Custom(drawResult)).Draw(t, "results")
		var parts [3]Evidence
		for _, r := range rapid.Permutation(results).Draw(t, "order") {
			parts[rapid.IntRange(0, len(parts)-1).Draw(t, "part")].Add(r)
		}
		var merged Evidence
		for i := range parts {
			var stored Evidence
			if err := json.Unmarshal(encode(&parts[i]), &stored); err != nil {
				t.Fatal(err)
			}
			merged.Merge(&stored)
		}
		d := documentOf(results...)
		if got, want := string(encode(&merged)), string(encode(&d.total)); got != want {
			t.Fatalf("got  %s\nwant %s", got, want)
		}
		if _, err := d.HTML(); err != nil {
			t.Fatal(err)
		}
	})
}

func TestMapOfModels(t *testing.T) {
	reversed := judged(run.WordOK, "no-stale-reads")
	reversed.Permitted = []checker.Count{{Name: "causal reverse", N: 1}}
	for _, c := range []struct {
		results []*run.Result
		want    map[string]string
	}{
		{[]*run.Result{reversed, judged(run.WordVacuous, "linearizable")},
			map[string]string{"strict-serializable": "not promised", "read-committed": "supported by 1", "linearizable": "not tested"}},
		{[]*run.Result{judged(run.WordOK, "serializable"), judged(run.WordViolation, "serializable", "repeatable-read")},
			map[string]string{"strict-serializable": "refuted by 1", "repeatable-read": "refuted by 1", "snapshot-isolation": "undecided in 1"}},
		{[]*run.Result{reversed, judged(run.WordOK, "strict-serializable")}, map[string]string{"strict-serializable": "only with some settings"}},
		{[]*run.Result{{Verdicts: []run.Verdict{{Check: "porcupine", Verdict: run.WordViolation}}}}, map[string]string{"linearizable": "refuted by 1"}},
	} {
		got := map[string]string{}
		for _, node := range documentOf(c.results...).Models() {
			got[node.Name] = node.Status()
		}
		for model, want := range c.want {
			if got[model] != want {
				t.Errorf("%s is %q, want %q", model, got[model], want)
			}
		}
	}
}

func TestCellNeedsBothInOneRun(t *testing.T) {
	partitioned := judged(run.WordOK, "linearizable")
	partitioned.Exposures = []run.Exposure{{Failure: run.Partition, AtRisk: true}}
	gaps := documentOf(partitioned, judged(run.WordOK, "serializable")).Gaps()
	if len(gaps) != 1 || gaps[0] != "Serializability: not tested under partitions." {
		t.Errorf("the gaps are %q", gaps)
	}
}

func TestBound(t *testing.T) {
	// 1 - 0.01^(1/n) is 36.9 %, 4.501 % and 0.004605 %.
	for passes, want := range map[int]string{10: "37 %", 100: "4.6 %", 100_000: "0.0047 %"} {
		if got := bound(passes); got != want {
			t.Errorf("%d passes give %s, want %s", passes, got, want)
		}
	}
	d := documentOf(judged(run.WordOK, "serializable"))
	d.Guided = true
	if d.Bound(d.Matrix[0].All) != "" || strings.Contains(d.Markdown(), "confidence") {
		t.Error("a search states a bound, although its runs depend on each other")
	}
}

func TestDistribution(t *testing.T) {
	var d distribution
	for _, seconds := range []int64{0, 1, 2, 4, 20} {
		d = d.plus(distributionOf(seconds, secondsLimits))
	}
	if d != (distribution{1, 1, 2, 0, 0, 1}) || d.describeMedian(secondsLabels) != "median 2–5" {
		t.Errorf("got %v with the %s", d, d.describeMedian(secondsLabels))
	}
	if got, want := (distribution{2, 0, 1, 1}).describeMedian(secondsLabels), "median between <1 and 2–5"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyFaultsAtStatementsNeedNoExposure(t *testing.T) {
	r := &run.Result{}
	for _, kind := range nemesis.AllKinds() {
		r.Faults = append(r.Faults, run.FaultCount{Kind: kind.String(), Effects: 1})
	}
	if got := exposuresOf(r); len(got) > 0 {
		t.Errorf("faults that ended before the workload count as %v", got)
	}
	r.Faults = append(r.Faults, run.FaultCount{Kind: "cut", Effects: 1})
	if got := exposuresOf(r); len(got) != 1 || got[0].Failure != run.ClientFault {
		t.Errorf("a cut connection counts as %v", got)
	}
}

func TestInjectedErrorViolatesNothing(t *testing.T) {
	for class, want := range map[run.Class]string{run.ClassError: "undecided", run.ClassFinding: "violated"} {
		r := &run.Result{Verdicts: []run.Verdict{{Check: "liveness", Verdict: run.WordViolation, Anomalies: []checker.Anomaly{{Kind: checker.TestTimeout}}}}, Triage: &run.Triage{Class: class}}
		if row := documentOf(r).Matrix[0]; row.Guarantee != "Own tests" || row.All.Class() != want {
			t.Errorf("the class %s leaves %s %s", class, row.Guarantee, row.All.Class())
		}
	}
}

func TestVacuousSweepHasNoBound(t *testing.T) {
	d := documentOf(judged(run.WordOK, "serializable"))
	d.Exit = run.ExitVacuous
	if text := d.Markdown(); strings.Contains(text, "confidence") || d.Bound(d.Matrix[0].All) != "" {
		t.Error(text)
	}
}
