// Simulate imitates the flags and exit codes of the real command.
package main

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"

	"fake/scenarios"
	"fake/scenarios/runner"
)

func main() {
	list := flag.Bool("list", false, "")
	scenario := flag.String("scenario", "", "")
	seed := flag.Int("seed", 1, "")
	seeds := flag.String("seeds", "", "")
	out := flag.String("out", "", "")
	flag.Bool("json", false, "")
	flag.Bool("details", false, "")
	flag.Int("jobs", 1, "")
	flag.Duration("budget", 0, "")
	flag.Parse()
	if *list {
		fmt.Println(`[{"title": "scenarios", "entries": [{"name": "reads"}, {"name": "writes"}, {"name": "spare", "not_in_all": true}]}]`)
		return
	}
	os.MkdirAll(*out, 0o777)
	scenarios.Faults()
	first, last := *seed, *seed
	fmt.Sscanf(*seeds, "%d-%d", &first, &last)
	isLeftOut := func(name string) bool { return *scenario != "all" && !strings.Contains(*scenario, name) }
	names := slices.DeleteFunc([]string{"reads", "writes"}, isLeftOut)
	for seed := first; seed <= last; seed++ {
		if !runTogether(names, seed) {
			fmt.Println(`{"verdicts": [{"check": "rows", "verdict": "violation"}]}`)
			os.Exit(3)
		}
	}
	fmt.Println(`{"probes_never_reached": ["rare"]}`)
}

// runTogether runs a seed of all scenarios at the same time, and reports whether they pass.
func runTogether(names []string, seed int) bool {
	passed := make([]bool, len(names))
	var begun, ended sync.WaitGroup
	begun.Add(len(names))
	for i, name := range names {
		ended.Go(func() {
			passed[i] = runner.Scenarios{}.Run(runner.Request{Scenario: name, Seed: uint64(seed), Together: &begun})
		})
	}
	ended.Wait()
	return !slices.Contains(passed, false)
}
