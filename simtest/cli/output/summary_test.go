package output

import (
	"fmt"
	"strings"
	"testing"

	"simulacrum/internal/verdict/figures"
	"simulacrum/simtest/run"
)

// crowdedResult returns a passing result with more of everything than a summary can show.
func crowdedResult() *run.Result {
	r := &run.Result{Scenario: "s", Seed: 7, Trace: "00ff", Nodes: 9, Regions: 3, Clients: 30, Files: []string{"d/plan.txt", "d/index.html"},
		Latency:    &figures.Latency{P50: 1_234_567, P95: 99_999, P99: 1e9, Max: 12_345e6},
		Operations: []run.OpCount{{Kind: "r", OK: 5, Failed: 1}, {Kind: "w", OK: 2, Info: 3}},
		Verdicts:   []run.Verdict{{Check: "availability", Verdict: run.WordOK, Summary: strings.Repeat("up ", 200)}}}
	for i := range 100 {
		name := fmt.Sprintf("a-rather-long-name-%d", i)
		r.Faults = append(r.Faults, run.FaultCount{Kind: name, Fault: "at T+1s " + name, Effects: int64(i % 10)})
		r.Verdicts = append(r.Verdicts, run.Verdict{Check: name, Verdict: run.WordOK, Unjudged: i%2 == 0})
		r.Notes = append(r.Notes, "a note\nof two lines")
	}
	return r
}

func printed(t *testing.T, r *run.Result, details bool) []string {
	t.Helper()
	var out strings.Builder
	r.Judge()
	if err := (&Console{Out: &out, Details: details}).Run(run.Request{Scenario: "s", Seed: 7}, r, true); err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(out.String(), "\n"), "\n")
}

func TestSummaryOfPassingRun(t *testing.T) {
	lines := printed(t, crowdedResult(), false)
	text, n := strings.Join(lines, "\n"), len(lines)
	if n > 28 || lines[0] != "s, seed 7: ok" || lines[n-2] != "trace 00ff" || lines[n-1] != "simulate -scenario s -seed 7 -check-determinism" {
		t.Errorf("%d lines:\n%s", n, text)
	}
	for _, want := range []string{"9 nodes in 3 regions, 30 clients", "7 ok, 1 failed, 3 with unknown outcome", "90 injected", "ok\n\nsystem ", "held          the check a-rather-long-name-1;",
		"not tested    ", "p50 1.23ms, p95 100µs, p99 1s, max 12.3s", "availability  up up", "report        d/index.html"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing:\n%s", want, text)
		}
	}
	if full := strings.Join(printed(t, crowdedResult(), true), "\n"); strings.Count(full, "at T+1s ") != 100 {
		t.Errorf("-details omits faults:\n%s", full)
	}
}

func TestFailingRunStartsWithViolation(t *testing.T) {
	r := crowdedResult()
	r.Verdicts = append(r.Verdicts, run.Verdict{Check: "vacuity", Verdict: run.WordVacuous},
		run.Verdict{Check: "register", Verdict: run.WordViolation, Summary: "stale read", Details: []string{"T1 read 3"}})
	lines := printed(t, r, false)
	if !strings.HasPrefix(lines[2], "finding 1") || lines[4] != "  register  violation: stale read" || lines[5] != "    T1 read 3" || lines[6] != "  vacuity   vacuous" {
		t.Error(strings.Join(lines, "\n"))
	}
}
