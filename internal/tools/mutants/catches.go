package main

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
)

// recordCatches writes the scenarios that caught each mutant into the header of its patch. A mutant that
// was swept and not caught loses its line.
func recordCatches(scores []Score) error {
	const key = "caught-in: "
	for _, s := range scores {
		if s.Broken != nil || len(s.Blocks) == 0 {
			continue
		}
		text, err := os.ReadFile(s.File)
		if err != nil {
			return err
		}
		header, rest := splitHeader(string(text))
		header = slices.DeleteFunc(header, func(line string) bool { return strings.HasPrefix(line, key) })
		if s.Flagged() {
			header = append(header, key+s.catchingScenarios()+"\n")
		}
		if err := os.WriteFile(s.File, []byte(strings.Join(header, "")+rest), 0o666); err != nil {
			return err
		}
	}
	return nil
}

// listMutants prints the headers of mutants as a table.
func listMutants(w io.Writer, mutants []Mutant) error {
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "id\tharms\tcaught in\trule removed")
	for _, m := range mutants {
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", m.ID, cmp.Or(m.Harms, "-"), cmp.Or(strings.Join(m.CaughtIn, ", "), "-"), m.Rule)
	}
	return t.Flush()
}
