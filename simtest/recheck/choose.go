package recheck

import (
	"cmp"
	"slices"

	"simulacrum/simtest/spec"
)

const (
	// failuresPerStage is how many more failures some candidate needs before the worse half is dropped.
	// A single one may be luck.
	failuresPerStage = 2
	// maxPasses ends the comparison of candidates that are quick but never fail.
	maxPasses = 200
	// sampledFailures is the number of failures of the best candidate that keep repeats as whole runs.
	sampledFailures = 6
	// The cost of a run is its events, plus setupEvents for its start and its checks.
	setupEvents = 1000
	// fallbackWeight keeps a few lucky runs from preferring a whole workload to its narrowed forms.
	fallbackWeight = 0.3
	// A stray run weighs as much as strayWeight failures, since it can keep a recheck from answering "gone".
	strayWeight = 4
)

// candidate is a form of the failing subject, with the runs that it has had.
type candidate struct {
	subject Subject
	failed  int
	// firstFailures has up to sampledFailures trials.
	firstFailures []*Trial
	cost          uint64 // of all runs
	// stray counts the runs with an error, without a result, or with a violation of another kind.
	stray int
}

// choose returns the form that fails most often for its cost, or the first if none fails. It uses
// successive halving: the forms run in turn, and each stage drops the worse half.
func choose(forms []Subject, failure *spec.Origin, b Budget) *candidate {
	var left []*candidate
	for _, form := range forms {
		left = append(left, &candidate{subject: form})
	}
	seed, goal := uint64(choosingSeeds), failuresPerStage
	for pass := 0; pass < maxPasses && len(left) > 1; pass++ {
		b.runJobs("comparing reduced forms", len(left), func(i int) job {
			seed++
			return job{left[i].subject, seed, func(t *Trial, err error) bool {
				left[i].count(t, err, failure)
				return true
			}}
		})
		slices.SortStableFunc(left, func(a, b *candidate) int { return cmp.Compare(b.score(), a.score()) })
		if left[0].failed >= goal {
			left = left[:(len(left)+1)/2]
			goal += failuresPerStage
		}
	}
	return left[0]
}

// count adds a run, or the error with which the system refused it. A run without a verdict is stray
// whether it was whole or cut, since a recheck treats both as undecided.
func (c *candidate) count(t *Trial, err error, failure *spec.Origin) {
	if err != nil {
		c.stray++
		return
	}
	r := t.Result
	c.cost += r.Events + setupEvents
	hasNoVerdict := !isDecided(r) || t.gaveUp(checksOf(failure)) != ""
	isOtherKind := r.Violated() && r.Outcome != failure.Outcome
	switch {
	case r.FailsLike(failure):
		c.failed++
		if c.failed <= sampledFailures {
			c.firstFailures = append(c.firstFailures, t)
		}
	case hasNoVerdict || isOtherKind:
		c.stray++
	}
}

// score returns the failures for each unit of cost. It is negative if there were only stray runs.
func (c *candidate) score() float64 {
	if c.failed == 0 {
		return -float64(c.stray)
	}
	failed := float64(c.failed)
	// The added 1 discounts a cheap form whose few failures may be luck.
	trust := failed / (failed + 1 + strayWeight*float64(c.stray))
	if s, ok := c.subject.(*scenario); ok && s.isFallback {
		trust *= fallbackWeight
	}
	return trust * failed / float64(c.cost)
}
