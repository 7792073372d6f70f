package harness

import (
	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/verdict/figures"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/simtest/run"
)

// SummarizeRecorded returns the verdicts on a history that another test has recorded, in the form
// of a run's result. Its Events are the history's operations.
func SummarizeRecorded(file string, h *history.History, verdicts []checker.Verdict, waived checker.Waivers) *run.Result {
	o := &Outcome{Setup: &Setup{}, History: h, Verdicts: verdicts}
	out := &run.Result{Scenario: file, Events: uint64(len(h.Ops)), Operations: figures.Run{History: h, FirstFault: history.Never}.Figures().Operations, Permitted: guarantee.CountPermitted(verdicts)}
	out.Circumstances = checker.RecordedCircumstances(h)
	o.addVerdicts(out)
	out.Sensitivity = checker.Sensitivities(verdicts)
	out.ShowRemarks(checker.Remarks{}.With(verdicts...), waived)
	out.Judge()
	out.Sketch = o.sketch(out)
	if out.Exit != run.ExitOK {
		out.Chart = o.latencyChart()
	}
	return out
}
