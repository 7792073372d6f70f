package sweep

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"simulacrum/simtest/cli/output"
)

// A tally keeps maxCaveats caveats, and a sweep prints maxPrintedCaveats of them.
const maxCaveats, maxPrintedCaveats = 1000, 12

// addCaveats returns the sorted union, so that the order of the runs does not matter.
func addCaveats(sum, more []string) []string {
	if len(more) == 0 {
		return sum
	}
	sum = slices.Compact(slices.Sorted(slices.Values(append(sum, more...))))
	return sum[:min(len(sum), maxCaveats)]
}

// printCaveats prints the caveats of all runs, and the obligations and goals of checks that no run has met.
func printCaveats(w io.Writer, tallies []tally) {
	for _, c := range tallies {
		lines := c.Obligations.Warnings()
		for _, e := range c.Goals {
			if e.Check != "" && slices.Contains(c.Missing, e.Kind) {
				lines = append(lines, fmt.Sprintf("the check %q needs %s, which no run had", e.Check, e.Kind))
			}
		}
		lines = append(lines, c.Caveats[:min(len(c.Caveats), maxPrintedCaveats)]...)
		if more := len(c.Caveats) - maxPrintedCaveats; more > 0 {
			lines = append(lines, fmt.Sprintf("... and %d more; -json lists them", more))
		}
		if len(lines) > 0 {
			fmt.Fprintf(w, "\n%s: warnings\n", c.Scenario)
		}
		for _, line := range lines {
			fmt.Fprintf(w, "  %s\n", output.Cut(line))
		}
	}
}

// printRemarks prints the informative remarks of all runs.
func printRemarks(w io.Writer, tallies []tally) {
	for _, c := range tallies {
		if len(c.Remarks) > 0 {
			fmt.Fprintf(w, "\n%s: remarks\n%s\n", c.Scenario, output.Indent(strings.Join(c.Remarks, "\n")))
		}
	}
}
