package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
)

// catches holds the IDs of mutants by scenario.
type catches struct {
	alone    map[string][]string // no other scenario is known to catch them
	possible map[string][]string // they have no recorded catch, and their patch names the scenario
}

// read adds the catches that a folder's patches record.
func (c catches) read(dir string) error {
	mutants, err := ReadMutants(dir)
	if err != nil {
		return err
	}
	for _, m := range mutants {
		switch names := m.CaughtIn; {
		case len(names) > 1 || m.Control:
		case len(names) == 0:
			// A past bug that short sweeps miss names the scenario in which a long one found it.
			for _, name := range m.Scenarios {
				c.possible[name] = append(c.possible[name], m.ID)
			}
		default:
			c.alone[names[0]] = append(c.alone[names[0]], m.ID)
		}
	}
	return nil
}

// reportContributions prints what -scenario all would lose without each of its scenarios.
func reportContributions(c Config, dirs []string, stdout io.Writer) error {
	if len(dirs) == 0 {
		return errors.New("-dir is missing: name the folders of patches, such as -dir internal/tools/mutants/patches,internal/tools/mutants/bugs")
	}
	caught := catches{map[string][]string{}, map[string][]string{}}
	for _, dir := range dirs {
		if err := caught.read(dir); err != nil {
			return err
		}
	}
	coverage, err := c.openCoverage()
	if err != nil {
		return err
	}
	statements := map[string]int{}
	for _, f := range coverage.Functions() {
		for _, b := range f.Blocks {
			if names := coverage.Scenarios(b); len(names) == 1 {
				statements[names[0]] += b.Statements
			}
		}
	}
	w := tabwriter.NewWriter(stdout, 0, 8, 2, ' ', 0)
	fmt.Fprintln(w, "scenario\tseeds\tcpu a run\tstatements alone\tcatches alone\tpossible catches")
	var redundant []string
	for _, r := range coverage.Rows {
		name, seeds := r.Scenario, r.Seeds.Count()
		fmt.Fprintf(w, "%s\t%d\t%.1fs\t%d\t%s\t%s\n", name, seeds, r.CPU.Seconds()/float64(seeds), statements[name],
			summarizeIDs(caught.alone[name]), summarizeIDs(caught.possible[name]))
		if statements[name]+len(caught.alone[name])+len(caught.possible[name]) == 0 {
			redundant = append(redundant, name)
		}
	}
	fmt.Fprintf(w, "\nexecute nothing alone and catch nothing alone: %s\n", cmp.Or(strings.Join(redundant, ", "), "none"))
	if len(redundant) > 1 {
		fmt.Fprintln(w, "Two of them may share something that no other has, so take them out one at a time.")
	}
	return w.Flush()
}

// summarizeIDs returns up to three IDs, or else their number.
func summarizeIDs(ids []string) string {
	if len(ids) == 0 || len(ids) > 3 {
		return fmt.Sprint(len(ids))
	}
	return strings.Join(ids, ", ")
}
