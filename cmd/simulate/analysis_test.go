package main

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"simulacrum/checker"
	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/scenarios"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

func TestEachCheckOfTheDatabaseHasAGuarantee(t *testing.T) {
	namesItsModel := []string{"strict", "snapshot-isolation", "monotonic-atomic-view"}
	for _, c := range scenarios.CheckDocs() {
		for _, j := range guarantee.Judge([]checker.Verdict{{Check: c.Name, Valid: checker.OK}}, checker.Circumstances{}).Judgments {
			if j.Name == "Check "+c.Name && !slices.Contains(namesItsModel, c.Name) {
				t.Errorf("add the check %s to internal/verdict/guarantee/table.go", c.Name)
			}
		}
	}
}

func TestShowcaseLosesANodeAZoneAndARegion(t *testing.T) {
	soak.Only(t)
	for seed := range uint64(10) {
		r, err := runner.Scenarios{}.Run(run.Request{Scenario: "showcase", Seed: seed + 1})
		if err != nil {
			t.Fatal(err)
		}
		var interrupting []run.Failure
		for _, x := range r.Exposures {
			if x.Requests > x.Answered || x.LongestOutage > 0 {
				interrupting = append(interrupting, x.Failure)
			}
		}
		held := guarantee.Judge(r.CheckerVerdicts(), r.Circumstances).Headline()
		if !slices.Equal(interrupting, []run.Failure{run.NodeLoss, run.RegionLoss, run.ZoneLoss}) || !strings.HasPrefix(held, "serializable; no stale reads; linearizable") {
			t.Errorf("seed %d: %s, with %q under %v", r.Seed, r.Outcome, held, interrupting)
		}
	}
}

func TestAnalysisOfSeveralHistories(t *testing.T) {
	t.Chdir(t.TempDir())
	const events = "{:type :invoke :process 0 :f :write :value 1}\n{:type :ok :process 0 :f :write :value 1}\n{:type :invoke :process 1 :f :read}\n{:type :ok :process 1 :f :read :value "
	// The files of Jepsen's store folders all have one name.
	for folder, value := range map[string]string{"good": "1", "stale": "nil"} {
		if err := os.Mkdir(folder, 0o777); err != nil {
			t.Fatal(err)
		}
		saveIn(t, folder, "history.edn", events+value+"}\n")
	}
	console := &output.Console{Out: io.Discard, Err: io.Discard}
	if code := check(console, strings.Fields("-model register -out out good stale missing")); code != run.ExitSafety {
		t.Errorf("exit code %d", code)
	}
	page, err := os.ReadFile(filepath.Join("out", "index.html"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"1 of 2 histories passed", "5.1 Stale read", "The example violates linearizability.", "refuted by 1", "Not checked: ", `href="./stale/index.html"`} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the analysis lacks %q", want)
		}
	}
}
