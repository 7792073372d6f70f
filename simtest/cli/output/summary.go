package output

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/verdict/figures"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/simtest/run"
)

// The summary of a passing run has at most 33 lines besides its warnings, whatever the run contains.
const (
	labelWidth    = 14
	summaryWidth  = 100 - labelWidth
	maxFaultKinds = 6
	maxCheckLines = 3
	maxNotes      = 3
	maxWarnings   = 3
)

// reportSummary prints the failed checks with their explanations, and then a table of the workload,
// the faults, the guarantees that held, and the untested ones.
func (c *Console) reportSummary(w io.Writer, q run.Request, r *run.Result) {
	reportBreakdown(w, r)
	if failed := failedVerdicts(r); len(failed) > 0 {
		fmt.Fprintln(w)
		c.reportVerdicts(w, q, r, failed)
	}
	reportExplanation(w, r.Explanation)
	reportWhy(w, q, r, false)
	reportInspection(w, q, r)
	if r.Trace == "" { // the run broke down
		return
	}
	fmt.Fprintln(w)
	row := func(label, text string) {
		if text != "" {
			fmt.Fprintf(w, "%-*s%s\n", labelWidth, label, strings.ReplaceAll(text, "\n", "\n"+strings.Repeat(" ", labelWidth)))
		}
	}
	account := guarantee.Judge(r.JudgedVerdicts(), r.Circumstances)
	row("system", systemText(r))
	row("operations", operationsText(r.Operations))
	row("faults", faultsText(r.Faults))
	row("failures", limitLines(wrap(failuresText(r.Exposures)), 2))
	row("anomalies", limitLines(wrap(strings.Join(account.Titles(), "; ")), maxCheckLines))
	row("violated", strings.Join(wrap(account.Phrase(guarantee.Violated)), "\n"))
	row("undecided", strings.Join(wrap(account.Phrase(guarantee.Undecided)), "\n"))
	row("held", limitLines(wrap(account.Headline()), maxCheckLines))
	row("not tested", limitLines(wrap(strings.Join(append(account.Untested(), blindSpots(r.Verdicts)...), "; ")), maxCheckLines))
	row("warning", warningsText(r.Warnings))
	if r.FirstAnswer > 0 {
		row("start-up", fmt.Sprintf("%v until the first answer", threeDigits(r.FirstAnswer)))
	}
	if r.Latency != nil {
		row("latency", latencyText(r.Latency))
	}
	for _, v := range r.Verdicts {
		if (v.Check == "availability" || v.Check == "slo") && v.Exit() == run.ExitOK {
			row(v.Check, limitLines(wrap(OneLine(v.Summary)), maxCheckLines))
		}
	}
	row("notes", notesText(r.Notes))
	row("report", reportPath(r.Files))
	if len(r.Files) > 0 {
		row("view", q.View())
	}
	row("more", "-details lists every fault and check")
}

// failedVerdicts returns the verdicts that are not ok, in the order of the findings. The others
// begin with those that decide the exit code.
func failedVerdicts(r *run.Result) []run.Verdict {
	var deciding, others []run.Verdict
	for _, v := range r.Verdicts {
		switch v.Exit() {
		case run.ExitOK:
		case r.Exit:
			deciding = append(deciding, v)
		default:
			others = append(others, v)
		}
	}
	failed := append(deciding, others...)
	inOrderOfFindings(r, failed)
	return failed
}

func systemText(r *run.Result) string {
	if r.Nodes == 0 {
		return ""
	}
	return fmt.Sprintf("%s in %s, %s", checker.Plural(r.Nodes, "node"), checker.Plural(r.Regions, "region"), checker.Plural(r.Clients, "client"))
}

// warningsText returns the first warnings in full, and counts the others.
func warningsText(warnings []string) string {
	var lines []string
	for _, warning := range warnings[:min(len(warnings), maxWarnings)] {
		lines = append(lines, wrap(warning)...)
	}
	if more := len(warnings) - maxWarnings; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(lines, "\n")
}

func operationsText(kinds []run.OpCount) string {
	var sum run.OpCount
	for _, k := range kinds {
		sum.OK, sum.Failed, sum.Info = sum.OK+k.OK, sum.Failed+k.Failed, sum.Info+k.Info
	}
	if len(kinds) == 0 {
		return "none"
	}
	return fmt.Sprintf("%d ok, %d failed, %d with unknown outcome", sum.OK, sum.Failed, sum.Info)
}

// faultsText counts the faults that had an effect, and names the most frequent kinds.
func faultsText(faults []run.FaultCount) string {
	if len(faults) == 0 {
		return "none"
	}
	byKind, injected := map[string]int{}, 0
	for _, f := range faults {
		if f.Effects > 0 {
			byKind[f.Kind]++
			injected++
		}
	}
	kinds := slices.Sorted(maps.Keys(byKind))
	slices.SortStableFunc(kinds, func(a, b string) int { return cmp.Compare(byKind[b], byKind[a]) })
	var list []string
	rest := injected
	for _, kind := range kinds[:min(len(kinds), maxFaultKinds)] {
		list = append(list, fmt.Sprintf("%d %s", byKind[kind], kind))
		rest -= byKind[kind]
	}
	if rest > 0 {
		list = append(list, fmt.Sprintf("%d of other kinds", rest))
	}
	text := fmt.Sprintf("%d injected", injected)
	if injected > 0 {
		text += ": " + strings.Join(list, ", ")
	}
	if idle := len(faults) - injected; idle > 0 {
		text += fmt.Sprintf("; %d more without effect", idle)
	}
	return limitLines(wrap(text), 2)
}

// blindSpots returns what the checks of histories could not have found.
func blindSpots(verdicts []run.Verdict) (all []string) {
	for _, v := range verdicts {
		if s := v.Sensitivity; s != nil && s.Untested != "" && !slices.Contains(all, s.Untested) {
			all = append(all, s.Untested)
		}
	}
	return all
}

// failuresText names the failures that the clients have met.
func failuresText(exposures []run.Exposure) string {
	var met []string
	for _, x := range exposures {
		if x.Requests > 0 {
			met = append(met, string(x.Failure))
		}
	}
	return strings.Join(met, ", ")
}

func latencyText(l *figures.Latency) string {
	return fmt.Sprintf("p50 %v, p95 %v, p99 %v, max %v", threeDigits(l.P50), threeDigits(l.P95), threeDigits(l.P99), threeDigits(l.Max))
}

// threeDigits rounds nanoseconds to three significant digits.
func threeDigits(ns int64) time.Duration {
	unit := time.Nanosecond
	for time.Duration(ns) >= 1000*unit {
		unit *= 10
	}
	return time.Duration(ns).Round(unit)
}

func notesText(notes []string) string {
	var lines []string
	for _, note := range notes {
		lines = append(lines, OneLine(note))
	}
	if len(lines) > maxNotes {
		lines = append(lines[:maxNotes-1], fmt.Sprintf("and %d more", len(lines)-maxNotes+1))
	}
	return strings.Join(lines, "\n")
}

// reportPath returns the HTML report among the files of a run, or else the first file.
func reportPath(files []string) string {
	if len(files) == 0 {
		return ""
	}
	return files[max(0, slices.IndexFunc(files, func(f string) bool { return filepath.Base(f) == "index.html" }))]
}

// wrap breaks a text into lines of the summary's width.
func wrap(text string) []string {
	var lines []string
	for word := range strings.FieldsSeq(text) {
		if n := len(lines) - 1; n >= 0 && len(lines[n])+1+len(word) <= summaryWidth {
			lines[n] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

func limitLines(lines []string, limit int) string {
	if len(lines) > limit {
		return strings.Join(lines[:limit], "\n") + " ..."
	}
	return strings.Join(lines, "\n")
}
