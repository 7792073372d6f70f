// Simulate imitates the flags and exit codes of the real command.
package main

import (
	"flag"
	"fmt"
	"os"
	"strings"

	"fake/db/rows"
	"fake/scenarios"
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
	runs := func(name string) bool { return *scenario == "all" || strings.Contains(*scenario, name) }
	for seed := first; seed <= last; seed++ {
		if runs("reads") && !rows.Read(seed) || runs("writes") && !rows.Write(seed) {
			fmt.Println(`{"verdicts": [{"check": "rows", "verdict": "violation"}]}`)
			os.Exit(3)
		}
	}
	fmt.Println(`{"probes_never_reached": ["rare"]}`)
}
