package output

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/checker/report"
	"simulacrum/simtest/run"
)

// Run prints one run for people. The line that begins with "trace" and the last
// line, the command, are for scripts as well.
func (c *Console) Run(q run.Request, r *run.Result, twice bool) error {
	w := &strings.Builder{}
	fmt.Fprintf(w, "%s, seed %d: %s\n", r.Scenario, r.Seed, c.Paint(r.Exit, r.Outcome))
	if r.Topology != "" {
		fmt.Fprintf(w, "\ntopology\n%s\n", Indent(r.Topology))
	}
	reportRoundTrips(w, r.RoundTrips)
	reportFaults(w, r.Faults)
	reportOperations(w, r.Operations)
	reportReads(w, r.Messages)
	c.reportVerdicts(w, q, r.Verdicts)
	if len(r.Notes) > 0 {
		fmt.Fprintf(w, "\nnotes\n%s\n", Indent(strings.Join(r.Notes, "\n")))
	}
	reportRanges(w, r.Ranges)
	reportFlows(w, r.Flows)
	if len(r.Unreached) > 0 && !r.Cut { // else their time may not have come
		head := fmt.Sprintf("probes never reached: %d", len(r.Unreached))
		if r.Probes > 0 {
			head += fmt.Sprintf(" of %d", r.Probes)
		}
		fmt.Fprintf(w, "\n%s\n", head)
		if len(r.Files) > 0 {
			fmt.Fprintln(w, "  listed in index.html; what no run of a sweep reaches is what matters")
		}
	}
	reportWhy(w, q, r)
	for _, text := range []string{r.Internal, r.Unwritten} {
		if text != "" {
			fmt.Fprintf(w, "\ninternal error\n%s\n", Indent(text))
		}
	}
	if r.Difference != "" {
		fmt.Fprintf(w, "\nnot deterministic\n%s\n", Indent(r.Difference))
	}
	if len(r.Files) > 0 {
		fmt.Fprintf(w, "\nfiles\n%s\n", Indent(strings.Join(r.Files, "\n")))
	}
	c.reportHint(w, q, r)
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

func reportRanges(w io.Writer, events []run.EventCount) {
	var list []string
	for _, e := range events {
		list = append(list, fmt.Sprintf("%s %d", e.Kind, e.Count))
	}
	if len(list) > 0 {
		fmt.Fprintf(w, "\nranges\n%s\n", Indent(strings.Join(list, ", ")))
	}
}

func reportFlows(w io.Writer, f *run.Flows) {
	if f != nil {
		fmt.Fprintf(w, "\ndistributed queries\n  %d parts, and %d interrupted; %d bytes between nodes, %d if the gateways had read all by themselves\n",
			f.Parts, f.Interrupted, f.Sent, f.Read)
	}
}

func reportFaults(w io.Writer, faults []run.FaultCount) {
	fmt.Fprintf(w, "\nfaults\n")
	if len(faults) == 0 {
		fmt.Fprintln(w, "  none: the plan is empty")
		return
	}
	var idle []string
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	for _, f := range faults {
		if f.Effects == 0 {
			if f.Nothing != "" {
				f.Fault += ": " + f.Nothing
			}
			idle = append(idle, f.Fault)
			continue
		}
		fmt.Fprintf(t, "  %s\t%d %s\n", f.Fault, f.Effects, f.Unit)
	}
	t.Flush()
	if len(idle) > 0 {
		fmt.Fprintf(w, "\nfaults that did nothing\n%s\n", Indent(strings.Join(idle, "\n")))
	}
}

func reportOperations(w io.Writer, ops []run.OpCount) {
	if len(ops) == 0 {
		return
	}
	fmt.Fprintln(w)
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "operations\tok\tfailed\tunknown\t")
	for _, o := range ops {
		fmt.Fprintf(t, "%s\t%d\t%d\t%d\t\n", o.Kind, o.OK, o.Failed, o.Info)
	}
	t.Flush()
}

// reportReads tells what reads cost, with and without consensus.
func reportReads(w io.Writer, all []report.Cost) {
	for _, c := range all {
		if c.Kind != history.Read.String() {
			continue
		}
		how := "without consensus"
		if c.Consensus {
			how = "with consensus"
		}
		fmt.Fprintf(w, "  a read %s: %d messages between nodes (median of %d), %.1f on average\n", how, c.Median, c.Operations, c.Mean)
	}
}

func (c *Console) reportVerdicts(w io.Writer, q run.Request, verdicts []run.Verdict) {
	if len(verdicts) == 0 {
		return
	}
	width := 0
	for _, v := range verdicts {
		width = max(width, len(v.Check))
	}
	fmt.Fprintf(w, "\nverdicts\n")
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
		if v.Confirmed != "" {
			fmt.Fprintf(w, "    confirmed: %s\n", v.Confirmed)
		}
		Details(w, v.Summary, v.Details)
		if v.Event > 0 {
			fmt.Fprintf(w, "    where it went wrong: %s -why %d\n", q.Again(), v.Event)
		}
	}
}

// Details explains a summary by the first of the details; what the summary
// has said already is left out.
func Details(w io.Writer, summary string, details []string) {
	if len(details) == 0 {
		return
	}
	first := strings.TrimPrefix(strings.TrimRight(details[0], "\n")+"\n", strings.TrimRight(summary, "\n")+"\n")
	var lines []string
	if first != "" {
		lines = strings.Split(strings.TrimRight(first, "\n"), "\n")
	}
	for i, l := range lines {
		if i == MaxDetailLines {
			fmt.Fprintf(w, "    ... and %d more lines\n", len(lines)-i)
			break
		}
		fmt.Fprintf(w, "    %s\n", Cut(l))
	}
	if more := len(details) - 1; more > 0 {
		fmt.Fprintf(w, "    ... and %d more like this, in results.json and index.html\n", more)
	}
}

// maxWhy is how many links of a chain of causes a terminal shows.
const maxWhy = 40

// reportWhy prints the chain of causes, the event that was asked for last.
func reportWhy(w io.Writer, q run.Request, r *run.Result) {
	switch n := len(r.Why); {
	case q.Start:
		fmt.Fprint(w, "\nwhy event 0\n  it is the beginning of the run, which nothing caused: events count from 1\n")
	case q.Why == 0:
	case n == 0:
		fmt.Fprintf(w, "\nwhy event %d\n  the run has no such event: it ended after %d\n", q.Why, r.Events)
	default:
		fmt.Fprintf(w, "\nwhy event %d\n", q.Why)
		if n > maxWhy {
			fmt.Fprintf(w, "  ... %d earlier causes are in why.txt\n", n-maxWhy)
		}
		for _, text := range r.Why[max(0, n-maxWhy):] {
			head, notes, _ := strings.Cut(text, " | ")
			fmt.Fprintf(w, "  %s\n", head)
			for note := range strings.SplitSeq(notes, " | ") {
				if note != "" {
					fmt.Fprintf(w, "      %s\n", Cut(note))
				}
			}
		}
	}
}

// reportHint says where to look next when something is wrong.
func (c *Console) reportHint(w io.Writer, q run.Request, r *run.Result) {
	if r.Exit == run.ExitOK || r.Exit == run.ExitVacuous || r.Trace == "" || q.Log != nil {
		return
	}
	fmt.Fprint(w, "\nnext: the same with -v writes trace.txt (every event, message and operation); with -why EVENT it tells an event's causes\n")
	for _, l := range r.Leads {
		fmt.Fprintf(w, "  what led to the answer of T%d: %s -why %d\n", l.Op, q.Again(), l.Answer)
	}
}
