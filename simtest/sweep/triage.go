package sweep

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"simulacrum/checker"
	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// classes lists the classes of failures, most important first.
var classes = []run.Class{run.ClassFinding, run.ClassPossible, run.ClassUnexplained, run.ClassError, run.ClassDelay}

// maxListedSeeds limits the seeds that are shown for a group.
const maxListedSeeds = 6

func classTitle(c run.Class) string {
	if c == run.ClassError {
		return "error reached the caller"
	}
	return string(c)
}

// rank returns the position of a run's class. A run that has none comes last.
func rank(r *run.Result) int {
	if r.Triage == nil {
		return len(classes)
	}
	return slices.Index(classes, r.Triage.Class)
}

// triageGroup is the runs that have the same run.Triage, including those that count as passed.
type triageGroup struct {
	run.Triage
	Runs []*run.Result
}

// Title returns the group's class for display.
func (g *triageGroup) Title() string { return classTitle(g.Class) }

// Seeds returns the first seeds of the group.
func (g *triageGroup) Seeds() string {
	var seeds []string
	for i, r := range g.Runs {
		if i == maxListedSeeds {
			return strings.Join(seeds, ",") + ",..."
		}
		seeds = append(seeds, fmt.Sprint(r.Seed))
	}
	return strings.Join(seeds, ",")
}

// triageGroups groups the classified runs, in the order of their classes and first seeds.
func triageGroups(runs []*run.Result) (groups []*triageGroup) {
	index := map[run.Triage]*triageGroup{}
	for _, r := range runs {
		if r.Triage == nil {
			continue
		}
		g := index[*r.Triage]
		if g == nil {
			g = &triageGroup{Triage: *r.Triage}
			index[g.Triage], groups = g, append(groups, g)
		}
		g.Runs = append(g.Runs, r)
	}
	slices.SortStableFunc(groups, func(a, b *triageGroup) int { return rank(a.Runs[0]) - rank(b.Runs[0]) })
	return groups
}

// triageTotals returns a line that counts the groups and runs of each class.
func triageTotals(groups []*triageGroup) string {
	findings, runs := 0, map[run.Class]int{}
	for _, g := range groups {
		if runs[g.Class] += len(g.Runs); g.Class == run.ClassFinding {
			findings++
		}
	}
	line := "no findings"
	if findings > 0 {
		line = checker.Plural(findings, "finding") + " in " + checker.Plural(runs[run.ClassFinding], "run")
	}
	if runs[run.ClassPossible] > 0 {
		line += "; possible races between replayed requests"
	}
	if n := runs[run.ClassUnexplained]; n > 0 {
		line += "; " + checker.Plural(n, "unexplained failure")
	}
	if n := runs[run.ClassError]; n > 0 {
		line += "; an injected error reached the caller in " + checker.Plural(n, "run")
	}
	if n := runs[run.ClassDelay]; n > 0 {
		line += "; a mere delay failed the command in " + checker.Plural(n, "run")
	}
	return line
}

func printTriage(w io.Writer, groups []*triageGroup) {
	if len(groups) == 0 {
		return
	}
	fmt.Fprintln(w)
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "class\truns\tseeds\tfailure")
	for _, g := range groups[:min(len(groups), maxPageGroups)] {
		fmt.Fprintf(t, "%s\t%d\t%s\t%s\n", g.Title(), len(g.Runs), g.Seeds(), output.OneLine(g.Group))
	}
	t.Flush()
	if more := len(groups) - maxPageGroups; more > 0 {
		fmt.Fprintf(w, "... and %d more; -json lists them\n", more)
	}
}

// representatives returns the first failure of each group, followed by the unclassified failures.
func representatives(failures []*run.Result) (list []*run.Result) {
	for _, g := range triageGroups(failures) {
		list = append(list, g.Runs[0])
	}
	return append(list, slices.DeleteFunc(slices.Clone(failures), func(r *run.Result) bool { return r.Triage != nil })...)
}

// outcomeOf returns a run's outcome with its class, if it has one.
func outcomeOf(r *run.Result) string {
	if r.Triage == nil {
		return r.Outcome
	}
	return fmt.Sprintf("%s (%s)", r.Outcome, classTitle(r.Triage.Class))
}
