package sweep

import (
	"slices"
	"strings"

	"simulacrum/simtest/run"
)

// Enumerator is implemented by a run.Runner whose seeds can stand for the cases of a list, such as
// the commits of a suite. Random seeds are a sample, which a budget may cut short. A list is not.
type Enumerator interface {
	// Enumerates reports whether the sweep needs all of its seeds to pass.
	Enumerates() bool
}

// missingRuns returns the unmet obligations to make the planned runs. A shard has none, because the
// command without -shard makes what the shards left out, and gives the verdict.
func (s *sweeping) missingRuns(sum *summary) []run.Obligation {
	made, planned := s.results.made(), s.trials.size()
	if s.trials.sharded || made >= planned || s.failedFast {
		return nil
	}
	names := s.scenarioNames()
	enumerator, ok := s.runner.(Enumerator)
	switch {
	case s.stopped:
		return []run.Obligation{run.PlannedRuns(names, made, planned, "run the command again")}
	case s.opts.Jobs == 0 && s.opts.Budget == 0:
		return []run.Obligation{run.PlannedRuns(names, made, planned, "run the command without -jobs 0")}
	case ok && enumerator.Enumerates():
		return []run.Obligation{run.PlannedRuns(names, made, planned, "each tests another case, so raise -budget or drop it")}
	case names == allScenarios, s.opts.Shuffle != nil:
		return nil // the user asked for a sample of the scenarios too
	}
	var missing []run.Obligation
	for _, name := range s.opts.Scenarios {
		if !slices.ContainsFunc(sum.Scenarios, func(t tally) bool { return t.Scenario == name && t.Runs > 0 }) {
			missing = append(missing, run.PlannedRuns(name, 0, planned/len(s.opts.Scenarios), "raise -budget"))
		}
	}
	return missing
}

const allScenarios = "all"

// scenarioNames returns the value of -scenario that selects the sweep's scenarios.
func (s *sweeping) scenarioNames() string {
	if len(s.opts.Scenarios) > 1 && slices.Equal(s.opts.Scenarios, run.AllScenarios(s.runner)) {
		return allScenarios
	}
	return strings.Join(s.opts.Scenarios, ",")
}

// account returns the account of a summary whose runs have been judged.
func (s *sweeping) account(sum *summary) run.Account {
	if s.trials.size() == 0 { // more shards than runs
		return run.NoVerdict()
	}
	var a run.Account
	a.Add(sum.Exit)
	a.Require(s.missingRuns(sum)...)
	return a
}
