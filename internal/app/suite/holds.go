package suite

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/app/race"
	"simulacrum/nemesis/faultspec"
	"simulacrum/simtest/run"
)

// DefaultPairs is the default of -pairs. It is small, because each pair runs the whole suite once more
// for every place. A warning counts the pairs that are left.
const DefaultPairs = 2

// shorterBy divides a hold whose length alone fails the suite. The result must be far below the test's
// limit on time, and still let a request overtake, since only one shorter hold is tried.
const shorterBy = 8

// searchPlace runs the suite with the hold of a seed. While the suite passes, it continues with the
// variants of the hold that can make a difference. It returns the first run that fails or cannot be
// judged, or else the first of all.
func (r *suiteRunner) searchPlace(seed uint64) (*session, error) {
	hold := r.faults(seed)[0]
	first, err := r.runHold(seed, hold)
	if err != nil || first.failed() {
		return first, err
	}
	if seed > r.replaySeed() {
		first.excuseMissedFault("a race " + race.Place(hold.Hold.Place()).String())
	}
	for i, variant := range r.variants(first, hold.Hold) {
		hold.Hold = variant
		// The folder of a seed belongs to the run that is reported.
		kept := fmt.Sprintf("%s.%d", first.dir, i)
		if err := os.Rename(first.dir, kept); err != nil {
			return nil, err
		}
		s, err := r.runHold(seed, hold)
		if err != nil || s.failed() || slices.ContainsFunc(s.Verdicts, isUnknown) {
			return s, errors.Join(err, os.RemoveAll(kept))
		}
		if err := errors.Join(os.RemoveAll(s.dir), os.Rename(kept, first.dir)); err != nil {
			return nil, err
		}
		first.Remarks.Merge(s.Remarks.With(s.Verdicts...)...)
		if !s.carriedOut(variant) {
			first.Remarks.Add(checker.NotReached, "left untried, since the suite did not reach it: "+faultspec.Spec{Action: faultspec.Hold, Hold: variant}.String())
		}
		first.onlyDelayed = first.onlyDelayed && s.onlyDelayed
		first.Injections = append(first.Injections, s.Injections...)
	}
	return first, nil
}

func isUnknown(v checker.Verdict) bool { return v.Valid == checker.Unknown }

func (r *suiteRunner) runHold(seed uint64, hold faultspec.Spec) (*session, error) {
	s, err := r.runSuite(seed, []faultspec.Spec{hold})
	if err != nil {
		return nil, err
	}
	return r.classify(s)
}

// failed reports whether a classified run has failed for another reason than a delay.
func (s *session) failed() bool { return s.triage != nil && s.triage.Class != run.ClassDelay }

// carriedOut reports whether a connection was held at the last place of a hold.
func (s *session) carriedOut(hold faultspec.HoldSpec) bool {
	last := race.Place(cmp.Or(hold.Then, hold.Place()))
	return slices.ContainsFunc(s.Races.Places(), func(p *race.PlaceResult) bool { return p.Place == last && p.Holds > 0 })
}

// variants returns the holds to try after one that has found no race, and adds a caveat on the others.
func (r *suiteRunner) variants(s *session, hold faultspec.HoldSpec) (all []faultspec.HoldSpec) {
	places := s.Races.Places()
	if len(places) == 0 || !places[0].Busy {
		return nil
	}
	place := places[0]
	if s.triage != nil { // a failure from the delay may hide one from a race
		hold.Limit = max(place.Longest/shorterBy, time.Millisecond).Round(time.Millisecond)
		return []faultspec.HoldSpec{hold}
	}
	// The first commit has ended the hold, but the race may need a later one.
	if place.Overtaken > 0 {
		timed := hold
		timed.Exactly = true
		all = append(all, timed)
	}
	// The other requests may all have ended during the hold before the first occurrence.
	if place.Repeated && !hold.Response {
		later := hold
		later.Again = true
		all = append(all, later)
	}
	// A request that has not begun, or has ended, cannot be a third party to another's race.
	if s.trial.seed > r.replaySeed() && (!hold.Commit || hold.Response) {
		return all
	}
	seconds := place.Seconds()
	for _, second := range seconds[:min(len(seconds), r.Pairs)] {
		hold.Then = faultspec.HoldPlace(second)
		all = append(all, hold)
	}
	if left := len(seconds) - r.Pairs; left > 0 {
		s.Remarks.Add(checker.Detail, fmt.Sprintf("left untried: %s of holds, which -pairs %d adds, with the first %s", checker.Plural(left, "pair"), len(seconds), place.Place))
	}
	return all
}

// diagnoseHold classifies a command that has failed under holds. If it also fails when the same delay
// lets no request overtake, it has an assertion on time or a timeout, and shows no race. The same
// applies if the delay makes the suite's runner give up on a test, or only changes who gets a lock
// first. Any other failure needs a known race or a confirmation.
func diagnoseHold(e evidence, rerun rerunFunc) (diagnosis, error) {
	if !e.busy {
		return diagnosis{run.ClassDelay, "the command fails after a delay during which no other connection was active"}, nil
	}
	// A lock promises no order. If an earlier read needed the lock, the hold of its response shows that.
	if e.beforeLock && !e.raced {
		return diagnosis{run.ClassDelay, "the command fails if another connection gets a lock first, so a test expects an order"}, nil
	}
	control, err := rerun(controlFolder, delayOnly(e))
	switch {
	case err != nil:
		return diagnosis{}, err
	case failsLike(e, control):
		if e.raced && len(e.tests) == 0 {
			return diagnosis{run.ClassUnexplained, "a mere delay fails the command too, which may hide this race; -known-failures distinguishes tests"}, nil
		}
		return diagnosis{run.ClassDelay, "the command also fails if the same delay lets no request overtake"}, nil
	case e.testTimedOut && control.testTimedOut && len(control.faults) > 0:
		// The following tests have overtaken the held one, and may fail because they share its tables.
		if e.raced {
			return diagnosis{run.ClassUnexplained, "the hold exceeds a test's timeout, so this race may be one between tests; try a shorter hold"}, nil
		}
		return diagnosis{run.ClassDelay, "the hold exceeds a test's timeout"}, nil
	case len(control.faults) == 0 && !e.raced:
		return diagnosis{run.ClassUnexplained, "the command failed, and a second run did not reach the same hold"}, nil
	case !e.raced:
		return confirmWithoutRace(e, control, rerun)
	}
	return heldFinding, nil
}

var heldFinding = diagnosis{run.ClassFinding, "the command fails when a connection is held"}

const (
	// briefHold is about the shortest time for which tests wait for work in the background.
	briefHold = 500 * time.Millisecond
	// instantHold is shorter than the sleeps with which tests order their threads, and long enough for a
	// statement that nothing orders to overtake.
	instantHold = 40 * time.Millisecond
	// maxStarts limits the runs of failsIfLate.
	maxStarts = 3
)

// confirmWithoutRace classifies a failure under holds that no known race explains. It may be a flaky
// test. It may also be a test that sleeps, and then expects that a thread or a worker has done its part.
// The control run hides that, since it delays the test's query too. Such a test also fails if the whole
// request is late, and it survives a hold that is shorter than its sleep. A program that forgets to
// wait for its own statement fails under any hold.
func confirmWithoutRace(e, control evidence, rerun rerunFunc) (diagnosis, error) {
	repeats := func(again evidence) bool {
		failsBeyondDelay := again.failed && !failsLike(again, control)
		return again.violated || failsBeyondDelay && sharesFailedTest(e, again)
	}
	late, err := failsIfLate(e, control, rerun)
	if err != nil {
		return diagnosis{}, err
	}
	limit := briefHold
	if late {
		limit = instantHold
	}
	survivesBriefHold := false
	if e.delay > limit {
		faults := slices.Clone(e.faults)
		for i := range faults {
			faults[i].Hold.Limit = limit
		}
		brief, err := rerun(briefFolder, faults)
		if err != nil || repeats(brief) {
			return heldFinding, err
		}
		survivesBriefHold = len(brief.faults) > 0
	}
	if late && survivesBriefHold {
		return diagnosis{run.ClassDelay, "the command also fails if the whole request is late, so a test relies on a sleep"}, nil
	}
	again, err := rerun(repeatFolder, e.faults)
	switch {
	case !repeats(again):
		return diagnosis{run.ClassUnexplained, "the failure did not repeat under the same hold"}, err
	case survivesBriefHold: // a race between requests that are far apart looks the same
		return diagnosis{run.ClassUnexplained, fmt.Sprintf("the command fails only after a hold of more than %v, so a test may wait for a fixed time", briefHold)}, err
	}
	return heldFinding, err
}

// failsIfLate reports whether each test that fails in e also fails in the control run, or if the held
// requests begin late and then run without interruption.
func failsIfLate(e, control evidence, rerun rerunFunc) (bool, error) {
	explained := slices.Clone(control.tests)
	for i, start := range e.starts[:min(len(e.starts), maxStarts)] {
		faults := delayOnly(e)
		faults[0].Hold = faultspec.HoldSpec{Statement: start.Statement, Limit: faults[0].Hold.Limit, Exactly: true}
		late, err := rerun(fmt.Sprint(lateFolder, i+1), faults)
		if err != nil {
			return false, err
		}
		// The same statement may be in the middle of other requests, where a hold can cause a race.
		if !slices.Equal(late.starts, []race.Place{start}) || !failsLike(evidence{}, late) {
			continue
		}
		explained = append(explained, late.tests...)
		if len(subtract(e.tests, explained)) == 0 {
			return true, nil
		}
	}
	return false, nil
}

// sharesFailedTest reports whether a test has failed in both runs, or an output names no tests.
func sharesFailedTest(a, b evidence) bool {
	return len(a.tests) == 0 || len(b.tests) == 0 || slices.ContainsFunc(a.tests, func(test string) bool { return slices.Contains(b.tests, test) })
}

// failsLike reports whether the mere delay of a control run has failed all the tests that fail in e.
func failsLike(e, control evidence) bool {
	onlyDelayed := len(control.faults) > 0 && !control.raced && !control.violated
	return onlyDelayed && control.failed && len(subtract(e.tests, control.tests)) == 0
}

// delayOnly returns the faults that delay a connection as long as in a run, but let no request overtake.
func delayOnly(e evidence) []faultspec.Spec {
	alone := e.faults[len(e.faults)-1] // a hold replaces the earlier ones
	alone.Hold.Alone, alone.Hold.Exactly, alone.Hold.Then = true, false, faultspec.HoldPlace{}
	alone.Hold.Limit = min(e.delay.Truncate(time.Millisecond)+time.Millisecond, faultspec.MaxHold)
	return []faultspec.Spec{alone}
}

// hangsFromDelay reports whether a command that exceeded -timeout under holds also does so if no
// request overtakes.
func hangsFromDelay(e evidence, rerun rerunFunc) (bool, error) {
	if !e.timedOut || !onlyHolds(e.faults) || e.raced {
		return false, nil
	}
	if !e.busy {
		return true, nil
	}
	control, err := rerun(controlFolder, delayOnly(e))
	return control.timedOut, err
}

func onlyHolds(faults []faultspec.Spec) bool {
	return len(faults) > 0 && !slices.ContainsFunc(faults, func(f faultspec.Spec) bool { return !isHold(f) })
}
