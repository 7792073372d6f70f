package recheck

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

const (
	// minRuns is the least number of fresh seeds for the answer "gone", however high the rate was. Two
	// passes refute a rate of 100 %, but half a fix would often have them too.
	minRuns = 30
	// patience is how many times the expected number of runs a search makes before it calls a file stale.
	patience = 2
	// An unrelated change may lower a rate by the factor rarerBy, and half a fix by halfFixRarerBy. If they
	// have the time, runs of the reduced form continue until they exclude the first, and the sweep the second.
	rarerBy, halfFixRarerBy = 4, 10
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
	// The rate is refuted by neededRuns, of which needed count. The circumstances were chosen from the
	// former runs, which biases the rate among them. The rate among all runs has no such bias.
	needed, neededRuns int
	wanted, limit      int // counted runs that end the search, and runs after which it gives up

	runs, counted int
	seen          map[string]int // the number of runs with each circumstance
	// undecided runs had a check without a result, and whyUndecided describes one of them.
	undecided    int
	whyUndecided string
	// vacuous runs tested too little, and whyVacuous describes one of them.
	vacuous    int
	whyVacuous string
	doubts     doubtTally
	// gaps are the obligations that no judged run has met in full, as the first one reports them.
	gaps []run.Obligation
}

// newEvidence returns the evidence against a rate of the failure o, or nil unless that rate is above
// zero. isWaived reports whether a circumstance or a doubt is exempt.
func newEvidence(o *spec.Origin, r *spec.Rate, isWaived func(name string) bool) *evidence {
	if r == nil || r.Failed == 0 {
		return nil
	}
	e := &evidence{checks: checksOf(o), failed: r.Failed, among: r.Reached, seen: map[string]int{}}
	e.eachRun, e.someRun = slices.DeleteFunc(slices.Clone(r.EachRun), isWaived), slices.DeleteFunc(slices.Clone(r.SomeRun), isWaived)
	e.waived = slices.DeleteFunc(slices.Concat(r.EachRun, r.SomeRun), func(name string) bool { return !isWaived(name) })
	if len(e.eachRun) < len(r.EachRun) { // runs now count that the former rate has left out
		e.among = r.Runs
	}
	e.doubts = doubtTally{failure: o, former: r, isWaived: isWaived}
	e.bound = lowerBound(e.failed, e.among)
	e.needed = passesNeeded(e.failed, e.among)
	e.neededRuns = passesNeeded(e.failed, r.Runs)
	e.aimBelow(r, rarerBy)
	return e
}

// aimBelow makes the search continue until it has excluded the former rate divided by a factor.
func (e *evidence) aimBelow(former *spec.Rate, factor int) {
	e.wanted = passesNeeded(e.failed, factor*e.among)
	e.limit = patience * max(minRuns, e.wanted*former.Runs/e.among)
}

// add counts a run with a fresh seed that does not have the failure, and records its doubts.
// What a vacuous run reached does not count.
func (e *evidence) add(t *Trial) {
	c := circumstancesOf(t)
	e.runs++
	for _, name := range e.doubts.add(t.Result) {
		if !slices.Contains(e.waived, name) {
			e.waived = append(e.waived, name)
		}
	}
	if why := e.missingVerdict(t); why != "" {
		e.undecided++
		e.whyUndecided = fmt.Sprintf("seed %d: %s", t.Result.Seed, why)
	} else if isVacuous(t.Result) {
		e.vacuous++
		e.whyVacuous = fmt.Sprintf("seed %d: %s", t.Result.Seed, describeOutcome(t.Result))
		return
	} else if c.counts(t.Result, e.eachRun) {
		e.counted++
	}
	for name := range c {
		e.seen[name]++
	}
	e.updateGaps(t.Result)
}

// updateGaps removes the gaps that a run has closed.
func (e *evidence) updateGaps(r *run.Result) {
	if e.runs-e.vacuous == 1 {
		e.gaps = slices.Clone(r.Obligations)
	}
	e.gaps = slices.DeleteFunc(e.gaps, func(gap run.Obligation) bool {
		return slices.ContainsFunc(r.Obligations, func(ob run.Obligation) bool { return ob.Status == run.StatusMet && ob.Title() == gap.Title() })
	})
}

// missingVerdict returns why a run is undecided, or "" if it is not.
func (e *evidence) missingVerdict(t *Trial) string {
	if i := slices.IndexFunc(t.Skipped, func(check string) bool { return slices.Contains(e.checks, check) }); i >= 0 {
		return t.Skipped[i] + " was skipped"
	}
	r := t.Result
	if why := t.gaveUp(e.checks); why != "" || isDecided(r) {
		return why
	}
	return describeOutcome(r)
}

// describeOutcome returns the outcome of a run, with the first verdict that accounts for it.
func describeOutcome(r *run.Result) string {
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

// mayHideFailures reports whether runs with a doubt, or undecided ones, could be the former failures.
// A check that searches gives up most often on the histories that violate it, so those runs are no random sample.
func (e *evidence) mayHideFailures() bool {
	if e.doubts.objection(e.runs) != nil {
		return true
	}
	return e.undecided > 0 && chanceOfFewer(e.undecided+1, e.counted+e.undecided, e.bound) > risk
}

// awaitsFreshSeeds reports whether a quick search could answer "gone", but has not made enough runs for it.
func (e *evidence) awaitsFreshSeeds() bool {
	return e.needed <= maxQuickRuns && e.runs < e.needed
}

// isHopeless reports whether so few runs have counted that the search gives up.
func (e *evidence) isHopeless() bool {
	makesNoProgress := e.counted == 0 || e.mayHideFailures()
	return e.runs >= e.limit || makesNoProgress && e.runs >= patience*max(minRuns, e.neededRuns)
}

// isComplete reports whether more runs are pointless.
func (e *evidence) isComplete() bool {
	if e.isHopeless() {
		return true
	}
	hasEnoughRuns := e.judged() >= max(minRuns, e.neededRuns) && e.counted >= e.wanted
	return hasEnoughRuns && len(e.unreached()) == 0
}

// judged returns the number of runs that were neither vacuous nor undecided.
func (e *evidence) judged() int { return e.runs - e.vacuous - e.undecided }

// refutesRate reports whether the runs show that the former rate no longer holds. e may be nil.
func (e *evidence) refutesRate() bool {
	if e == nil || e.mayHideFailures() {
		return false
	}
	return len(e.unreached()) == 0 && e.counted >= e.needed && e.judged() >= e.neededRuns
}

// isStale reports whether enough runs were made, but some circumstance was in none of them.
func (e *evidence) isStale() bool { return len(e.unreached()) > 0 && e.judged() >= e.neededRuns }

// describe returns the counts, and what keeps them from refuting the former rate.
func (e *evidence) describe() string {
	text := fmt.Sprintf("%d of %d fresh seeds reached the circumstances of the failure, and none failed. Before, %d of %d such runs failed.",
		e.counted, e.runs, e.failed, e.among)
	if e.refutesRate() {
		return text
	}
	if e.vacuous > 0 {
		text += fmt.Sprintf("\n%d were vacuous, which is no evidence. One is\n  %s", e.vacuous, e.whyVacuous)
	}
	switch doubt := e.doubts.objection(e.runs); {
	case doubt != nil:
		text += "\n" + doubt.String()
	case e.mayHideFailures():
		text += fmt.Sprintf("\nBut %d had no verdict, and may have the failure. One is\n  %s", e.undecided, e.whyUndecided)
	case e.isStale():
		text += "\nIt is stale. Every failure had these, and no fresh seed has them:\n  " + strings.Join(e.unreached(), "\n  ") +
			"\nIf only the bug caused one, add it to waived in a file from keep. Otherwise restore the bug, and keep a new failure."
	case e.isHopeless() || e.vacuous > e.judged():
		text += fmt.Sprintf("\nIt is stale. An answer needs %d runs that are judged and have all of these:", e.needed)
		for _, name := range e.eachRun {
			text += fmt.Sprintf("\n  %s (in %d)", name, e.seen[name])
		}
	case e.neededRuns > maxRuns:
		text += "\nThat rate is too low to refute. Run keep with the failing build and a larger -budget, to measure more failures."
	default:
		text += fmt.Sprintf("\nThe budget ended first. Refuting that rate needs %d seeds, and %d in the circumstances.", e.neededRuns, e.needed)
	}
	return text
}
