package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/source"
	"simulacrum/internal/status"
	"simulacrum/internal/tools/coverage/table"
	"simulacrum/internal/tools/patch"
	simrun "simulacrum/simtest/run"
)

const (
	maxPatchSize   = 64 << 20
	shownScenarios = 6                // of a line, without -details
	sweepStep      = 30 * time.Second // of wall time, after which a failure ends the sweep
)

// change is a diff as seen from the working tree.
type change struct {
	edits   []patch.Edit
	pending []patch.FileDiff // the diff, unless the working tree already contains it
}

// readChange returns the change that -diff names.
func (c *command) readChange() (change, error) {
	in := c.stdin
	if c.diff != "-" {
		if info, err := os.Stat(c.diff); err != nil || info.IsDir() {
			return changeSince(c.diff)
		}
		file, err := os.Open(c.diff)
		if err != nil {
			return change{}, err
		}
		defer file.Close()
		in = file
	}
	text, err := io.ReadAll(io.LimitReader(in, maxPatchSize+1))
	if err != nil {
		return change{}, err
	}
	if len(text) > maxPatchSize {
		return change{}, fmt.Errorf("%s is larger than %d MiB", c.diff, maxPatchSize>>20)
	}
	files, err := patch.Parse(c.diff, string(text))
	if err != nil {
		return change{}, err
	}
	if len(files) == 0 && len(text) > 0 {
		return change{}, fmt.Errorf("%s contains no unified diff, such as git diff prints", c.diff)
	}
	forward, forwardErr := patch.Edits(files, ".")
	backward, backwardErr := patch.Edits(patch.Reversed(files), ".")
	// A hunk with context on only one side can apply both ways. The direction that matches more
	// lines of the tree is the right one.
	switch {
	case backwardErr == nil && (forwardErr != nil || matchedLines(backward) > matchedLines(forward)):
		return change{edits: backward}, nil
	case forwardErr != nil:
		return change{}, fmt.Errorf("%s neither applies to the working tree nor is part of it: %w", c.diff, forwardErr)
	}
	return change{forward, files}, nil
}

func matchedLines(edits []patch.Edit) (n int) {
	for _, e := range edits {
		n += len(e.Old)
	}
	return n
}

// changeSince returns the difference between a revision and the working tree, with untracked files.
func changeSince(revision string) (change, error) {
	edits, err := databaseTree.EditsSince(revision)
	if errors.Is(err, patch.ErrNoCommit) {
		err = fmt.Errorf("-diff names no file, and %w", err)
	}
	return change{edits: edits}, err
}

// reportChange prints who executes the lines of -diff, and sweeps the chosen scenarios for -budget.
func (c *command) reportChange() (int, error) {
	ch, err := c.readChange()
	if err != nil {
		return 0, usageError{err}
	}
	if len(ch.pending) > 0 {
		fmt.Fprintln(c.stdout, "The patch is not applied, so these are the lines that it replaces or precedes. Apply it to measure its own lines.")
	}
	var chosen []string
	if slices.ContainsFunc(ch.edits, func(e patch.Edit) bool { return table.InDatabase(e.File) }) {
		t, err := table.Open(c.Config)
		if err != nil {
			return 0, err
		}
		catches, err := table.ReadCatches(c.Root)
		if err != nil {
			return 0, err
		}
		places := t.Places(ch.edits)
		for _, share := range t.Choose(places, catches, table.MaxEqualShares) {
			chosen = append(chosen, share.Scenario)
		}
		c.printPlaces(t, places, chosen)
		fmt.Fprintf(c.stdout, "%s\nscenarios to sweep: %s\n", describeSample(t), cmp.Or(strings.Join(chosen, ","), "none"))
	} else {
		fmt.Fprintln(c.stdout, "the change has no lines in the Go code of db")
	}
	switch {
	case c.budget == 0:
		return 0, nil
	case len(chosen) == 0:
		fmt.Fprintln(c.stdout, "vacuous: there is no scenario to sweep")
		return simrun.ExitVacuous, nil
	}
	err = c.buildWithOverlay(func(dir string) (map[string]string, error) {
		replace, _, err := patch.Overlay(c.diff, ch.pending, ".", dir)
		return replace, err
	})
	if err != nil {
		return 0, err
	}
	return c.sweep(chosen)
}

// printPlaces prints the changed lines, grouped by their function and their scenarios.
func (c *command) printPlaces(t *table.Table, places []table.Place, chosen []string) {
	const executed, declared, unexecuted = "executed", "declarations, which have no counters", "executed by no scenario"
	type group struct{ file, text string }
	groups := map[string][]group{}
	lines := map[group]*lineRanges{}
	for _, p := range places {
		title, g := unexecuted, group{file: p.File}
		switch {
		case !t.Contains(p.File):
			g.text = ": not compiled into simulate"
		case p.Block == nil:
			title = declared
		case t.Executed(p.Block):
			title = executed
			g.text = fmt.Sprintf(": %s: %s", p.Block.Function.Name, c.listScenarios(t.Scenarios(p.Block), chosen))
		default:
			g.text = ": " + p.Block.Function.Name
		}
		if lines[g] == nil {
			lines[g] = new(lineRanges)
			groups[title] = append(groups[title], g)
		}
		lines[g].add(p.Line, p.Line)
	}
	for _, title := range []string{executed, declared, unexecuted} {
		if len(groups[title]) == 0 {
			continue
		}
		fmt.Fprintln(c.stdout, title)
		for _, g := range groups[title] {
			fmt.Fprintf(c.stdout, "  %s:%v%s\n", g.file, lines[g], g.text)
		}
		fmt.Fprintln(c.stdout)
	}
}

// listScenarios returns the names as text, the chosen ones first.
func (c *command) listScenarios(names, chosen []string) string {
	first := slices.DeleteFunc(slices.Clone(chosen), func(name string) bool { return !slices.Contains(names, name) })
	rest := slices.DeleteFunc(names, func(name string) bool { return slices.Contains(chosen, name) })
	names = append(first, rest...)
	if c.details || len(names) <= shownScenarios {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:shownScenarios], ", "), len(names)-shownScenarios)
}

// buildWithOverlay builds simulate into -out, without counters. write puts files into a temporary
// folder, and returns which files of the module they replace.
func (c *command) buildWithOverlay(write func(dir string) (map[string]string, error)) error {
	defer status.Begin("building simulate").End()
	dir, err := os.MkdirTemp("", "overlay")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	replace, err := write(dir)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(c.out, 0o777); err != nil {
		return err
	}
	return patch.WithOverlay(dir, "simulate", replace, func(flags []string) error {
		return source.BuildCommand(".", table.Command, table.Binary(c.out), flags...)
	})
}

// sweep runs the scenarios until a run fails or -budget is used, and returns the sweep's exit code.
// The budget of simulate is wall time, which depends on the machine's load, so the sweep is resumed
// in steps.
func (c *command) sweep(scenarios []string) (int, error) {
	defer status.Begin("sweeping the chosen scenarios").End()
	args := c.sweepArgs(scenarios, cmp.Or(c.seeds, table.Seeds{First: 1, Last: 1000}))
	var used time.Duration
	for {
		step := min((c.budget-used)/time.Duration(c.Jobs), sweepStep).Truncate(time.Second) + time.Second
		start := time.Now()
		result, err := table.Run(c.out, "", append(args, "-budget", step.String())...)
		if err != nil {
			return 0, err
		}
		used += result.CPU
		failed := !slices.Contains([]int{simrun.ExitOK, simrun.ExitUnknown, simrun.ExitVacuous}, result.Exit)
		outOfSeeds := time.Since(start) < step
		if failed || outOfSeeds || used >= c.budget {
			c.printResult(result)
			fmt.Fprintf(c.stdout, "\nthe sweep used %v of processor time; its build is %s\n", used.Round(time.Second), table.Binary(c.out))
			return result.Exit, nil
		}
	}
}
