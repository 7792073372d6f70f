package harness

import "simulacrum/internal/verdict/report"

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
