package output

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"simulacrum/internal/verdict/report"
	"simulacrum/sim"
)

const (
	// maxDecisiveEvents is how many events of the decisive window a terminal shows.
	maxDecisiveEvents = 12
	// barWidth is the length of the bar for a point at which all futures fail.
	barWidth = 24
)

// reportExplanation prints what -explain found.
func reportExplanation(w io.Writer, x *report.Explanation) {
	if x == nil {
		return
	}
	for i, b := range x.Blocks {
		fmt.Fprintf(w, "\n%s\n", b.Title)
		printParagraph(w, b.Text)
		if b.Code != "" {
			fmt.Fprintln(w, Indent(b.Code))
		}
		if i == 0 { // the first block describes the run that has these faults
			reportNeededFaults(w, x.Faults)
		}
	}
	if x.Curve != nil {
		reportCurve(w, x.Curve)
	}
}

func printParagraph(w io.Writer, text string) {
	for _, line := range wrap(text) {
		fmt.Fprintf(w, "  %s\n", line)
	}
}

func reportNeededFaults(w io.Writer, faults []report.ExplainedFault) {
	if len(faults) > 0 {
		fmt.Fprintln(w, "\nFaults")
	}
	for _, f := range faults {
		word, note := "not needed", " ("+f.Note+")"
		if f.Untested {
			word, note = "not tested", ""
		} else if f.Undecided {
			word = "undecided"
		} else if f.Needed {
			word = "needed"
		}
		fmt.Fprintf(w, "  %-10s  %s%s\n", word, f.Line, note)
	}
}

func reportCurve(w io.Writer, c *report.FailureCurve) {
	fmt.Fprintln(w)
	t := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	fmt.Fprintln(t, "  forked at\tevent\tfailing futures")
	for _, p := range c.Points {
		filled := barWidth * p.Failed / max(p.Total, 1)
		bar := strings.Repeat("#", filled) + strings.Repeat(".", barWidth-filled)
		other := ""
		if p.Other > 0 {
			other = fmt.Sprintf(", and %d with another violation", p.Other)
		}
		fmt.Fprintf(t, "  T+%.4fs\t%d\t%s %d of %d%s\n", sim.Time(p.At).Seconds(), p.Event, bar, p.Failed, p.Total, other)
	}
	t.Flush()
	printParagraph(w, c.Note)
	if len(c.Events) == 0 {
		return
	}
	fmt.Fprintln(w, "\nEvents of the decisive window")
	earlier := max(0, len(c.Events)-maxDecisiveEvents)
	if earlier > 0 {
		fmt.Fprintf(w, "  ... %d earlier ones are in the report\n", earlier)
	}
	for _, e := range c.Events[earlier:] {
		printEvent(w, fmt.Sprintf("%s event %d %s: %s", sim.Time(e.At), e.Number, e.Machine, e.Text), e.Notes)
	}
}
