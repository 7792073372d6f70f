package harness

import "simulacrum/internal/verdict/report"

// Diagnoser is a Reporter that can explain a violation in the terms of its own system. -explain
// calls it on the original run, before any other step.
type Diagnoser interface {
	// Diagnose may execute further simulations while hasTime returns true. folder is where the
	// files of Reporter.Report will be written if the diagnosis is complete.
	Diagnose(o *Outcome, folder string, hasTime func() bool) Diagnosis
}

// Diagnosis is a system's own part of an explanation.
type Diagnosis struct {
	Blocks []report.TextBlock
	// Script is set if the violation was reproduced without the run. Faults and timing are then
	// irrelevant, so -explain skips its other steps and reports the original run.
	Script *report.Script
	// Machines, if not nil, are those that run the code under test, such as the clients with a user's
	// SQL. The explanation then omits the events and disks of all others.
	Machines []string
}

// Annotator is a Reporter that adds to the details of violations, possibly by further simulations.
// It is not called for the trials of a shrinker.
type Annotator interface {
	Annotate(o *Outcome)
}
