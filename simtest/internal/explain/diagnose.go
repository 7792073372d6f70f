package explain

import "simulacrum/simtest/harness"

// diagnosePercent is the part of the budget that a system may use for its own explanation. A system
// that cannot reproduce the violation finds that out with its first few simulations, and leaves
// the time to the other steps.
const diagnosePercent = 90

// diagnose returns the system's own explanation of a failing run, if the system has one.
func (e *explainer) diagnose(t trial) harness.Diagnosis {
	system := t.outcome.Reporter
	if system == nil {
		return harness.Diagnosis{}
	}
	e.progress.begin("reproducing the violation outside the run")
	deadline := e.deadline(diagnosePercent)
	return system.Diagnose(t.outcome, e.scriptFolder(), func() bool {
		e.progress.countRun()
		return e.hasTime(deadline)
	})
}
