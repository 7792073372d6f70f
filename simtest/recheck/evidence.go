package recheck

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"simulacrum/simtest/internal/fisher"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

const (
	// minRuns is the least number of fresh seeds that a search tries if it has the time, however high the rate was.
	minRuns = 30
	// patience is how many times the expected number of runs a search makes before it calls a file stale.
	patience = 4
	// rarerBy is the factor by which an unrelated change may lower the rate. A search that has the time
	// continues until it has excluded that rate too.
	rarerBy = 4
	// maxQuickRuns is about the most runs that a search makes in its default budget.
	maxQuickRuns = 300
)

// evidence counts passing runs against a former failure rate.
type evidence struct {
	eachRun, someRun []string
	waived           []string
	checks           []string // of the failure
	// failed of among comparable runs failed before, and bound is the lower bound on that rate.
	failed, among int
	bound         float64
	needed        int // counted runs for the answer "gone"
	wanted, limit int // counted runs that end the search, and runs after which it gives up

	runs, counted int
	seen          map[string]int // the number of runs with each circumstance
	// undecided runs had a check without a result, and whyUndecided describes one of them.
	undecided    int
	whyUndecided string
}

// newEvidence returns nil if the origin has no rate above zero. isObsolete reports whether a circumstance no
// longer applies.
func newEvidence(o *spec.Origin, isObsolete func(name string) bool) *evidence {
	if o == nil || o.Rate == nil || o.Rate.Failed == 0 {
		return nil
	}
	r := o.Rate
	e := &evidence{checks: checksOf(o), failed: r.Failed, among: r.Reached, seen: map[string]int{}}
	isWaived := func(name string) bool { return slices.Contains(r.Waived, name) || isObsolete(name) }
	e.eachRun, e.someRun = slices.DeleteFunc(slices.Clone(r.EachRun), isWaived), slices.DeleteFunc(slices.Clone(r.SomeRun), isWaived)
	e.waived = slices.DeleteFunc(slices.Concat(r.EachRun, r.SomeRun), func(name string) bool { return !isWaived(name) })
	if len(e.eachRun) < len(r.EachRun) { // runs now count that the former rate has left out
		e.among = r.Runs
	}
	e.bound = lowerBound(e.failed, e.among)
	e.needed = passesNeeded(e.failed, e.among)
	e.wanted = passesNeeded(e.failed, rarerBy*e.among)
	e.limit = patience * max(minRuns, e.wanted*r.Runs/e.among)
	return e
}

// add counts a run with a fresh seed that does not have the failure.
func (e *evidence) add(t *Trial) {
	c := circumstancesOf(t)
	e.runs++
	if why := e.missingVerdict(t); why != "" {
		e.undecided++
		e.whyUndecided = fmt.Sprintf("seed %d: %s", t.Result.Seed, why)
	} else if c.counts(t.Result, e.eachRun) {
		e.counted++
	}
	for name := range c {
		e.seen[name]++
	}
}

// missingVerdict returns why a run is undecided, or "" if it is not.
func (e *evidence) missingVerdict(t *Trial) string {
	r := t.Result
	if why := t.gaveUp(e.checks); why != "" || isDecided(r) {
		return why
	}
	if i := slices.IndexFunc(r.Verdicts, func(v run.Verdict) bool { return v.Exit() == r.Exit }); i >= 0 {
		return fmt.Sprintf("%s: %s: %s", r.Outcome, r.Verdicts[i].Check, r.Verdicts[i].Summary)
	}
	return cmp.Or(r.Outcome, "no outcome")
}

// gaveUp describes one of the checks that had no result on a run that was cut, or returns "". Such a run
// is vacuous, and not unknown. Other checks may lack a result only because they need the end of the run.
func (t *Trial) gaveUp(checks []string) string {
	for _, v := range t.Result.Verdicts {
		if t.details != nil && slices.Contains(checks, v.Check) && slices.Contains(t.details.outcome.GaveUp, v.Check) {
			return v.Check + ": " + v.Summary
		}
	}
	return ""
}

// unreached returns the circumstances that no run has had.
func (e *evidence) unreached() []string {
	return slices.DeleteFunc(slices.Concat(e.eachRun, e.someRun), func(name string) bool { return e.seen[name] > 0 })
}

// mayHideFailures reports whether the undecided runs could be the former failures. A check that searches
// gives up most often on the histories that violate it, so those runs are no random sample.
func (e *evidence) mayHideFailures() bool {
	return e.undecided > 0 && chanceOfFewer(e.undecided+1, e.counted+e.undecided, e.bound) > risk
}

// awaitsFreshSeeds reports whether a quick search could answer "gone", but has not made enough runs for it.
func (e *evidence) awaitsFreshSeeds() bool {
	return e.needed <= maxQuickRuns && e.runs < e.needed
}

// isComplete reports whether more runs are pointless.
func (e *evidence) isComplete() bool {
	if e.runs >= e.limit {
		return true
	}
	hasEnoughRuns := e.runs >= minRuns && e.counted >= e.wanted
	return hasEnoughRuns && len(e.unreached()) == 0
}

// conclude fills in the answer of a search without a violation.
func (e *evidence) conclude(r *Report) {
	needed := e.needed
	r.Reached, r.FormerFailed, r.FormerRuns = e.counted, e.failed, e.among
	counts := fmt.Sprintf("%d of %d fresh seeds reached the circumstances of the failure, and none failed.\nBefore, %d of %d such runs failed, so the rate was at least %.3g%%.",
		e.counted, e.runs, e.failed, e.among, math.Floor(1e5*e.bound)/1e3)
	switch unreached := e.unreached(); {
	case e.mayHideFailures():
		r.Reason = fmt.Sprintf("%s\nBut %d had no verdict, and may have the failure. One is\n  %s", counts, e.undecided, e.whyUndecided)
	case len(unreached) == 0 && e.counted >= needed:
		r.Answer, r.Confidence = Gone, fisher.Confidence
		r.Reason = fmt.Sprintf("%s\nThe confidence is %.0f%%.", counts, 100*r.Confidence)
	case len(unreached) > 0 && e.runs >= needed:
		r.Unreached = unreached
		r.Reason = fmt.Sprintf("The run is stale. Every failure had these, and none of %d fresh seeds has them:\n  %s\n"+
			"If only the bug caused one, add it to waived in a file from keep. Otherwise restore the bug, and keep a new failure.", e.runs, strings.Join(unreached, "\n  "))
	case e.runs >= e.limit:
		r.Reason = fmt.Sprintf("The run is stale. %s\nAn answer needs %d runs that are judged and have all of these:", counts, needed)
		for _, name := range e.eachRun {
			r.Reason += fmt.Sprintf("\n  %s (in %d)", name, e.seen[name])
		}
	case needed > maxRuns/2:
		r.Reason = fmt.Sprintf("%s\nAn answer would need %d. Run keep with the failing build and a larger -budget, to raise the rate.", counts, needed)
	default:
		r.Reason = fmt.Sprintf("%s\nAn answer needs %d, and so a larger budget.", counts, needed)
	}
}
