package sweep

import (
	"slices"

	"simulacrum/simtest/run"
)

// reportKind is how much a failing run writes.
type reportKind uint8

const (
	noReport    reportKind = iota
	briefReport            // see run.Request.Brief
	fullReport
)

// groupedScenarios returns the scenarios with guest programs. A full report executes its run up to three
// more times, which takes them many seconds. So only the smallest run of each finding gets one,
// at the end of the sweep. A search and a sweep by blocks have their own rules.
func (s *sweeping) groupedScenarios() []string {
	if s.search != nil || s.trials.blocked || s.opts.First == s.opts.Last {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(s.opts.Scenarios), func(scenario string) bool { return s.describe(scenario).GuestBuild == "" })
}

// isGrouped reports whether a run shares a full report with the others of its signature.
func (t *trials) isGrouped(r *run.Result) bool {
	return r.Violated() && slices.Contains(t.grouped, r.Scenario)
}

// firstReport returns what the first execution of a trial writes.
func (s *sweeping) firstReport(t trial) reportKind {
	switch {
	case s.opts.Real:
		return fullReport
	case s.trials.sharded, s.trials.blocked:
		return noReport
	case slices.Contains(s.trials.grouped, t.Scenario):
		return briefReport
	}
	return fullReport
}
