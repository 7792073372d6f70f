package recheck

import (
	"maps"
	"slices"
	"time"

	"simulacrum/internal/verdict/report"
	"simulacrum/simtest/internal/decisive"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

const (
	// futuresPerPoint is the number of forks at an event. The one that is searched for symptoms gets moreFutures.
	futuresPerPoint, moreFutures = 4, 24
	// futureSlack is how much later than the failing run a future may have its violation.
	futureSlack = 10 * time.Second
	// minControls and maxControls limit the forks at the first event with which a symptom is compared. With
	// fewer, a second bug could be absent from them and yet latent in the failing run more than once in 100.
	minControls, maxControls = 36, 72
)

// forker runs other futures of a failing trial.
type forker struct {
	failing *Trial
	failure *spec.Origin
	budget  Budget
	forks   uint64
	// futures has the results at each event.
	futures map[uint64]*futures
}

// futures are the forks at one event.
type futures struct {
	report.CurvePoint
	// others counts the signatures of the futures that have only another violation.
	others map[string]int
}

// isDoomed reports whether at least three quarters of the futures have a violation.
func (f *futures) isDoomed() bool {
	return f.Event > 1 && f.Total >= futuresPerPoint && 4*(f.Failed+f.Other) >= 3*f.Total
}

// findSymptoms returns the other signatures with which the cause of a failure can end a run. It forks
// the failing run of a scenario, as -explain does. It skips a workload of separate cases, which is
// narrowed to the failing one instead.
func findSymptoms(failing *Trial, failure *spec.Origin, b Budget) []string {
	s, isScenario := failing.Subject.(*scenario)
	canFork := isScenario && failing.details != nil
	if !canFork || !b.hasTime() || failing.details.narrow(s.spec.Clone(), 0) {
		return nil
	}
	failing = cutShort(failing, func(t *Trial) bool { return t.Result.FailsLike(failure) })
	last := failing.details.violationEvent()
	if last <= 1 {
		return nil
	}
	f := &forker{failing: failing, failure: failure, budget: b.share(40), futures: map[uint64]*futures{}}
	search := &decisive.Search{WrongAt: last, Last: last, Exact: true, Measure: func(event uint64) report.CurvePoint {
		return f.fork(event, futuresPerPoint).CurvePoint
	}}
	if w, found := search.Run(); !found || w.From <= 1 {
		return nil
	}
	f.budget = b // half a comparison of symptoms is of no use
	return f.symptoms()
}

// fork adds n futures at an event, or fewer if the time ends.
func (f *forker) fork(event uint64, n int) *futures {
	if f.futures[event] == nil {
		f.futures[event] = &futures{CurvePoint: report.CurvePoint{Event: event}, others: map[string]int{}}
	}
	at, d := f.futures[event], f.failing.details
	f.budget.runJobs("looking for the cause", n, func(int) job {
		f.forks++
		future := f.failing.Subject.(*scenario).with(func(sc *spec.Scenario) {
			sc.Faults.AddFork(spec.Fork{At: d.timeOf(event), Seed: f.forks})
		})
		return job{future, f.failing.Result.Seed, func(t *Trial, err error) bool {
			at.Total++
			switch {
			case err != nil || t.details == nil: // the fork did not run to its end
			case t.Result.Outcome != f.failing.Result.Outcome: // it passed, or failed in another way
			case t.details.violatedAt > d.violatedAt+futureSlack: // a much later violation has its own cause
			case t.Result.FailsLike(f.failure):
				at.Failed++
			case !isCausedByCut(t):
				at.Other++
				for _, signature := range run.NewOrigin(t.Result, spec.Build{}).Signatures {
					at.others[signature]++
				}
			}
			return true
		}}
	})
	return at
}

// symptoms returns the signatures that replace the failure's in the futures of a doomed run. A second bug
// that does not need the same state would be as frequent in the forks at the first event. A signature
// therefore counts only if so many of those lack it that Fisher's exact test excludes an equal rate.
func (f *forker) symptoms() (signatures []string) {
	// The earliest futures differ the most.
	events := slices.DeleteFunc(slices.Sorted(maps.Keys(f.futures)), func(event uint64) bool { return !f.futures[event].isDoomed() })
	if !slices.ContainsFunc(events, func(event uint64) bool { return f.futures[event].Other > 0 }) {
		return nil
	}
	doomed, controls := f.fork(events[0], moreFutures), f.futures[1]
	if !doomed.isDoomed() || doomed.Failed == 0 {
		return nil
	}
	for _, signature := range slices.Sorted(maps.Keys(doomed.others)) {
		needed := max(minControls, passesNeeded(doomed.others[signature], doomed.Total))
		if needed > maxControls || controls.others[signature] > 0 {
			continue
		}
		f.fork(1, needed-controls.Total)
		if controls.Total >= needed && controls.others[signature] == 0 {
			signatures = append(signatures, signature)
		}
	}
	return signatures
}
