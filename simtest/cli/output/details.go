package output

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"simulacrum/simtest/run"
)

// reportDetails prints everything about a run, for -details.
func (c *Console) reportDetails(w io.Writer, q run.Request, r *run.Result) {
	if r.Topology != "" {
		fmt.Fprintf(w, "\ntopology\n%s\n", Indent(r.Topology))
	}
	reportRoundTrips(w, r.RoundTrips)
	reportFaults(w, r.Faults)
	reportOperations(w, r.Operations)
	if r.Latency != nil {
		fmt.Fprintf(w, "  latency: %s\n", latencyText(r.Latency))
	}
	if r.FirstAnswer > 0 {
		fmt.Fprintf(w, "  start-up: %v until the first answer\n", threeDigits(r.FirstAnswer))
	}
	if len(r.Verdicts) > 0 {
		fmt.Fprintf(w, "\nverdicts\n")
		c.reportVerdicts(w, q, r, r.Verdicts)
	}
	reportObligations(w, r.Obligations)
	if len(r.Remarks) > 0 {
		fmt.Fprintf(w, "\nremarks\n%s\n", Indent(strings.Join(r.Remarks, "\n")))
	}
	if len(r.Warnings) > 0 {
		fmt.Fprintf(w, "\nwarnings\n%s\n", Indent(strings.Join(r.Warnings, "\n")))
	}
	if len(r.Conditions) > 0 {
		fmt.Fprintf(w, "\nsettings that need not change a run\n%s\n", Indent(strings.Join(r.Conditions, "\n")))
	}
	if len(r.Notes) > 0 {
		fmt.Fprintf(w, "\nnotes\n%s\n", Indent(strings.Join(r.Notes, "\n")))
	}
	reportRanges(w, r.Ranges)
	reportFlows(w, r.Flows)
	if len(r.Unreached) > 0 && !r.Cut && !r.TestsApplication() { // a run that was cut may not have come to them yet
		head := fmt.Sprintf("probes never reached: %d", len(r.Unreached))
		if r.Probes > 0 {
			head += fmt.Sprintf(" of %d", r.Probes)
		}
		fmt.Fprintf(w, "\n%s\n", head)
		if len(r.Files) > 0 {
			fmt.Fprintln(w, "  listed in index.html; only probes that a whole sweep misses indicate a gap")
		}
	}
	reportExplanation(w, r.Explanation)
	reportWhy(w, q, r, true)
	reportInspection(w, q, r)
	reportBreakdown(w, r)
	if len(r.Files) > 0 {
		fmt.Fprintf(w, "\nfiles\n%s\n", Indent(strings.Join(r.Files, "\n")))
	}
}

func reportObligations(w io.Writer, obligations []run.Obligation) {
	if len(obligations) > 0 {
		fmt.Fprintln(w, "\nobligations")
	}
	for _, ob := range obligations {
		fmt.Fprintf(w, "  %s: %s\n", ob.Status, OneLine(ob.String()))
	}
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
		fmt.Fprintf(w, "\ndistributed queries\n  %d flows, %d interrupted; %d bytes between nodes, %d without distribution\n",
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
		fmt.Fprintf(t, "  %s\t%d %s", f.Fault, f.Effects, f.Unit)
		if f.Cut != "" {
			fmt.Fprintf(t, "; cut short: %s", f.Cut)
		} else if f.Lasted > 0 {
			fmt.Fprintf(t, " in %v", time.Duration(f.Lasted).Round(time.Millisecond))
		}
		fmt.Fprintln(t)
	}
	t.Flush()
	if len(idle) > 0 {
		fmt.Fprintf(w, "\nfaults without effect\n%s\n", Indent(strings.Join(idle, "\n")))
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
