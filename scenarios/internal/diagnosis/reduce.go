package diagnosis

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/db/sql/search"
	"simulacrum/internal/sqlgen/repro"
	"simulacrum/internal/verdict/report"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/workloads/driver"
)

const (
	// ScriptName is the file in a run's folder that holds the reduced script.
	ScriptName = "reproduce.sql"
	// maxCases limits the failures of a run that are tried, since they usually have one cause.
	maxCases = 6
)

// sqlWorkload is a workload whose failures may be reduced to scripts.
type sqlWorkload interface {
	Cases() []repro.Case
	CasesInterruptedAt(at int64) []repro.Case
}

// Cases returns the statements that were running at the first panic, and the wrong results that
// the workload's checks have found.
func Cases(workload driver.Workload, panics []sim.Finding) (cases []repro.Case) {
	w, ok := workload.(sqlWorkload)
	if !ok {
		return nil
	}
	if len(panics) > 0 {
		cases = w.CasesInterruptedAt(int64(panics[0].At))
		for i := range cases {
			cases[i].Check = "panics"
		}
	}
	return append(cases, w.Cases()...)
}

// Failure is a run with wrong SQL results.
type Failure struct {
	Scenario string
	Seed     uint64
	Cases    []repro.Case
	Cluster  repro.Cluster
	// Open starts a healthy cluster on which candidate scripts are tried.
	Open func(repro.Cluster) (repro.Session, error)
}

// Reduce returns a script for the first case that needs neither faults nor concurrency.
func (f Failure) Reduce(o *harness.Outcome, folder string, hasTime func() bool) harness.Diagnosis {
	reducer := repro.Reducer{Open: f.Open, Rules: search.AllRules(), HasTime: hasTime}
	for _, c := range f.Cases[:min(len(f.Cases), maxCases)] {
		reduction, err := reducer.Reduce(c, f.Cluster)
		if err != nil {
			return noScript("The search for a script ended early: " + err.Error() + ".")
		}
		if reduction == nil {
			continue
		}
		file := filepath.Join(folder, ScriptName)
		reduction.Script.Comment = fmt.Sprintf("Reduced from scenario %s, seed %d, check %s.\n%.200s", f.Scenario, f.Seed, c.Check, firstLine(reduction.Why))
		script := &report.Script{File: file, Command: "simulate sql " + file, Text: reduction.Script.String(), Rules: reduction.Rules}
		dropUnreducedScript(o, c.Check)
		return harness.Diagnosis{Script: script, Blocks: describeReduction(reduction, script)}
	}
	return noScript("The failure needs faults, concurrency or a particular placement of ranges. It does not occur when one " +
		"session runs the committed statements, with their splits and statistics, on a healthy cluster with the same regions and knobs.")
}

// dropUnreducedScript shortens the first example of a check, which the reduced script replaces.
func dropUnreducedScript(o *harness.Outcome, check string) {
	for _, v := range o.Verdicts {
		if v.Check == check && len(v.Details) > 0 {
			v.Details[0] = strings.TrimPrefix(firstLine(v.Details[0]), "-- ")
		}
	}
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

func noScript(why string) harness.Diagnosis {
	return harness.Diagnosis{Blocks: []report.TextBlock{{Title: "No SQL script", Text: why}}}
}

func describeReduction(x *repro.Reduction, script *report.Script) []report.TextBlock {
	text := fmt.Sprintf("The failure needs no fault and no concurrency. This script reproduces it on %s, with %d of %s before it. "+
		"It exits with status 3 as long as the bug exists.", checker.Plural(x.Script.Cluster.Nodes(), "node"), len(x.Script.Setup), checker.Plural(x.Original, "statement"))
	if !x.Complete {
		text += " The reduction stopped early; a larger -budget may remove more."
	}
	blocks := []report.TextBlock{
		{Title: "Reduced SQL script", Text: text, Code: script.Command + "\n\n" + script.Text},
		{Title: "How the script fails", Code: x.Output},
		{Title: "Optimizer rules", Text: describeRules(x)},
	}
	for i, p := range x.Plans {
		title := "Plan of " + cmp.Or(p.Step, "the last statement")
		if p.Without != "" {
			title += " without " + p.Without
		}
		if same := slices.IndexFunc(x.Plans[:i], func(earlier repro.Plan) bool { return earlier.Text == p.Text }); same >= 0 {
			blocks = append(blocks, report.TextBlock{Title: title, Text: "The same as above for " + cmp.Or(x.Plans[same].Step, "the last statement") + "."})
		} else {
			blocks = append(blocks, report.TextBlock{Title: title, Code: p.Text})
		}
	}
	return blocks
}

func describeRules(x *repro.Reduction) string {
	switch {
	case x.Together:
		return fmt.Sprintf("No single rule is responsible, but the script passes with SET optimizer_rules_off = '%s'. "+
			"The bug is probably in code that these rules share.", strings.Join(x.Rules, ","))
	case len(x.Rules) == 1:
		return fmt.Sprintf("The script passes with SET optimizer_rules_off = '%s'. The bug is in that rule, or only its plan exposes it.", x.Rules[0])
	case len(x.Rules) > 1:
		return fmt.Sprintf("The script passes if optimizer_rules_off names any one of these rules: %s. The bug is in one of them, "+
			"or only their plan exposes it.", strings.Join(x.Rules, ", "))
	}
	return "The script also fails with each rule off, and with all of them off. Look at execution, functions and storage first."
}
