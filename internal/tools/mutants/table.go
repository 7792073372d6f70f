package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// UpdateTable writes what was measured into the table of a document in Markdown: the rows
// whose first cell is a mutant's id are replaced, in their place, and those of mutants that have
// none yet are put where the order of ids wants them. What could not be measured keeps its row.
func UpdateTable(name string, scores []Score) error {
	text, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	lines := strings.Split(string(text), "\n")
	from := slices.Index(lines, tableHead)
	if from < 0 || from+1 >= len(lines) {
		return fmt.Errorf("%s has no table that begins with %q", name, tableHead)
	}
	from += 2
	to := from
	for to < len(lines) && strings.HasPrefix(lines[to], "|") {
		to++
	}
	rows := slices.Clone(lines[from:to])
	for _, s := range scores {
		if s.Broken != nil {
			continue
		}
		i, found := slices.BinarySearchFunc(rows, s.ID, func(row, id string) int { return strings.Compare(rowID(row), id) })
		if !found {
			rows = slices.Insert(rows, i, "")
		}
		rows[i] = s.row()
	}
	lines = slices.Concat(lines[:from], rows, lines[to:])
	return os.WriteFile(name, []byte(strings.Join(lines, "\n")), 0o666)
}

const tableHead = "| mutant | rule removed | noticed by | runs | scenario |"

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
