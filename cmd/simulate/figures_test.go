package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"simulacrum/internal/host/soak"
	"simulacrum/internal/verdict/figures/figurestest"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// printedByRun returns the output of a command, whatever its verdict is, with each run of white space as one blank.
func printedByRun(line string) string {
	var out strings.Builder
	c := &output.Console{Out: &out, Err: &out, Now: time.Now}
	dispatch(c, strings.Fields(line), newRuns(c))
	return strings.Join(strings.Fields(out.String()), " ")
}

// checkFigures runs a seed, and compares its summary, results.json and page with its stored history and plan.
func checkFigures(t *testing.T, scenario string, seed uint64) figurestest.Printed {
	t.Helper()
	resolved, err := runner.Resolve(run.Request{Scenario: scenario, Seed: seed})
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	summary := printedByRun(fmt.Sprintf("-scenario %s -seed %d -out %s", scenario, seed, dir))
	want := figurestest.CheckFolder(t, filepath.Join(dir, fmt.Sprint(scenario, "-", seed)), resolved.Topology.ClientRegions())
	if want.Requests == 0 {
		if strings.Contains(summary, "longest wait") {
			t.Errorf("seed %d of %s has figures without requests:\n%s", seed, scenario, summary)
		}
		return want
	}
	for _, text := range []string{want.Operations, "available " + want.Available, "longest wait " + want.LongestWait, want.LongestOutage} {
		if !strings.Contains(summary, text) {
			t.Errorf("seed %d of %s does not say %q:\n%s", seed, scenario, text, summary)
		}
	}
	return want
}

func TestFiguresOfRandomRuns(t *testing.T) {
	soak.Only(t)
	scenarios, random := runner.Scenarios{}.Scenarios(), rand.New(rand.NewPCG(1, 2))
	for range 200 {
		scenario, seed := scenarios[random.IntN(len(scenarios))], random.Uint64N(1e6)
		t.Run(fmt.Sprint(scenario, "-", seed), func(t *testing.T) {
			t.Parallel()
			checkFigures(t, scenario, seed)
		})
	}
}

func TestFiguresOfASweep(t *testing.T) {
	soak.Slow(t)
	var longest time.Duration
	for seed := range uint64(3) {
		outage, _ := time.ParseDuration(strings.ReplaceAll(checkFigures(t, "region-failure", seed+1).LongestOutage, " ", ""))
		longest = max(longest, outage)
	}
	dir := t.TempDir()
	printedByRun("-scenario region-failure -seeds 1-3 -out " + dir)
	page, err := os.ReadFile(filepath.Join(dir, "index.html"))
	if want := fmt.Sprintf("%.2f s", longest.Seconds()); err != nil || longest == 0 || !strings.Contains(string(page), want) {
		t.Errorf("the analysis lacks the longest outage, %s: %v", want, err)
	}
}
