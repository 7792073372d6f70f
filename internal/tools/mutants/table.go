package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/tools/coverage/table"
)

// The column "noticed by" of a mutant that survived. A later change may catch it, so the first text
// is limited to the row's commit, and UpdateTable replaces it by the second once the code differs.
const (
	missed      = "nothing at this commit"
	notMeasured = "not measured on today's code"
)

// UpdateTable writes the scores into a Markdown document, which has one table for each harm, ordered
// by ID. Each new row names the given commit. Other rows stay, also that of a
// mutant that could not be measured, but those that missed their mutant on other code stop claiming it.
func UpdateTable(name, commit string, scores []Score) error {
	text, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	lines := strings.Split(string(text), "\n")
	retractOldMisses(lines, checkout(filepath.Dir(name)))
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
		lines = slices.Insert(lines, at, s.row(commit))
	}
	return os.WriteFile(name, []byte(strings.Join(lines, "\n")), 0o666)
}

// retractOldMisses rewrites the rows that missed their mutant on other code than the checkout's.
func retractOldMisses(lines []string, repo checkout) {
	isCurrent := map[string]bool{} // by commit, since a sweep writes many rows
	for i, line := range lines {
		if !isRow(line) || !strings.Contains(line, "| "+missed+" |") {
			continue
		}
		commit := rowCommit(line)
		if _, known := isCurrent[commit]; !known {
			isCurrent[commit] = repo.hasCodeOf(commit)
		}
		if !isCurrent[commit] {
			lines[i] = strings.Replace(line, "| "+missed+" |", "| "+notMeasured+" |", 1)
		}
	}
}

// checkout is a folder in a git repository.
type checkout string

// label returns the column "commit" for a measurement of the checkout: its commit, followed by "+"
// if the code has uncommitted changes. Outside of a repository it returns "?".
func (c checkout) label() string {
	out, err := table.Output(string(c), "git", "rev-parse", "--short=8", "HEAD")
	if err != nil {
		return "?"
	}
	commit := strings.TrimSpace(string(out))
	if !c.hasCodeOf(commit) {
		return commit + "+"
	}
	return commit
}

// hasCodeOf reports whether the checkout differs from a commit at most in Markdown files, such as the
// tables. It returns false if git does not know the commit, as with a label that ends in "+".
func (c checkout) hasCodeOf(commit string) bool {
	for _, args := range [][]string{
		{"diff", "--name-only", "--end-of-options", commit},
		{"ls-files", "--others", "--exclude-standard"},
	} {
		files, err := table.Output(string(c), "git", append(args, "--", ":/", ":(top,exclude)*.md")...)
		if err != nil || len(files) > 0 {
			return false
		}
	}
	return true
}

func isRow(line string) bool { return strings.HasPrefix(line, "|") }

// rowID is a row's first cell.
func rowID(row string) string {
	first, _, _ := strings.Cut(strings.TrimPrefix(row, "|"), "|")
	return strings.TrimSpace(first)
}

// rowCommit returns a row's last cell.
func rowCommit(row string) string {
	row = strings.TrimRight(row, "| ")
	return strings.TrimSpace(row[strings.LastIndex(row, "|")+1:])
}

// row returns the mutant's row in a document's table, for a measurement at the given commit.
func (s Score) row(commit string) string {
	by := s.checks(func(c string) string { return c })
	for _, f := range s.Failed {
		by = append(by, fmt.Sprintf("`%s` in `%s`", f.Name, strings.TrimPrefix(f.Package, "./")))
	}
	switch {
	case s.Control && len(by) == 0:
		by = []string{"nothing: a control"}
	case len(by) == 0:
		by = []string{missed}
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
	return fmt.Sprintf("| %s | %s | %s | %s | %s | %s |", s.ID, s.Rule, strings.Join(by, ", "), runs, s.catchingScenarios(), commit)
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
