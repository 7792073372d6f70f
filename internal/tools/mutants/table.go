package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// UpdateTable writes the scores into a Markdown document, which has one table for each harm, ordered
// by ID. A mutant that could not be measured keeps its row.
func UpdateTable(name string, scores []Score) error {
	text, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	lines := strings.Split(string(text), "\n")
	for _, s := range scores {
		if s.Broken != nil {
			continue
		}
		// The old row is in another table if the mutant's harm has changed.
		lines = slices.DeleteFunc(lines, func(line string) bool { return isRow(line) && rowID(line) == s.ID })
		head := slices.Index(lines, s.Harms.tableHead())
		if head < 0 || head+1 >= len(lines) {
			return fmt.Errorf("%s has no table that begins with %q", name, s.Harms.tableHead())
		}
		at := head + 2
		for at < len(lines) && isRow(lines[at]) && rowID(lines[at]) < s.ID {
			at++
		}
		lines = slices.Insert(lines, at, s.row())
	}
	return os.WriteFile(name, []byte(strings.Join(lines, "\n")), 0o666)
}

func isRow(line string) bool { return strings.HasPrefix(line, "|") }

// rowID is a row's first cell.
func rowID(row string) string {
	first, _, _ := strings.Cut(strings.TrimPrefix(row, "|"), "|")
	return strings.TrimSpace(first)
}

// row returns the mutant's row in a document's table.
func (s Score) row() string {
	by := s.checks(func(c string) string { return c })
	for _, f := range s.Failed {
		by = append(by, fmt.Sprintf("`%s` in `%s`", f.Name, strings.TrimPrefix(f.Package, "./")))
	}
	switch {
	case s.Control && len(by) == 0:
		by = []string{"nothing: a control"}
	case len(by) == 0:
		by = []string{"nothing"}
	}
	runs := "-" // it was not swept
	switch {
	case s.Flagged():
		runs = fmt.Sprint(s.tried())
	case len(s.Blocks) > 0:
		runs = fmt.Sprintf("more than %d", s.Blocks[0].Tried)
	}
	if seconds := s.cost().Round(time.Second) / time.Second; seconds > 0 {
		runs += fmt.Sprintf(" (%d s)", seconds)
	}
	return fmt.Sprintf("| %s | %s | %s | %s | %s |", s.ID, s.Rule, strings.Join(by, ", "), runs, s.catchingScenarios())
}

// tried is the median of the runs that the catching blocks needed.
func (s Score) tried() int {
	var all []int
	for _, b := range s.Blocks {
		if b.First != nil {
			all = append(all, b.Tried)
		}
	}
	slices.Sort(all)
	return all[len(all)/2]
}
