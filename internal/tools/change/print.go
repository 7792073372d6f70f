package main

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/host/status"
	"simulacrum/internal/tools/change/hunt"
	"simulacrum/internal/tools/change/trial"
	"simulacrum/internal/tools/coverage/decision"
	simrun "simulacrum/simtest/run"
)

// exitRegression is the code of a missed expectation.
const exitRegression = 8

// maxShown limits the hunks, the scenarios and the old failures that the summary names.
const maxShown = 8

func (c *command) printHunks() {
	how := "each version has its own build"
	if c.Lab.Switches() {
		how = "one program has both versions"
	}
	var names []string
	for _, h := range c.Change.Hunks[:min(len(c.Change.Hunks), maxShown)] {
		names = append(names, h.String())
	}
	c.section(fmt.Sprintf("The change has %s since %s, and %s:", checker.Plural(len(c.Change.Hunks), "hunk"), c.base, how), names...)
}

// section prints a title, its indented lines and a blank line, unless there is no line.
func (c *command) section(title string, lines ...string) {
	if text := strings.TrimRight(strings.Join(lines, "\n"), "\n"); text != "" {
		fmt.Fprintf(c.stdout, "%s\n  %s\n\n", title, strings.ReplaceAll(text, "\n", "\n  "))
	}
}

func (c *command) namesOf(hunks []int) (names []string) {
	for _, hunk := range hunks {
		names = append(names, c.Change.Hunks[hunk].String())
	}
	return names
}

// printOutcome prints what a hunt has found and left untested, and returns the exit code.
func (c *command) printOutcome(o *hunt.Outcome) (int, error) {
	c.printSearch(o)
	var old []string
	for _, f := range o.OldFailures[:min(len(o.OldFailures), maxShown)] {
		old = append(old, fmt.Sprintf("%v: %s", f.Trial, f.Result.Headline()))
	}
	c.section("These runs fail on the base too:", old...)
	switch g := o.Regression; {
	case o.Failure != nil:
		return o.Failure.Result.Exit, c.printFailure(o.Failure)
	case g != nil:
		c.section(fmt.Sprintf("regression: %s, in %v", g.Measure.Name, g.Trial),
			fmt.Sprintf("with the change  %.4g", g.Changed), fmt.Sprintf("on the base      %.4g", g.Base),
			fmt.Sprintf("These are %d futures of each version from event %d. Chance separates them so in 1 of %d cases.", hunt.Futures, g.Event, hunt.ChanceOneIn))
		c.section("It goes away without:", c.namesOf(g.Hunks)...)
		return exitRegression, nil
	case len(old) > 0:
		fmt.Fprintln(c.stdout, "unknown: no failure is new, but those of the base can hide one")
		return simrun.ExitUnknown, nil
	case len(o.Triggering) == 0 || o.Unjudged == o.Runs:
		fmt.Fprintln(c.stdout, "vacuous: no run that was judged has reached the change")
		return simrun.ExitVacuous, nil
	}
	fmt.Fprintln(c.stdout, "ok: no run failed, and none served its clients clearly worse than the base")
	return simrun.ExitOK, nil
}

func (c *command) printSearch(o *hunt.Outcome) {
	names := slices.SortedFunc(maps.Keys(o.Triggering), func(a, b string) int { return cmp.Or(o.Triggering[b]-o.Triggering[a], cmp.Compare(a, b)) })
	var most []string
	for _, name := range names[:min(len(names), maxShown)] {
		most = append(most, fmt.Sprintf("%s (%d)", name, o.Triggering[name]))
	}
	c.section(fmt.Sprintf("The search used %v of processor time:", o.Used.Round(time.Second)),
		fmt.Sprintf("runs       %d, of which %d were forked at a trigger, and %d not judged in full", o.Runs, o.Futures, o.Unjudged),
		fmt.Sprintf("compared   %d with old code, of which %d had another trace", o.Compared, o.Differed),
		fmt.Sprintf("triggered  in %s: %s", checker.Plural(len(names), "scenario"), cmp.Or(strings.Join(most, ", "), "none")))
	if o.Failure != nil || o.Regression != nil { // the search has ended early
		return
	}
	missed := map[decision.Kind][]string{}
	for i, d := range c.Change.Decisions {
		if o.Reached[i] == 0 {
			missed[d.Kind] = append(missed[d.Kind], d.String())
		}
	}
	c.section("Statements that never executed:", missed[decision.Statement]...)
	c.section("Conditions that were never true:", missed[decision.Condition]...)
}

// printFailure prints a failure with its hunks, and then writes and prints its report.
func (c *command) printFailure(f *hunt.Failure) error {
	c.section(fmt.Sprintf("%s: %v fails with the change, and not on the base", simrun.Outcomes[f.Result.Exit], f.Trial), cmp.Or(f.Result.Problem, f.Result.Headline()))
	c.section("It needs these hunks:", c.namesOf(f.Hunks)...)
	if f.Result.Finding == nil {
		return nil
	}
	defer status.Begin("shrinking the run, and writing its report").End()
	q := &trial.ReportRequest{Out: filepath.Join(c.out, fmt.Sprint(f.Scenario, "-", f.Seed)), Shrink: c.Budget / 30}
	for _, d := range c.Change.Decisions {
		q.Lines = append(q.Lines, trial.Line{Source: fmt.Sprintf("%s, %s:%d", d.Function, d.File, d.Line), Code: d.Text})
	}
	r, err := c.Lab.Run(trial.Request{Trial: f.Trial, Report: q})
	if err != nil {
		return err
	}
	if r.Report == nil || r.Problem != "" {
		return fmt.Errorf("the failure has no report: %s", cmp.Or(r.Problem, "it did not repeat"))
	}
	c.section("Changed lines that ran for the operations of the proof:", r.Report.ProofLines...)
	c.section("The run was shrunk:", r.Report.Shrunk)
	c.section("Timeline:", r.Report.Timeline)
	fork := ""
	if f.Fork != nil {
		fork = fmt.Sprintf(" -fork %d:%d", f.Fork.Event, f.Fork.Seed)
	}
	c.section("Repeat it with:", fmt.Sprintf("go run ./cmd/simulate -scenario %s -seed %d%s", simrun.Quote(filepath.Join(r.Report.Folder, simrun.PinnedFile)), f.Seed, fork))
	if r.Report.Dialogue != "" {
		c.section("A draft of a regression test:", "cp "+simrun.Quote(r.Report.Dialogue)+" db/server/testdata/NAME.txt", "go test ./db/server -run TestDialogues/NAME -rewrite")
	}
	return nil
}
