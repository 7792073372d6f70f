package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/host/status"
	"simulacrum/internal/tools/coverage/decision"
	"simulacrum/internal/tools/coverage/table"
	"simulacrum/internal/tools/patch"
	simrun "simulacrum/simtest/run"
)

const (
	maxPatchSize   = 64 << 20
	shownScenarios = 6                // of an entry, without -details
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

// decisions returns the decisions of the working tree's database, compared with the other version.
func (ch change) decisions() ([]decision.Decision, error) {
	edits := slices.DeleteFunc(slices.Clone(ch.edits), func(e patch.Edit) bool { return !table.InDatabase(e.File) })
	return decision.OfEdits(".", edits)
}

// patchedDecisions returns the decisions of the database with the pending patch, compared with the
// working tree. replace is the patch's overlay.
func (ch change) patchedDecisions(replace map[string]string) (all []decision.Decision, err error) {
	for _, d := range ch.pending {
		if !table.InDatabase(d.Name) {
			continue
		}
		patched, err := os.ReadFile(replace[filepath.FromSlash(d.Name)])
		if err != nil {
			return nil, err
		}
		var original []byte
		if d.OldName != patch.NoFile {
			original, err = os.ReadFile(d.OldName)
		}
		if err != nil {
			return nil, err
		}
		found, err := decision.Compare(d.Name, string(patched), string(original))
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

// reportChange prints the scenarios that execute the branches in which -diff decides. With -budget,
// it sweeps the chosen ones, and prints which conditions were never true.
func (c *command) reportChange() (int, error) {
	ch, err := c.readChange()
	if err != nil {
		return 0, usageError{err}
	}
	decisions, err := ch.decisions()
	if err != nil {
		return 0, usageError{err}
	}
	if len(ch.pending) > 0 {
		fmt.Fprintln(c.stdout, "The patch is not applied, so the scenarios are chosen by the code that it replaces or precedes.")
	}
	chosen, err := c.chooseScenarios(decisions)
	switch {
	case err != nil || c.budget == 0:
		return 0, err
	case len(chosen) == 0:
		fmt.Fprintln(c.stdout, "vacuous: there is no scenario to sweep")
		return simrun.ExitVacuous, nil
	}
	err = c.buildWithOverlay(func(dir string) (map[string]string, error) {
		replace, _, err := patch.Overlay(c.diff, ch.pending, ".", dir)
		if err == nil && len(ch.pending) > 0 {
			decisions, err = ch.patchedDecisions(replace)
		}
		if err != nil {
			return nil, err
		}
		return replace, instrument(decisions, dir, replace)
	})
	if err != nil {
		return 0, err
	}
	return c.sweepChange(chosen, decisions)
}

// chooseScenarios prints the decisions with their scenarios, and returns those to sweep.
func (c *command) chooseScenarios(decisions []decision.Decision) (chosen []string, err error) {
	if len(decisions) == 0 {
		fmt.Fprintln(c.stdout, "the change has no effect on the Go code of db")
		return nil, nil
	}
	t, err := table.Open(c.Config)
	if err != nil {
		return nil, err
	}
	catches, err := table.ReadCatches(c.Root)
	if err != nil {
		return nil, err
	}
	places := t.Places(decisions)
	for _, share := range t.Choose(places, catches, table.MaxEqualShares) {
		chosen = append(chosen, share.Scenario)
	}
	var executed, declared, unexecuted []string
	for i, d := range decisions {
		switch block := places[i].Block; {
		case !t.Contains(d.File):
			unexecuted = append(unexecuted, fmt.Sprintf("%v: not compiled into simulate", d))
		case block == nil:
			declared = append(declared, d.String())
		case t.Executed(block):
			executed = append(executed, fmt.Sprintf("%v\n      %s", d, c.listScenarios(t.Scenarios(block), chosen)))
		default:
			unexecuted = append(unexecuted, d.String())
		}
	}
	c.printSection("scenarios that execute the branch of each change", executed)
	c.printSection("declarations, which have no counters", declared)
	c.printSection("branches that no scenario of the table executes", unexecuted)
	fmt.Fprintf(c.stdout, "%s\nscenarios to sweep: %s\n", describeSample(t), cmp.Or(strings.Join(chosen, ","), "none"))
	return chosen, nil
}

// printSection prints a title, its indented entries and a blank line, unless there is no entry.
func (c *command) printSection(title string, entries []string) {
	if len(entries) > 0 {
		fmt.Fprintf(c.stdout, "%s\n  %s\n\n", title, strings.Join(entries, "\n  "))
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

// sweepChange sweeps an instrumented build, prints in how many runs each decision was reached, and
// returns the sweep's exit code.
func (c *command) sweepChange(scenarios []string, decisions []decision.Decision) (int, error) {
	logFile, err := decision.EnableLog(table.Binary(c.out))
	if err != nil {
		return 0, err
	}
	seeds := cmp.Or(c.seeds, table.Seeds{First: 1, Last: 1000})
	code, err := c.sweep(c.sweepArgs(scenarios, seeds))
	if err != nil {
		return 0, err
	}
	log, err := readRuns(logFile, scenarios, seeds)
	if err != nil {
		return 0, err
	}
	var reached []string
	missed := map[decision.Kind][]string{}
	for i, d := range decisions {
		if runs, _ := log.Count(i, i+1); runs > 0 {
			reached = append(reached, fmt.Sprintf("%4d  %v", runs, d))
		} else {
			missed[d.Kind] = append(missed[d.Kind], d.String())
		}
	}
	fmt.Fprintln(c.stdout)
	c.printSection(fmt.Sprintf("runs, of %d, in which a condition was true or a statement executed", len(log)), reached)
	c.printSection(fmt.Sprintf("statements that never executed in %d runs", len(log)), missed[decision.Statement])
	c.printSection(fmt.Sprintf("conditions that were never true in %d runs", len(log)), missed[decision.Condition])
	return code, nil
}

// sweep runs simulate until a run fails or -budget is used, and returns the sweep's exit code.
// The budget of simulate is wall time, which depends on the machine's load, so the sweep is resumed
// in steps.
func (c *command) sweep(args []string) (int, error) {
	defer status.Begin("sweeping the chosen scenarios").End()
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
