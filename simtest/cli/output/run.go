package output

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/simtest/run"
)

// Run prints one run for people. The line that begins with "trace" and the last
// line, the command, are for scripts as well.
func (c *Console) Run(q run.Request, r *run.Result, twice bool) error {
	w := &strings.Builder{}
	fmt.Fprintf(w, "%s, seed %d: %s\n", r.Scenario, r.Seed, c.Paint(r.Exit, r.Outcome))
	if r.Replay != "" {
		fmt.Fprintf(w, "\n%s\n", Indent(r.Replay))
	}
	reportFindings(w, r.Findings)
	if r.Story != nil {
		fmt.Fprintf(w, "\n%s\n%s\n", r.Story.Title, Indent(r.Story.Short().String()))
	} else {
		reportTimeline(w, r.Timeline)
	}
	if c.Details {
		c.reportDetails(w, q, r)
	} else {
		c.reportSummary(w, q, r)
	}
	c.reportHint(w, q, r)
	if c.Tip != "" {
		fmt.Fprintf(w, "\n%s\n", c.Tip)
	}
	fmt.Fprintf(w, "\n%s\n", Pace(r.Events, r.Virtual, r.Wall))
	if twice && r.Difference == "" && r.Internal == "" {
		fmt.Fprintln(w, "run twice: the traces are the same")
	}
	if r.Trace != "" {
		fmt.Fprintf(w, "trace %s\n", r.Trace)
	}
	if r.Exit != run.ExitOK {
		fmt.Fprintln(w, c.Verdict(r))
	}
	fmt.Fprint(w, q.Again())
	if twice {
		fmt.Fprint(w, " -check-determinism")
	}
	fmt.Fprintln(w)
	_, err := io.WriteString(c.Out, w.String())
	return err
}

// reportBreakdown prints the failures that are not verdicts of checks.
func reportBreakdown(w io.Writer, r *run.Result) {
	for _, text := range []string{r.Internal, r.Unwritten} {
		if text != "" {
			fmt.Fprintf(w, "\ninternal error\n%s\n", Indent(text))
		}
	}
	if r.Difference != "" {
		fmt.Fprintf(w, "\nnot deterministic\n%s\n", Indent(r.Difference))
	}
}

func (c *Console) reportVerdicts(w io.Writer, q run.Request, r *run.Result, verdicts []run.Verdict) {
	limit := MaxDetailLines
	if r.Explanation != nil {
		limit = maxExplainedLines
	}
	width := 0
	for _, v := range verdicts {
		width = max(width, len(v.Check))
	}
	for _, v := range verdicts {
		word := v.Verdict
		if v.Exit() == run.ExitLiveness {
			word = "liveness violation"
		} else if v.Unjudged {
			word = checker.NotJudged
		}
		line := fmt.Sprintf("  %-*s  %s", width, v.Check, c.Paint(v.Exit(), word))
		if v.Summary != "" {
			line += ": " + OneLine(v.Summary)
		}
		fmt.Fprintln(w, line)
		if text := v.Sensitivity.String(); text != "" {
			fmt.Fprintf(w, "    sensitivity: %s\n", text)
		}
		if v.Confirmed != "" {
			fmt.Fprintf(w, "    confirmed: %s\n", v.Confirmed)
		}
		printDetails(w, v.Summary, v.Details, limit)
		for line := range strings.Lines(v.Waits) {
			fmt.Fprintf(w, "    %s\n", Cut(strings.TrimSuffix(line, "\n")))
		}
		if v.Event > 0 && !v.Unlocated {
			fmt.Fprintf(w, "    where it went wrong: %s -why %d\n", q.Again(), v.Event)
		}
	}
}

// Details prints the first of the details, without what the summary has said already, and then the
// messages of the others.
func Details(w io.Writer, summary string, details []string) {
	printDetails(w, summary, details, MaxDetailLines)
}

// printDetails is Details with a limit of lines. A longer text loses its middle, since a stack begins
// with what matters, and a list of steps ends with it.
func printDetails(w io.Writer, summary string, details []string, limit int) {
	if len(details) == 0 {
		return
	}
	first := strings.TrimPrefix(strings.TrimRight(details[0], "\n")+"\n", strings.TrimRight(summary, "\n")+"\n")
	var lines []string
	if first != "" {
		lines = strings.Split(strings.TrimRight(first, "\n"), "\n")
	}
	if more := len(lines) - limit; more > 0 {
		lines = slices.Replace(lines, limit/2, limit/2+more, fmt.Sprintf("... and %d more lines", more))
	}
	for _, l := range lines {
		fmt.Fprintf(w, "    %s\n", Cut(l))
	}
	otherDetails(w, details)
}

// reportInspection prints what -inspect and -stacks asked for.
func reportInspection(w io.Writer, q run.Request, r *run.Result) {
	if r.Stacks != "" {
		fmt.Fprintf(w, "\n%s\n", r.Stacks)
	}
	if r.Inspection != "" {
		fmt.Fprintf(w, "\nstorage of %s\n%s\n", q.Inspect, Indent(r.Inspection))
	}
}

// reportHint says where to look next when something is wrong.
func (c *Console) reportHint(w io.Writer, q run.Request, r *run.Result) {
	if r.Exit == run.ExitOK || r.Exit == run.ExitVacuous || r.Trace == "" || q.Log != nil {
		return
	}
	if q.Real {
		fmt.Fprintln(w, "\nnext: add -v for the logs of the nodes, or sweep the run's scenario.toml without -real for a failure that repeats")
		return
	}
	if len(r.Files) > 0 && r.Explanation == nil && r.Violated() && q.Fork == nil && q.Until == 0 {
		fmt.Fprintf(w, "\nnext: %s for a smaller failing run, or %s for its cause\n", q.OnFolder("shrink"), q.OnFolder("explain"))
		fmt.Fprintln(w, "  add -v for trace.txt with every event, or -why EVENT for the causes of an event")
	} else {
		fmt.Fprintln(w, "\nnext: add -v for trace.txt with every event, or -why EVENT for the causes of an event")
	}
	for _, l := range r.Leads {
		fmt.Fprintf(w, "  causes of the response to T%d: %s -why %d\n", l.Op, q.Again(), l.Answer)
	}
}
