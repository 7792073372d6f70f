package recheck

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// doubtsAbout returns the doubts of a run that concern a failure.
func doubtsAbout(failure *spec.Origin, r *run.Result) []run.Doubt {
	return slices.DeleteFunc(slices.Clone(r.Doubts), func(d run.Doubt) bool {
		concernsCheck := d.Check == "" || slices.Contains(checksOf(failure), d.Check)
		return !concernsCheck || !strings.Contains(failure.Reason, d.Reason)
	})
}

// doubtCount is the number of passing runs with one doubt, and the first of them.
type doubtCount struct {
	run.Doubt
	seed uint64
	runs int
	// formerShare is an upper bound on the share of the former runs that had it, or 0 if none did.
	formerShare float64
}

// String returns an example of the doubt, and the remedy.
func (d *doubtCount) String() string {
	return fmt.Sprintf("But %d may hide the failure. One is\n  seed %d: %s\nIf that is intended, add %q to waived in a file from keep.",
		d.runs, d.seed, d.Text, d.Name)
}

// doubtTally compares the doubts of passing runs with those of the failing build.
type doubtTally struct {
	failure  *spec.Origin
	former   *spec.Rate
	isWaived func(name string) bool
	counts   []*doubtCount
}

// add counts the doubts of a run, and returns the names of those that the user has waived.
func (t *doubtTally) add(r *run.Result) (waived []string) {
	for _, d := range doubtsAbout(t.failure, r) {
		i := slices.IndexFunc(t.counts, func(c *doubtCount) bool { return c.Name == d.Name })
		switch {
		case t.isWaived(d.Name):
			waived = append(waived, d.Name)
		case i >= 0:
			t.counts[i].runs++
		default:
			c := &doubtCount{Doubt: d, seed: r.Seed, runs: 1}
			if n := t.former.Doubts[d.Name]; n > 0 {
				c.formerShare = 1 - lowerBound(t.former.Runs-n, t.former.Runs)
			}
			t.counts = append(t.counts, c)
		}
	}
	return waived
}

// objection returns a doubt that forbids the answer "gone" after so many runs, or nil. One symptom
// does. Any other event must have become more frequent, since the former rate already reflects it. It must
// also be frequent enough to account for the former failures.
func (t *doubtTally) objection(runs int) *doubtCount {
	for _, d := range t.counts {
		hasRisen := float64(d.runs) > d.formerShare*float64(runs)
		if d.Symptom || hasRisen && chanceOfFewer(d.runs+1, runs, lowerBound(t.former.Failed, t.former.Runs)) > risk {
			return d
		}
	}
	return nil
}
