package output

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/internal/pattern"
	"simulacrum/simtest/run"
)

// maxListedFindings limits the findings that the summary of a run lists, and the other messages of a check.
const maxListedFindings = 10

// reportFindings lists the findings of a run with their consequences, the earliest first.
func reportFindings(w io.Writer, findings []run.Finding) {
	if len(findings) == 0 {
		return
	}
	fmt.Fprintln(w)
	for i, f := range findings[:min(len(findings), maxListedFindings)] {
		fmt.Fprintf(w, "finding %d, %s: %s\n", i+1, when(&f), Cut(f.Headline()))
		if len(f.Consequences) > 0 {
			fmt.Fprintf(w, "  it can explain: %s\n", Cut(strings.Join(consequenceTitles(&f), "; ")))
		}
	}
	if more := len(findings) - maxListedFindings; more > 0 {
		fmt.Fprintf(w, "... and %s; -json lists them\n", checker.Plural(more, "more finding"))
	}
}

// when describes the time at which a finding began.
func when(f *run.Finding) string {
	clock := func(at int64) string { return fmt.Sprintf("T+%.3fs", time.Duration(at).Seconds()) }
	switch first := f.Earliest(); {
	case first.At == 0:
		return "at the end of the run"
	case f.LastCorrect > 0 && f.LastCorrect < first.At:
		return "between " + clock(f.LastCorrect) + " and " + clock(first.At)
	default:
		return "at " + clock(first.At)
	}
}

func consequenceTitles(f *run.Finding) (titles []string) {
	for _, c := range f.Consequences {
		if title := c.Title + " (" + c.Check + ")"; !slices.Contains(titles, title) {
			titles = append(titles, title)
		}
	}
	return titles
}

// reportTimeline prints the short form of a timeline, if there is one.
func reportTimeline(w io.Writer, t *report.Timeline) {
	if t == nil {
		return
	}
	short := t.Short()
	fmt.Fprintf(w, "\nTimeline of %s\n%s\n", Cut(strings.Join(t.Nodes, ", ")), Indent(short.String()))
	if more := len(t.Entries) - len(short.Entries); more > 0 {
		fmt.Fprintf(w, "  the report has %d more entries\n", more)
	}
}

// inOrderOfFindings sorts the verdicts of checks by the first anomaly that each has found.
func inOrderOfFindings(r *run.Result, verdicts []run.Verdict) {
	anomalies := r.Anomalies()
	position := func(v run.Verdict) int {
		if i := slices.IndexFunc(anomalies, func(a run.Finding) bool { return a.Check == v.Check }); i >= 0 && r.Violated() {
			return i
		}
		return len(anomalies)
	}
	slices.SortStableFunc(verdicts, func(a, b run.Verdict) int { return position(a) - position(b) })
}

// otherDetails counts the details after the first by their messages, and prints each other message once.
func otherDetails(w io.Writer, details []string) {
	var examples []string
	counts := map[string]int{pattern.OfMessage(details[0]): 1}
	for _, detail := range details[1:] {
		p := pattern.OfMessage(detail)
		if counts[p] == 0 {
			examples = append(examples, detail)
		}
		counts[p]++
	}
	if more := counts[pattern.OfMessage(details[0])] - 1; more > 0 {
		fmt.Fprintf(w, "    ... and %d more like this, in results.json and index.html\n", more)
	}
	for _, detail := range examples[:min(len(examples), maxListedFindings)] {
		line := strings.TrimSuffix(OneLine(detail), ":")
		if !strings.HasSuffix(line, " not shown.") { // a check's count of omitted problems
			line = "also: " + line
		}
		if more := counts[pattern.OfMessage(detail)] - 1; more > 0 {
			line += fmt.Sprintf(" (and %d more)", more)
		}
		fmt.Fprintf(w, "    %s\n", line)
	}
	if more := len(examples) - maxListedFindings; more > 0 {
		fmt.Fprintf(w, "    ... and %s, in results.json and index.html\n", checker.Plural(more, "other message"))
	}
}
