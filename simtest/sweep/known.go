package sweep

import (
	"fmt"
	"maps"
	"slices"

	"simulacrum/checker"
	"simulacrum/simtest/run"
)

// known returns the findings that a scenario or the flags name as known.
func (s *sweeping) known(scenario string) run.Known {
	return s.opts.Known.With(s.describe(scenario).Known...)
}

// isNewFailure reports whether a run fails the sweep, which its known findings do not.
func (s *sweeping) isNewFailure(r *run.Result) bool {
	return s.known(r.Scenario).Exit(r) != run.ExitOK
}

// newFailures returns the failed runs that fail the sweep.
func (s *sweeping) newFailures(sum *summary) []*run.Result {
	return slices.DeleteFunc(slices.Clone(sum.failures), func(r *run.Result) bool { return !s.isNewFailure(r) })
}

// excuseKnown marks the known findings of a summary, and takes them out of its exit code. It also lists
// the entries that match no anomaly.
func (s *sweeping) excuseKnown(sum *summary) {
	exit := sum.ExitWithoutFindings
	var seen []string
	for _, t := range sum.Scenarios {
		t.revealConsequences(s.known(t.Scenario))
		for signature, g := range t.Groups {
			seen = append(append(seen, g.Name), g.Consequences...)
			g.Known = g.Name != "" && s.known(t.Scenario).Has(g.Name)
			t.Groups[signature] = g
			if g.Known {
				sum.hasKnown = true
			} else {
				exit = run.Gravest(exit, g.Smallest.Exit)
			}
		}
	}
	if sum.hasKnown {
		sum.Exit = exit
	}
	if s.trials.sharded { // other shards may have them
		return
	}
	for _, t := range sum.Scenarios {
		for _, entry := range s.known(t.Scenario) {
			if !slices.ContainsFunc(seen, run.Known{entry}.Has) && !slices.Contains(sum.KnownNotSeen, entry) {
				sum.KnownNotSeen = append(sum.KnownNotSeen, entry)
			}
		}
	}
}

// revealConsequences makes findings of the distinct consequences of known findings, and removes all others.
func (t *tally) revealConsequences(known run.Known) {
	for _, signature := range slices.Sorted(maps.Keys(t.Groups)) {
		g := t.Groups[signature]
		if g.Follows == "" {
			continue
		}
		if delete(t.Groups, signature); known.Has(g.Follows) && !known.Has(g.Name) {
			own := signatureOfFinding(&run.Finding{Exit: g.Smallest.Exit, Name: g.Name})
			t.Groups[own] = t.Groups[own].plus(g)
		}
	}
}

// absentKnown returns a sentence for each known finding that no run had.
func (sum *summary) absentKnown() (sentences []string) {
	for _, entry := range sum.KnownNotSeen {
		sentences = append(sentences, fmt.Sprintf("the known finding %q did not occur in %s: it is fixed, rare, or has another name now",
			entry, checker.Plural(sum.Runs, "run")))
	}
	return sentences
}
