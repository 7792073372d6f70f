package sweep

import (
	"fmt"
	"strings"

	"simulacrum/simtest/run"
)

// tellGitHub reports the sweep to a job of GitHub Actions: an annotation for the first failures that
// are not known, and the short form of the analysis as the job's summary.
func (s *sweeping) tellGitHub(sum *summary) {
	g := s.console.GitHub
	if g == nil {
		return
	}
	for _, r := range shown(representatives(s.newFailures(sum))) {
		_, why := reasons(r)
		g.Error(s.console.Err, fmt.Sprintf("%s, seed %d: %s", r.Scenario, r.Seed, outcomeOf(r)), why+s.reproduce(r))
	}
	for _, d := range sum.Differing {
		g.Error(s.console.Err, run.Outcomes[run.ExitNotDeterministic], d)
	}
	for _, t := range sum.Scenarios {
		if len(t.Missing) > 0 {
			g.Error(s.console.Err, t.Scenario+": vacuous", fmt.Sprintf("never in %d runs: %s", t.Runs, strings.Join(t.Missing, ", ")))
		}
	}
	if err := g.Summarize(s.document(sum).Markdown()); err != nil {
		fmt.Fprintln(s.console.Err, "simulate: the summary of the step is missing:", err)
	}
}
