package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"simulacrum/internal/tools/coverage/decision"
	"simulacrum/internal/tools/coverage/table"
	"simulacrum/internal/tools/patch"
)

const (
	maxPatchSize   = 64 << 20
	shownScenarios = 6 // of an entry, without -details
)

// change is a diff as seen from the working tree.
type change struct {
	edits     []patch.Edit
	isPending bool // the working tree does not contain it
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
	return change{forward, true}, nil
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

// reportChange prints the scenarios that execute the branches in which -diff decides.
func (c *command) reportChange() error {
	ch, err := c.readChange()
	if err != nil {
		return usageError{err}
	}
	decisions, err := ch.decisions()
	if err != nil {
		return usageError{err}
	}
	if ch.isPending {
		fmt.Fprintln(c.stdout, "The patch is not applied, so the scenarios are chosen by the code that it replaces or precedes.")
	}
	return c.printScenarios(decisions)
}

// printScenarios prints the decisions with their scenarios, and those that the tool mutants would sweep.
func (c *command) printScenarios(decisions []decision.Decision) error {
	if len(decisions) == 0 {
		fmt.Fprintln(c.stdout, "the change has no effect on the Go code of db")
		return nil
	}
	t, err := table.Open(c.Config)
	if err != nil {
		return err
	}
	catches, err := table.ReadCatches(c.Root)
	if err != nil {
		return err
	}
	places := t.Places(decisions)
	var chosen []string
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
	return nil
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
