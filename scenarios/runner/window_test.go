package runner

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/nemesis"
	"simulacrum/simtest/run"
)

// Every fault of a plan starts inside the window, whatever -plan and -duration say.
func TestFlagsAdaptTheWindow(t *testing.T) {
	plan := filepath.Join(t.TempDir(), "plan.txt")
	if err := os.WriteFile(plan, []byte("at T+6s crash n1,n2,n3,n4,n5 for 2s\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	for _, q := range []run.Request{
		{Scenario: "calm", Plan: plan},
		{Scenario: "calm", Plan: plan, Duration: 3 * time.Second},
		{Scenario: "regional-by-row", Duration: 12 * time.Second},
	} {
		r, err := Resolve(q)
		if err != nil {
			t.Fatalf("%s: %v", q.Again(), err)
		}
		late := slices.ContainsFunc(r.Plan.Faults, func(f nemesis.Fault) bool { return f.At.T >= r.Healed })
		if late || len(r.Plan.Faults) == 0 || r.Duration < r.Healed+r.Liveness {
			t.Errorf("%s: heals at %v, ends at %v:\n%s", q.Again(), r.Healed, r.Duration, r.Plan)
		}
	}
}

// A run that is cut has the verdicts of the history checks, and none on liveness.
func TestPrefixOfDatabaseIsJudged(t *testing.T) {
	r, err := Scenarios{}.Run(run.Request{Scenario: "calm", Seed: 1, Until: 6 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	judged := slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return v.Check == "register" && !v.Unjudged })
	if r.Exit != run.ExitVacuous || !judged || slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return v.Liveness }) {
		t.Errorf("exit %d: %v", r.Exit, r.Verdicts)
	}
}

func TestInvariantsOfPrefixAreJudged(t *testing.T) {
	soak.Slow(t)
	const scenario = `name = "prefix"
always = ["SELECT count(*) >= 0 FROM items", %q]
[workload]
name = "bank"
sql = true
[checks]
programs = true
[[topology.region]]
name = "here"
zones = ["a", "b", "c"]
nodes = 1
clients = 3
`
	for invariant, want := range map[string]int{"SELECT true": run.ExitVacuous, "SELECT count(*) < 2 FROM items": run.ExitSafety} {
		file := filepath.Join(t.TempDir(), "prefix.toml")
		if err := os.WriteFile(file, fmt.Appendf(nil, scenario, invariant), 0o644); err != nil {
			t.Fatal(err)
		}
		r, err := Scenarios{}.Run(run.Request{Scenario: file, Seed: 1, Until: 20 * time.Second})
		if err != nil {
			t.Fatal(err)
		}
		for _, check := range []string{"always", "programs"} {
			if r.Exit != want || !slices.ContainsFunc(r.Verdicts, func(v run.Verdict) bool { return v.Check == check && !v.Unjudged }) {
				t.Errorf("%s, check %s: exit %d: %v", invariant, check, r.Exit, r.Verdicts)
			}
		}
	}
}
