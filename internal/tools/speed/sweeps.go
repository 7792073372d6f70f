package main

import (
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
)

// The scenarios that have targets of their own. The events of default are not judged, since it has
// no transactions.
var (
	transactionScenarios = []string{"append", "splits-and-merges", "sql-bank", "schema-changes", "tpcc"}
	namedScenarios       = append([]string{"default"}, transactionScenarios...)
)

// row is the cost of one scenario in both builds.
type row struct {
	scenario  string
	base, now cost
}

// measureSweeps sweeps each scenario with one build and then the other, and prints their costs.
func (c *comparison) measureSweeps() (targets []target, err error) {
	base, err := c.baseBinary()
	if err != nil {
		return nil, err
	}
	names := strings.Split(c.scenarios, ",")
	if c.scenarios == "all" {
		if names, err = scenariosIn(c.baseTree); err != nil {
			return nil, err
		}
	}
	var rows []row
	for _, name := range names {
		r := row{scenario: name}
		if r.base, err = measure(base, name, c.seeds); err != nil {
			return nil, err
		}
		if r.now, err = measure(c.binary, name, c.seeds); err != nil {
			return nil, err
		}
		if r.base.ops == 0 || r.now.ops == 0 {
			fmt.Fprintf(os.Stderr, "speed: %s is left out: it has no client operations\n", name)
			continue
		}
		rows = append(rows, r)
	}
	if len(rows) == 0 {
		return nil, fmt.Errorf("none of %s has client operations", c.scenarios)
	}
	fmt.Printf("%s -> working tree, seeds %s\n", c.commit, c.seeds)
	return sweepTargets(rows), printTable(os.Stdout, rows)
}

func sweepTargets(rows []row) []target {
	mean := meanRatio(rows, cost.opsPerSecond)
	all := []target{{
		fmt.Sprintf("operations per processor second, geometric mean of %d scenarios", len(rows)),
		fmt.Sprintf("%.2f times", mean), "4 times", mean >= 4,
	}}
	for _, r := range rows {
		if events := r.now.eventsPerOp(); slices.Contains(transactionScenarios, r.scenario) {
			all = append(all, target{"events per operation, " + r.scenario, fmt.Sprintf("%.0f", events), "at most 100", events <= 100})
		}
	}
	for _, r := range rows {
		if slices.Contains(namedScenarios, r.scenario) {
			all = append(all, atMostAThird("kB allocated per operation, "+r.scenario, r.base.kilobytesPerOp(), r.now.kilobytesPerOp()))
		}
	}
	return all
}

// maxSweepMemory is the target for the peak memory of a sweep, in bytes.
const maxSweepMemory = 500e6

// measureMemory sweeps one seed of all scenarios of the working tree in one process.
func (c *comparison) measureMemory() ([]target, error) {
	all, err := measure(c.binary, "all", "1-1")
	return []target{{"peak memory of -scenario all -jobs 1", fmt.Sprintf("%d MB", all.peak/1e6), "500 MB", all.peak <= maxSweepMemory}}, err
}

// scenariosIn returns the names of the built-in scenarios of a tree.
func scenariosIn(tree string) (names []string, err error) {
	files, err := filepath.Glob(filepath.Join(tree, "scenarios", "files", "*.toml"))
	for _, f := range files {
		names = append(names, strings.TrimSuffix(filepath.Base(f), ".toml"))
	}
	return names, err
}

// meanRatio returns the geometric mean over the rows of a figure's ratio to its base value.
func meanRatio(rows []row, figure func(cost) float64) float64 {
	var sum float64
	for _, r := range rows {
		sum += math.Log(figure(r.now) / figure(r.base))
	}
	return math.Exp(sum / float64(len(rows)))
}

func printTable(w io.Writer, rows []row) error {
	figures := []func(cost) float64{cost.opsPerSecond, cost.eventsPerOp, cost.kilobytesPerOp,
		func(c cost) float64 { return float64(c.peak) / 1e6 }}
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "scenario\tops/cpu-s\tevents/op\tkB allocated/op\tpeak MB")
	for _, r := range rows {
		fmt.Fprint(t, r.scenario)
		for _, f := range figures {
			fmt.Fprintf(t, "\t%.0f -> %.0f", f(r.base), f(r.now))
		}
		fmt.Fprintln(t)
	}
	fmt.Fprint(t, "ratio, geometric mean")
	for _, f := range figures {
		fmt.Fprintf(t, "\t%.2f", meanRatio(rows, f))
	}
	fmt.Fprintln(t)
	return t.Flush()
}
