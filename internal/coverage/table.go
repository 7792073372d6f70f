package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
)

// scope is the code that one measurement is about.
type scope struct {
	title    string
	root     string   // folder in the module
	excluded []string // prefixes of paths below root
}

// scopes are the values of -code.
var scopes = map[string]scope{
	// The memo's printer is for debugging, and the two packages are for tests.
	"sql": {"db/sql", "db/sql", []string{"memo/format.go", "memdb/", "build/testcat/"}},
	"kv":  {"db without sql", "db", []string{"sql/"}},
}

// measuredFile returns the path of a source file below the scope's root, and whether it counts.
func (s scope) measuredFile(location string) (string, bool) {
	file, _, _ := strings.Cut(location, ":")
	file, inside := strings.CutPrefix(file, "simulacrum/"+s.root+"/")
	return file, inside && !slices.ContainsFunc(s.excluded, func(prefix string) bool { return strings.HasPrefix(file, prefix) })
}

// block is a sequence of statements without a branch.
type block struct {
	file        string // below the scope's root
	first, last int    // lines
	statements  int
	executed    bool
}

// parseProfile returns the measured blocks of a profile in Go's text format.
func (s scope) parseProfile(profile string) ([]block, error) {
	var blocks []block
	for line := range strings.Lines(profile) {
		file, ok := s.measuredFile(line)
		if !ok {
			continue
		}
		b, column, count := block{file: file}, 0, 0
		_, position, _ := strings.Cut(line, ":")
		if _, err := fmt.Sscanf(position, "%d.%d,%d.%d %d %d", &b.first, &column, &b.last, &column, &b.statements, &count); err != nil {
			return nil, fmt.Errorf("profile line %q: %w", line, err)
		}
		b.executed = count > 0
		blocks = append(blocks, b)
	}
	if len(blocks) == 0 {
		return nil, fmt.Errorf("there are no counters for %s: with -reuse, give the -code of the earlier measurement", s.title)
	}
	return blocks, nil
}

type tally struct{ executed, total int }

func (t tally) add(b block) tally {
	if t.total += b.statements; b.executed {
		t.executed += b.statements
	}
	return t
}

// printPackages prints the share of executed statements in each package and in all of them.
func (s scope) printPackages(out io.Writer, blocks []block) {
	packages, all := map[string]tally{}, tally{}
	for _, b := range blocks {
		packages[path.Dir(b.file)], all = packages[path.Dir(b.file)].add(b), all.add(b)
	}
	row := func(name string, t tally) {
		fmt.Fprintf(out, "%-14s %5.1f %%  %6d of %6d\n", name, 100*float64(t.executed)/float64(max(t.total, 1)), t.executed, t.total)
	}
	fmt.Fprintln(out, "\nstatements executed")
	for _, name := range slices.Sorted(maps.Keys(packages)) {
		row(name, packages[name])
	}
	row(s.title, all)
}

// printBlocks prints the lines that never ran, file by file. Adjacent blocks are merged.
func printBlocks(out io.Writer, blocks []block) {
	blocks = slices.SortedFunc(slices.Values(blocks), func(a, b block) int {
		return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.first, b.first))
	})
	fmt.Fprint(out, "lines never executed")
	file := ""
	for i := 0; i < len(blocks); i++ {
		b := blocks[i]
		if b.executed {
			continue
		}
		for ; i+1 < len(blocks) && blocks[i+1].file == b.file && !blocks[i+1].executed; i++ {
			b.last = max(b.last, blocks[i+1].last)
		}
		if b.file != file {
			file = b.file
			fmt.Fprintf(out, "\n  %s:", file)
		}
		fmt.Fprintf(out, " %d-%d", b.first, b.last)
	}
	fmt.Fprint(out, "\n\n")
}

// printUnexecuted prints the functions without coverage from the output of "go tool covdata func".
func (s scope) printUnexecuted(out io.Writer, functions string) {
	fmt.Fprintln(out, "functions never executed")
	for line := range strings.Lines(functions) {
		if file, ok := s.measuredFile(line); ok {
			if fields := strings.Fields(line); len(fields) == 3 && fields[2] == "0.0%" {
				fmt.Fprintf(out, "  %s: %s\n", file, fields[1])
			}
		}
	}
}
