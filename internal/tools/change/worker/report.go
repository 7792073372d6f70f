package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"simulacrum/internal/host/cputime"
	"simulacrum/internal/tools/change/tap"
	"simulacrum/internal/tools/change/trial"
	"simulacrum/internal/verdict/report"
	"simulacrum/scenarios/runner"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// writeReport shrinks a failing run, and writes the folder of the result.
func writeReport(q trial.Request, finding *run.Finding) (*trial.Report, error) {
	request, deadline := requestOf(q.Trial), cputime.Used()+q.Report.Shrink
	rep := &trial.Report{Folder: q.Report.Out}
	if err := os.MkdirAll(rep.Folder, 0o777); err != nil {
		return nil, err
	}
	isSame := func(r *run.Result) bool {
		return slices.ContainsFunc(r.Findings, func(f run.Finding) bool { return f.IsLike(finding) })
	}
	if q.Fork == nil { // a shrinker would drop the fork
		shrunk, err := runner.Scenarios{}.Shrink(request, func() bool { return cputime.Used() < deadline }, isSame)
		if err != nil {
			return nil, err
		}
		request = run.Request{Scenario: filepath.Join(rep.Folder, "shrunk.toml"), Seed: q.Seed}
		if err := os.WriteFile(request.Scenario, []byte(shrunk.Text), 0o666); err != nil {
			return nil, err
		}
		rep.Shrunk = shrunk.Story
	}
	request.Out = rep.Folder
	result, err := run.Once(narrator{lines: q.Report.Lines}, request, false)
	if err != nil || result.Timeline == nil {
		return rep, err
	}
	rep.Timeline = result.Timeline.Short().String()
	for _, e := range result.Timeline.Entries {
		if e.Step != nil && e.Step.Kind == report.StepChange && !slices.Contains(rep.ProofLines, e.Source) {
			rep.ProofLines = append(rep.ProofLines, e.Source)
		}
	}
	if draft := draftDialogue(result.Timeline); draft != "" {
		rep.Dialogue = filepath.Join(rep.Folder, "dialogue.txt")
		err = os.WriteFile(rep.Dialogue, []byte(draft), 0o666)
	}
	return rep, err
}

// narrator is a run.Runner whose timelines show the changed lines.
type narrator struct {
	run.Runner // only Run is called
	lines      []trial.Line
}

// Run implements run.Runner.
func (n narrator) Run(q run.Request) (*run.Result, error) {
	setup, _, err := runner.Scenarios{}.Prepare(q)
	if err != nil {
		return nil, err
	}
	build := setup.Build
	setup.Build = func(r *harness.Run) (harness.Deployment, error) {
		tap.OnDecision = nil // a report repeats the run for other reasons too
		return build(r)
	}
	setup.NarrateChanges = func(r *harness.Run, emit func(report.TxnStep)) {
		tap.OnDecision = func(decision int) {
			line := n.lines[decision]
			emit(report.TxnStep{Kind: report.StepChange, Node: r.Sim.Executing(), Range: r.Sim.Range(), Source: line.Source, Text: "reaches " + strings.TrimSpace(line.Code)})
		}
	}
	defer func() { tap.OnDecision = nil }()
	start := cputime.Used()
	o, err := harness.Execute(setup, harness.OptionsOf(q))
	if err != nil {
		return nil, err
	}
	return harness.Conclude(q, o, cputime.Used()-start), nil
}
