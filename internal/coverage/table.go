package main

import (
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
)

// measuredFile returns the path of a source file below db/sql, and whether it counts.
func measuredFile(location string) (string, bool) {
	file, _, _ := strings.Cut(location, ":")
	file, inSQL := strings.CutPrefix(file, "simulacrum/db/sql/")
	// The memo's printer is for debugging, and the two packages are for tests.
	excluded := []string{"memo/format.go", "memdb/", "build/testcat/"}
	return file, inSQL && !slices.ContainsFunc(excluded, func(prefix string) bool { return strings.HasPrefix(file, prefix) })
}

type tally struct{ executed, total int }

// printPackages prints the coverage of each package from a profile in Go's text format.
func printPackages(out io.Writer, profile string) error {
	packages, all := map[string]tally{}, tally{}
	for line := range strings.Lines(profile) {
		file, ok := measuredFile(line)
		if !ok {
			continue
		}
		var location string
		var statements, count int
		if _, err := fmt.Sscan(line, &location, &statements, &count); err != nil {
			return fmt.Errorf("profile line %q: %w", line, err)
		}
		executed, t := statements*min(count, 1), packages[path.Dir(file)]
		packages[path.Dir(file)] = tally{t.executed + executed, t.total + statements}
		all = tally{all.executed + executed, all.total + statements}
	}
	row := func(name string, t tally) {
		fmt.Fprintf(out, "%-12s %5.1f %%  %6d of %6d\n", name, 100*float64(t.executed)/float64(max(t.total, 1)), t.executed, t.total)
	}
	fmt.Fprintln(out, "\nstatements executed")
	for _, name := range slices.Sorted(maps.Keys(packages)) {
		row(name, packages[name])
	}
	row("db/sql", all)
	return nil
}

// printUnexecuted prints the functions without coverage from the output of "go tool covdata func".
func printUnexecuted(out io.Writer, functions string) {
	fmt.Fprintln(out, "functions never executed")
	for line := range strings.Lines(functions) {
		if file, ok := measuredFile(line); ok {
			if fields := strings.Fields(line); len(fields) == 3 && fields[2] == "0.0%" {
				fmt.Fprintf(out, "  %s: %s\n", file, fields[1])
			}
		}
	}
}
