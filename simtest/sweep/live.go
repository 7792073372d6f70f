package sweep

import "simulacrum/simtest/run"

// LiveRunner is a run.Runner whose runs take input from outside programs, so that a scenario and a
// seed do not repeat them. A sweep of such runs needs a new folder, or it would reuse stale results,
// and at most MaxLiveRuns runs.
type LiveRunner interface {
	run.Runner
	// Command returns the command line that starts the sweep again.
	Command() string
	// ReplayCommand returns the command line that replays the recording of a failed run.
	ReplayCommand(seed uint64) string
	// Explain returns the lines that describe a failed run, in addition to its verdicts.
	Explain(r *run.Result) string
}

// MaxLiveRuns is the size of the largest sweep that does not repeat failed runs for their reports.
const MaxLiveRuns = manyRuns - 1

// maxExplained is the number of failures whose explanation is printed. JUnit files have all.
const maxExplained = 5

// explanation returns what a LiveRunner adds to the verdicts of a failed run.
func (s *sweeping) explanation(r *run.Result) string {
	if live, ok := s.runner.(LiveRunner); ok {
		return live.Explain(r)
	}
	return ""
}
