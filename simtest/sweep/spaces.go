package sweep

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"simulacrum/internal/verdict/availability"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/space"
)

// reportSpaces returns how much of each space the runs have filled.
func (sum *summary) reportSpaces() (reports []space.Report) {
	for i := range sum.Spaces {
		reports = append(reports, sum.Spaces[i].Report())
	}
	return reports
}

// printExcuses prints how often the runs have used each excuse.
func (sum *summary) printExcuses(w io.Writer) {
	for _, counts := range sum.Spaces {
		if counts.Name != excuse.Name {
			continue
		}
		t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
		fmt.Fprint(t, "\nexcuse\tuses\n")
		for _, name := range slices.Sorted(maps.Keys(counts.Visits)) {
			fmt.Fprintf(t, "%s\t%d\n", name, counts.Visits[name])
		}
		t.Flush()
	}
}

// printJudgedFaults prints how many faults lasted long enough to test a failover.
func (sum *summary) printJudgedFaults(w io.Writer) {
	for _, counts := range sum.Spaces {
		if counts.Name != availability.SpaceName {
			continue
		}
		var total int64
		for _, n := range counts.Visits {
			total += n
		}
		fmt.Fprintf(w, "\nfaults judged for failover: %d\n", total)
	}
}

// printSpaces prints the filled share of each space and, if listCells is set, its other cells.
// Using more excuses is no goal, so their space appears only with its cells.
func printSpaces(w io.Writer, reports []space.Report, listCells bool) {
	if !listCells {
		reports = slices.DeleteFunc(slices.Clone(reports), func(r space.Report) bool { return r.Name == excuse.Name })
	}
	if len(reports) == 0 {
		if listCells {
			fmt.Fprintln(w, "\nno run has declared a space")
		}
		return
	}
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	fmt.Fprint(t, "\nspace\tfilled\tpossible\tshare\taxes\n")
	for _, r := range reports {
		permille := 1000 * r.Filled / max(r.Possible, 1) // rounded down: 100 % means that no cell is empty
		fmt.Fprintf(t, "%s\t%d\t%d\t%d.%d %%\t%s\n", r.Name, r.Filled, r.Possible, permille/10, permille%10, strings.Join(r.Axes, " x "))
	}
	t.Flush()
	if !listCells {
		fmt.Fprintln(w, "-spaces lists the empty cells")
	}
	for _, r := range reports {
		for _, cell := range r.Contradicted {
			fmt.Fprintf(w, "%s: filled, although declared impossible: %s\n", r.Name, cell)
		}
		if listCells {
			printUnfilledCells(w, r)
		}
	}
}

// printUnfilledCells prints the reasons for impossible cells, and the empty cells. Those that differ
// only in their last value share a line.
func printUnfilledCells(w io.Writer, r space.Report) {
	fmt.Fprintf(w, "\n%s:", r.Name)
	for _, i := range r.Impossible {
		fmt.Fprintf(w, "\n  %d impossible: %s", i.Cells, i.Reason)
	}
	fmt.Fprintf(w, "\n  %d empty", len(r.Empty))
	previous := ""
	for i, cell := range r.Empty {
		row := ""
		if end := strings.LastIndex(cell, space.Separator); end >= 0 {
			row = cell[:end+len(space.Separator)]
		}
		if i > 0 && row == previous {
			fmt.Fprintf(w, ", %s", cell[len(row):])
		} else {
			fmt.Fprintf(w, "\n    %s", cell)
		}
		previous = row
	}
	fmt.Fprintln(w)
}
