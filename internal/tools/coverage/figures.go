package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/tools/coverage/table"
)

// fileTarget is the percentage of a new file's statements that sweeps should execute.
const fileTarget = 85

// realNodeCode has the prefixes of "FILE:FUNCTION:" for the code that the figures leave out.
var realNodeCode = []string{"db/server/health.go", "db/server/versions.go:Server.VersionsOf:",
	"db/sql/internal/scalar/pacer.go:detach:", "db/sql/internal/scalar/pacer.go:remoteSession."}

// onlyOnRealNodes reports whether no simulated node can run a function.
func onlyOnRealNodes(f *table.Function) bool {
	return slices.ContainsFunc(realNodeCode, func(prefix string) bool { return strings.HasPrefix(f.File+":"+f.Name+":", prefix) })
}

// reportFigures prints the coverage of the cached table, or the coverage and the verdict of -seeds.
func (c *command) reportFigures() (code int, err error) {
	var newFiles []string
	if c.since != "" {
		added, err := changedFiles(c.since, "--diff-filter=A")
		untracked, untrackedErr := untrackedFiles()
		if err := cmp.Or(err, untrackedErr); err != nil {
			return 0, err
		}
		newFiles = append(added, untracked...)
	}
	var t *table.Table
	if c.hasSeeds() {
		t, err = table.Sweep(c.Config, c.seeds, c.out)
	} else {
		t, err = table.Open(c.Config)
	}
	if err != nil {
		return 0, err
	}
	printUnexecuted(c.stdout, t, c.details)
	files := printPackages(c.stdout, t)
	if c.since != "" {
		c.printNewFiles(t, files, newFiles)
	}
	fmt.Fprintf(c.stdout, "\n%s\n", describeSample(t))
	if !c.hasSeeds() {
		return 0, nil
	}
	return c.printVerdict(t)
}

// printVerdict lets simulate judge the stored results of the table's scenarios as one sweep.
func (c *command) printVerdict(t *table.Table) (int, error) {
	counters, err := os.MkdirTemp("", "counters")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(counters)
	var names []string
	for _, r := range t.Rows {
		names = append(names, r.Scenario)
	}
	args := c.sweepArgs(names, c.seeds)
	if c.details {
		if err := c.printUnreachedProbes(counters, args); err != nil {
			return 0, err
		}
	}
	result, err := table.Run(c.out, counters, args...)
	c.printResult(result)
	return result.Exit, err
}

// printUnreachedProbes prints the probes that a stored sweep never reached. Only its JSON summary,
// which is the last line, has their names.
func (c *command) printUnreachedProbes(counters string, args []string) error {
	result, err := table.Run(c.out, counters, append(args, "-json")...)
	if err != nil {
		return err
	}
	var summary struct {
		Unreached []string `json:"probes_never_reached"`
	}
	lines := bytes.TrimSpace(result.Stdout)
	if err := json.Unmarshal(lines[bytes.LastIndexByte(lines, '\n')+1:], &summary); err != nil {
		return fmt.Errorf("reading the summary of the sweep: %w", err)
	}
	fmt.Fprintln(c.stdout, "\nprobes never reached")
	for _, name := range summary.Unreached {
		fmt.Fprintf(c.stdout, "  %s\n", name)
	}
	return nil
}

func (c *command) sweepArgs(scenarios []string, seeds table.Seeds) []string {
	args := []string{"-scenario", strings.Join(scenarios, ","), "-seeds", seeds.String(), "-jobs", fmt.Sprint(c.Jobs), "-out", c.out}
	if c.details {
		args = append(args, "-details")
	}
	return args
}

func (c *command) printResult(r table.Result) {
	fmt.Fprintf(c.Log, "%s", r.Stderr)
	fmt.Fprintf(c.stdout, "\n%s", r.Stdout)
}

func describeSample(t *table.Table) string {
	runs, cpu := 0, time.Duration(0)
	for _, r := range t.Rows {
		runs += r.Seeds.Count()
		cpu += r.CPU
	}
	return fmt.Sprintf("measured in %d runs of %d scenarios (%v of processor time)", runs, len(t.Rows), cpu.Round(time.Second))
}

// tally counts statements.
type tally struct{ executed, total int }

func (t tally) plus(u tally) tally { return tally{t.executed + u.executed, t.total + u.total} }

// String rounds down, so that a missed target never looks met.
func (t tally) String() string {
	return fmt.Sprintf("%5.1f %%  %6d of %6d", float64(1000*t.executed/max(t.total, 1))/10, t.executed, t.total)
}

// printPackages prints the share of executed statements by package and layer, and returns it by file.
func printPackages(out io.Writer, t *table.Table) (files map[string]tally) {
	files = map[string]tally{}
	packages, layers := map[string]tally{}, map[string]tally{}
	for _, f := range t.Functions() {
		var sum tally
		for _, b := range f.Blocks {
			sum.total += b.Statements
			if t.Executed(b) {
				sum.executed += b.Statements
			}
		}
		layer := "db without sql"
		if strings.HasPrefix(f.File, "db/sql/") {
			layer = "db/sql"
		}
		if onlyOnRealNodes(f) {
			layer = "left out: only real nodes run it"
		} else {
			files[f.File] = files[f.File].plus(sum)
			packages[path.Dir(f.File)] = packages[path.Dir(f.File)].plus(sum)
		}
		layers[layer] = layers[layer].plus(sum)
	}
	printTallies(out, "statements executed", packages)
	printTallies(out, "in total", layers)
	return files
}

func printTallies(out io.Writer, title string, tallies map[string]tally) {
	fmt.Fprintf(out, "\n%s\n", title)
	for _, name := range slices.Sorted(maps.Keys(tallies)) {
		fmt.Fprintf(out, "  %v  %s\n", tallies[name], name)
	}
}

// printNewFiles prints those of the named files that miss fileTarget or cannot be measured.
func (c *command) printNewFiles(t *table.Table, files map[string]tally, names []string) {
	below, measured := map[string]tally{}, 0
	for _, name := range names {
		sum := files[name]
		if sum.total > 0 {
			measured++
		}
		if 100*sum.executed < fileTarget*sum.total {
			below[name] = sum
		}
	}
	printTallies(c.stdout, fmt.Sprintf("%d of %d files newer than %s are below %d %%", len(below), measured, c.since, fileTarget), below)
	for _, name := range names {
		if !t.Contains(name) {
			fmt.Fprintf(c.stdout, "not compiled into simulate: %s\n", name)
		}
	}
}

// printUnexecuted prints the functions that never ran and, with details, such lines of the others.
func printUnexecuted(out io.Writer, t *table.Table, details bool) {
	fmt.Fprintln(out, "never executed")
	for _, f := range t.Functions() {
		switch {
		case onlyOnRealNodes(f):
		case !slices.ContainsFunc(f.Blocks, t.Executed):
			fmt.Fprintf(out, "  %s:%d: %s\n", f.File, f.Line, f.Name)
		case details:
			var lines lineRanges
			for _, b := range f.Blocks {
				if b.Statements > 0 && !t.Executed(b) {
					lines.add(b.Lines())
				}
			}
			if len(lines) > 0 {
				fmt.Fprintf(out, "  %s:%v: in %s\n", f.File, lines, f.Name)
			}
		}
	}
}

// lineRanges is a set of lines, to which ranges are added in ascending order.
type lineRanges []struct{ first, last int }

func (l *lineRanges) add(first, last int) {
	if n := len(*l); n > 0 && first <= (*l)[n-1].last+1 {
		(*l)[n-1].last = max((*l)[n-1].last, last)
		return
	}
	*l = append(*l, lineRanges{{first, last}}...)
}

func (l lineRanges) String() string {
	var parts []string
	for _, r := range l {
		if r.first == r.last {
			parts = append(parts, fmt.Sprint(r.first))
		} else {
			parts = append(parts, fmt.Sprintf("%d-%d", r.first, r.last))
		}
	}
	return strings.Join(parts, ",")
}
