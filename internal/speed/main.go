package main

import (
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"
)

func main() {
	base := flag.String("base", "1b4a5a4", "`commit` to compare the working tree with")
	scenarios := flag.String("scenario", "default,append,splits-and-merges,sql-bank,schema-changes,tpcc",
		"comma-separated `names`, or all for the scenarios of the base commit")
	seeds := flag.String("seeds", "1-3", "the seeds `A-B` of each scenario")
	if flag.Parse(); flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}
	if err := compare(*base, *scenarios, *seeds); err != nil {
		fmt.Fprintln(os.Stderr, "speed:", err)
		os.Exit(1)
	}
}

// row is the cost of one scenario in both builds.
type row struct {
	scenario  string
	base, now cost
}

func compare(commit, scenarios, seeds string) error {
	dir, err := os.MkdirTemp("", "speed")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	tree, base, now := filepath.Join(dir, "tree"), filepath.Join(dir, "base"), filepath.Join(dir, "now")
	if err := extract(commit, tree); err != nil {
		return err
	}
	if err := build(".", now); err != nil {
		return err
	}
	if err := build(tree, base); err != nil {
		return err
	}
	names := strings.Split(scenarios, ",")
	if scenarios == "all" {
		if names, err = scenariosIn(tree); err != nil {
			return err
		}
	}
	var rows []row
	for _, name := range names {
		r := row{scenario: name}
		if r.base, err = measure(base, name, seeds); err != nil {
			return err
		}
		if r.now, err = measure(now, name, seeds); err != nil {
			return err
		}
		if r.base.ops == 0 || r.now.ops == 0 {
			fmt.Fprintf(os.Stderr, "speed: %s is left out: it has no client operations\n", name)
			continue
		}
		rows = append(rows, r)
	}
	if len(rows) == 0 {
		return fmt.Errorf("none of %s has client operations", scenarios)
	}
	fmt.Printf("%s -> working tree, seeds %s\n", commit, seeds)
	return printTable(os.Stdout, rows)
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
