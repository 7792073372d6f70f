package sweep

import (
	"fmt"
	"slices"

	"simulacrum/simtest/cli/output"
	"simulacrum/simtest/internal/analysis"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
)

// streamedLines records which JSON lines were printed before the end of the sweep.
type streamedLines struct {
	trials map[trial]bool
	kinds  map[string]bool // of failures, in a sweep by blocks
}

// stream prints the JSON line of a run that has just ended, if the sweep is shuffled. Other sweeps
// print their lines at the end, in order. The caller holds s.mu.
func (s *sweeping) stream(t trial, r *run.Result) (err error) {
	if !s.opts.JSON || s.opts.Shuffle == nil {
		return nil
	}
	if s.streamed.trials == nil {
		s.streamed = streamedLines{map[trial]bool{}, map[string]bool{}}
	}
	if s.trials.blocked {
		kind := fmt.Sprint(r.Scenario, r.Exit, shrink.FailedChecks(r))
		if r.Exit == run.ExitOK || s.streamed.kinds[kind] {
			return nil
		}
		if s.streamed.kinds[kind] = true; !s.trials.sharded { // the line names the run's report
			s.mu.Unlock()
			r, err = s.make(t, nil, fullReport)
			if s.mu.Lock(); err != nil || s.stopped {
				return err
			}
		}
	}
	s.streamed.trials[t] = true
	return output.JSON(s.console.Out, r, "")
}

// printLines prints the JSON lines that stream has not, and then the summary. A sweep by blocks has
// lines only for the first failure of each kind.
func (s *sweeping) printLines(sum *summary) error {
	runs := sum.runs
	if s.trials.blocked {
		runs = sum.failures
	}
	for _, r := range runs {
		if s.streamed.trials[s.trialOf(r)] {
			continue
		}
		if err := output.JSON(s.console.Out, r, ""); err != nil {
			return err
		}
	}
	sum.Unused = unusedSections(s.coverageCatalog(sum), sum.Unreached)
	sum.Filled = sum.reportSpaces()
	return s.printSummaryLine(sum)
}

// printSummaryLine prints the summary as JSON, with the matrix in place of the evidence for it.
func (s *sweeping) printSummaryLine(sum *summary) error {
	shown := *sum
	shown.Matrix, shown.Scenarios = s.document(sum).Matrix, slices.Clone(sum.Scenarios)
	shown.Untested = s.document(sum).Untested()
	for i := range shown.Scenarios {
		shown.Scenarios[i].Evidence = analysis.Evidence{}
	}
	return output.JSON(s.console.Out, &shown, "")
}
