package sweep

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/run"
)

// columns of the sweep's table, by exit code.
var columns = [...]int{run.ExitOK, run.ExitSafety, run.ExitLiveness, run.ExitUnknown, run.ExitVacuous, run.ExitNotDeterministic, run.ExitInternal}

// maxFailures is the number of failing runs that a sweep annotates, or prints with their classes.
const maxFailures = 20

// print prints the sweep for people: a table, what no run exercised, and the failures. It ends with
// the verdict and the command that repeats the first failure, or else the sweep.
func (s *sweeping) print(sum *summary) error {
	w := &strings.Builder{}
	verdict := fmt.Sprintf("%d runs: %s\n", sum.Runs, s.console.Paint(sum.Exit, sum.Outcome))
	groups := triageGroups(sum.runs)
	if len(groups) > 0 {
		verdict = strings.TrimSpace(verdict) + "; " + triageTotals(groups) + "\n"
	}
	if sum.hasKnown {
		verdict = strings.TrimSpace(verdict) + ", apart from known findings\n"
	}
	fmt.Fprintln(w, verdict)
	printTallies(w, sum.Scenarios)
	printTriage(w, groups)
	if s.opts.Details {
		printRemarks(w, sum.Scenarios)
		printIdleFaults(w, sum.Scenarios)
		printRangeEvents(w, sum.Scenarios)
	} else {
		printIdleFaults(w, []tally{sum.faultTotals()})
		printRangeEvents(w, slices.DeleteFunc(slices.Clone(sum.Scenarios), func(t tally) bool { return len(t.Missing) == 0 }))
	}
	printGoals(w, sum.Scenarios)
	printCaveats(w, sum.Scenarios)
	printCoverage(w, sum.Coverage)
	sum.printExcuses(w)
	sum.printJudgedFaults(w)
	printSpaces(w, sum.reportSpaces(), s.opts.Spaces)
	s.printClassified(w, sum)
	s.printFindings(w, sum)
	for _, sentence := range sum.absentKnown() {
		fmt.Fprintf(w, "\n%s\n", sentence)
	}
	for _, d := range sum.Differing {
		fmt.Fprintf(w, "\n%s: %s\n", s.console.Paint(run.ExitNotDeterministic, run.Outcomes[run.ExitNotDeterministic]), d)
	}
	if len(sum.Unreached) > 0 {
		fmt.Fprintf(w, "\nprobes never reached in any run: %d of %d; -json lists them\n", len(sum.Unreached), sum.Probes)
		printUnused(w, s.coverageCatalog(sum), sum.Unreached, s.opts.Details)
	}
	if page := s.pageFile(); page != "" {
		fmt.Fprintf(w, "\npage %s\n", page)
	}
	s.printEnd(w, sum, verdict)
	_, err := io.WriteString(s.console.Out, w.String())
	return err
}

// printEnd prints what the sweep has made and left out, its verdict, and the command for the next step.
func (s *sweeping) printEnd(w io.Writer, sum *summary, verdict string) {
	simulated := s.printPace(w, sum)
	if s.opts.Twice {
		fmt.Fprintln(w, "each run was made twice, and the traces were compared")
	}
	if sum.Reused > 0 {
		fmt.Fprintf(w, "%d results were reused from an earlier sweep with the same build and inputs\n", sum.Reused)
	}
	if sum.Search != nil {
		s.printSearch(w, sum)
	}
	switch {
	case sum.NotRun == 0 || s.stopped:
	case s.failedFast:
		fmt.Fprintf(w, "%d runs were skipped: -fail-fast has stopped the sweep\n", sum.NotRun)
	case s.opts.Budget > 0:
		fmt.Fprintf(w, "%d runs were skipped: the budget of %v was used up\n", sum.NotRun, s.opts.Budget)
	}
	for _, ob := range s.missingRuns(sum) {
		fmt.Fprintln(w, "not tested:", ob)
	}
	if s.trials.sharded {
		fmt.Fprintln(w, "this is one shard: only the command without -shard checks that each required event happened in some run")
	}
	if simulated {
		fmt.Fprintf(w, "traces %s\n", sum.Traces)
	}
	last := s.lastLines(sum)
	fmt.Fprint(w, cmp.Or(last, verdict))
	if _, live := s.runner.(LiveRunner); s.stopped && live {
		fmt.Fprintf(w, "interrupted: %d runs remain; start again with\n", sum.NotRun)
	} else if s.stopped {
		fmt.Fprintf(w, "interrupted: %d runs remain; resume the sweep with\n", sum.NotRun)
	}
	if s.stopped || last == "" {
		fmt.Fprintln(w, s.command())
	}
}

// lastLines returns the verdict and the command of the gravest failure that is not known, or "".
func (s *sweeping) lastLines(sum *summary) string {
	if !sum.hasKnown && len(sum.failures) > 0 {
		first := worst(sum.failures)
		return s.console.Verdict(first) + "\n" + s.reproduce(first) + "\n"
	}
	// The first check that a run fails may have the known finding, so the verdict is that of a group.
	for _, f := range sum.findings() {
		if !f.Known {
			return fmt.Sprintf("%s, seed %d: %s: %s\n%s\n", f.Smallest.Scenario, f.Smallest.Seed, s.console.Paint(f.Exit, f.Outcome), f.Reason, s.reproduce(sum.resultOf(f.Smallest)))
		}
	}
	return ""
}

// printPace prints the speed of the simulation, and reports whether there was one. A LiveRunner may
// use a real server.
func (s *sweeping) printPace(w io.Writer, sum *summary) (simulated bool) {
	var events uint64
	var virtual int64
	for _, t := range sum.Scenarios {
		events, virtual = events+t.Events, virtual+t.Virtual
	}
	fmt.Fprintln(w)
	if _, live := s.runner.(LiveRunner); live && events == 0 {
		return false
	}
	fmt.Fprintln(w, output.Pace(events, virtual, sum.Wall))
	return true
}

// command returns the command line that repeats the sweep.
func (s *sweeping) command() string {
	if live, ok := s.runner.(LiveRunner); ok {
		return live.Command()
	}
	o := s.opts
	line := fmt.Sprintf("%s -scenario %s -seeds %d-%d", s.console.Name(), run.Quote(s.scenarioNames()), o.First, o.Last)
	if o.Duration > 0 {
		line += fmt.Sprintf(" -duration %v", o.Duration)
	}
	if o.AsWritten {
		line += " -as-written"
	}
	if o.Real {
		line += " -real"
	}
	if o.From != "" {
		line += " -from " + run.Quote(o.From)
	}
	if o.Search {
		line += fmt.Sprintf(" -search -round %d", o.Round)
	}
	if o.Twice {
		line += " -check-determinism"
	}
	if o.Reference != "" {
		line += " -reference " + run.Quote(o.Reference)
	}
	line += o.Known.Flags() + o.Waive.Flag()
	if o.FailFast {
		line += " -fail-fast"
	}
	if o.Shards > 0 {
		line += fmt.Sprintf(" -shard %d/%d", o.Shard, o.Shards)
	}
	if s.stopped && o.Shuffle != nil {
		line += fmt.Sprintf(" -shuffle %d", *o.Shuffle)
	}
	if o.Into != "" {
		line += " -out " + run.Quote(o.Into)
	}
	return line
}

func printTallies(w io.Writer, tallies []tally) {
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	fmt.Fprint(t, "scenario\truns")
	for _, code := range columns {
		fmt.Fprintf(t, "\t%s", run.Outcomes[code])
	}
	fmt.Fprintln(t)
	for _, c := range tallies {
		if c.Runs == 0 { // the sweep reports how many runs it skipped
			continue
		}
		fmt.Fprintf(t, "%s\t%d", c.Scenario, c.Runs)
		for _, code := range columns {
			fmt.Fprintf(t, "\t%d", c.Outcomes[run.Outcomes[code]])
		}
		fmt.Fprintln(t)
	}
	t.Flush()
	for _, c := range tallies {
		for _, check := range slices.Sorted(maps.Keys(c.Blame)) {
			b := c.Blame[check]
			fmt.Fprintf(w, "\n%s: check %q failed in %d of %d runs, first with seed %d\n", c.Scenario, check, b.Runs, c.Runs, b.First)
		}
	}
}

// faultTotals returns a tally with the runs and faults of all scenarios.
func (sum *summary) faultTotals() tally {
	if len(sum.Scenarios) == 1 {
		return sum.Scenarios[0]
	}
	total := tally{Scenario: "all scenarios", Runs: sum.Runs, Faults: map[string]kindCount{}}
	for _, t := range sum.Scenarios {
		for kind, n := range t.Faults {
			total.Faults[kind] = kindCount{total.Faults[kind].Planned + n.Planned, total.Faults[kind].Effective + n.Effective}
		}
	}
	return total
}

// printIdleFaults tells which kinds of faults never changed anything: what they should break was
// not tried.
func printIdleFaults(w io.Writer, tallies []tally) {
	for _, c := range tallies {
		var idle []string
		for _, kind := range slices.Sorted(maps.Keys(c.Faults)) {
			if n := c.Faults[kind]; n.Effective == 0 {
				idle = append(idle, fmt.Sprintf("%s (%d planned)", kind, n.Planned))
			}
		}
		if len(idle) > 0 {
			fmt.Fprintf(w, "\n%s: faults without effect in any of %d runs: %s\n", c.Scenario, c.Runs, strings.Join(idle, ", "))
		}
	}
}

// printRangeEvents tells what happened to ranges, and what never did: a sweep proves nothing
// about it.
func printRangeEvents(w io.Writer, tallies []tally) {
	for _, c := range tallies {
		var happened, never []string
		for _, e := range c.Ranges {
			if e.Count > 0 {
				happened = append(happened, fmt.Sprintf("%s %d", e.Kind, e.Count))
			} else if !slices.Contains(c.Missing, e.Kind) {
				never = append(never, e.Kind)
			}
		}
		if len(c.Ranges) == 0 || len(happened)+len(c.Missing) == 0 {
			continue
		}
		fmt.Fprintf(w, "\n%s: ranges: %s\n", c.Scenario, cmp.Or(strings.Join(happened, ", "), "no events"))
		if len(c.Missing) > 0 {
			fmt.Fprintf(w, "  NEVER in %d runs: %s; the scenario requires these events, so the sweep is at best vacuous\n", c.Counted, strings.Join(c.Missing, ", "))
		}
		if len(never) > 0 {
			fmt.Fprintf(w, "  never in %d runs: %s\n", c.Counted, strings.Join(never, ", "))
		}
	}
}

// printGoals lists the Always, Sometimes and Reachable assertions that no run satisfied.
func printGoals(w io.Writer, tallies []tally) {
	for _, c := range tallies {
		if c.Goals = slices.DeleteFunc(slices.Clone(c.Goals), func(e run.EventCount) bool { return e.Check != "" }); len(c.Goals) == 0 {
			continue
		}
		unmet := slices.DeleteFunc(slices.Clone(c.Goals), func(e run.EventCount) bool { return e.Count > 0 })
		fmt.Fprintf(w, "\n%s: %d of %d Always, Sometimes and Reachable assertions held in some run\n", c.Scenario, len(c.Goals)-len(unmet), len(c.Goals))
		for _, e := range unmet {
			fmt.Fprintf(w, "  never in %d runs: %s\n", c.Runs, e.Kind)
		}
		if len(c.Missing) > 0 && len(unmet) > 0 {
			fmt.Fprintln(w, "  the program requires these to hold, so the sweep is at best vacuous")
		}
	}
}

// shown returns the first failures, including the first of the gravest.
func shown(failures []*run.Result) []*run.Result {
	if len(failures) <= maxFailures {
		return failures
	}
	list := slices.Clone(failures[:maxFailures])
	if w := worst(failures); !slices.Contains(list, w) {
		list[maxFailures-1] = w
	}
	return list
}

func (s *sweeping) reproduce(r *run.Result) string {
	if live, ok := s.runner.(LiveRunner); ok {
		return live.ReplayCommand(r.Seed)
	}
	line := s.request(s.trialOf(r), r.Lineage).Again()
	if r.Exit == run.ExitNotDeterministic {
		line += " -check-determinism"
	}
	return line
}

// worst returns the first of the gravest failures. Among those it prefers findings.
func worst(failures []*run.Result) *run.Result {
	w := failures[0]
	for _, r := range failures {
		if r.Exit != w.Exit && run.Gravest(r.Exit, w.Exit) == r.Exit || r.Exit == w.Exit && rank(r) < rank(w) {
			w = r
		}
	}
	return w
}
