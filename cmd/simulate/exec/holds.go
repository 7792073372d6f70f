package exec

import (
	"errors"
	"fmt"
	"os"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/app/race"
	"simulacrum/scenarios/outside"
	"simulacrum/simtest/run"
)

// defaultPairs is the default of -pairs.
const defaultPairs = 2

// shorterBy divides a hold whose length alone fails the suite.
const shorterBy = 8

// searchPlace runs the suite with the hold of a seed. While the suite passes, it continues with the
// variants of the hold that can make a difference. It returns the first failure, or else the first run.
func (r *suiteRunner) searchPlace(seed uint64) (*session, error) {
	hold := r.faults(seed)[0]
	first, err := r.runHold(seed, hold)
	if err != nil || first.failed() {
		return first, err
	}
	if last := &first.Verdicts[len(first.Verdicts)-1]; last.Check == checkInjected && last.Valid == checker.Vacuous && seed > r.replaySeed() {
		last.Valid, last.Unjudged = checker.OK, true // many statements depend on timing
		first.Caveats = append(first.Caveats, "untested, since the suite did not reach it again: a race "+race.Place(hold.Hold.Place()).String())
	}
	for i, variant := range r.variants(first, hold.Hold) {
		hold.Hold = variant
		// The folder of a seed belongs to the run that is reported.
		kept := fmt.Sprintf("%s.%d", first.dir, i)
		if err := os.Rename(first.dir, kept); err != nil {
			return nil, err
		}
		s, err := r.runHold(seed, hold)
		if err != nil || s.failed() {
			return s, errors.Join(err, os.RemoveAll(kept))
		}
		if err := errors.Join(os.RemoveAll(s.dir), os.Rename(kept, first.dir)); err != nil {
			return nil, err
		}
		first.Caveats = append(first.Caveats, s.Caveats...)
		first.onlyDelayed = first.onlyDelayed && s.onlyDelayed
		first.Injections = append(first.Injections, s.Injections...)
	}
	return first, nil
}

func (r *suiteRunner) runHold(seed uint64, hold outside.FaultSpec) (*session, error) {
	s, err := r.runSuite(seed, []outside.FaultSpec{hold})
	if err != nil {
		return nil, err
	}
	return s, r.triage(s)
}

// failed reports whether a classified run has failed for another reason than a delay.
func (s *session) failed() bool { return s.triage != nil && s.triage.Class != run.ClassDelay }

// variants returns the holds to try after one that has found no race, and adds a caveat on the others.
func (r *suiteRunner) variants(s *session, hold outside.HoldSpec) (all []outside.HoldSpec) {
	places := s.Races.Places()
	if len(places) == 0 || !places[0].Busy {
		return nil
	}
	place := places[0]
	if s.triage != nil { // a failure from the delay may hide one from a race
		hold.Limit = max(place.Longest/shorterBy, time.Millisecond).Round(time.Millisecond)
		return []outside.HoldSpec{hold}
	}
	// The first commit has ended the hold, but the race may need a later one.
	if place.Overtaken > 0 {
		timed := hold
		timed.Exactly = true
		all = append(all, timed)
	}
	// A request that has not begun, or has ended, cannot be a third party to another's race.
	if s.trial.seed > r.replaySeed() && (!hold.Commit || hold.Response) {
		return all
	}
	seconds := place.Seconds()
	for _, second := range seconds[:min(len(seconds), r.pairs)] {
		hold.Then = outside.HoldPlace(second)
		all = append(all, hold)
	}
	if left := len(seconds) - r.pairs; left > 0 {
		s.Caveats = append(s.Caveats, fmt.Sprintf("left untried: %s of holds, which -pairs %d adds, with the first %s", checker.Plural(left, "pair"), len(seconds), place.Place))
	}
	return all
}

// diagnoseHold classifies a command that has failed under holds. If it also fails when the same delay
// lets no request overtake, it has an assertion on time or a timeout, and shows no race.
func diagnoseHold(e evidence, rerun rerunFunc) (diagnosis, error) {
	if !e.busy {
		return diagnosis{run.ClassDelay, "the command fails after a delay during which no other connection was active"}, nil
	}
	alone := e.faults[len(e.faults)-1] // a hold replaces the earlier ones
	alone.Hold.Alone, alone.Hold.Exactly, alone.Hold.Then = true, false, outside.HoldPlace{}
	alone.Hold.Limit = min(e.delay.Truncate(time.Millisecond)+time.Millisecond, outside.MaxHold)
	control, err := rerun(controlFolder, []outside.FaultSpec{alone})
	switch {
	case err != nil:
		return diagnosis{}, err
	case control.failed && len(control.faults) > 0 && !control.raced && !control.violated && len(subtract(e.tests, control.tests)) == 0:
		if e.raced && len(e.tests) == 0 {
			return diagnosis{run.ClassUnexplained, "a mere delay fails the command too, which may hide this race; -known-failures distinguishes tests"}, nil
		}
		return diagnosis{run.ClassDelay, "the command also fails if the same delay lets no request overtake"}, nil
	case !e.raced: // without a known race, it may be a flaky test
		again, err := rerun(repeatFolder, e.faults)
		if !again.failed && !again.violated {
			return diagnosis{run.ClassUnexplained, "the failure did not repeat under the same hold"}, err
		}
	}
	return diagnosis{run.ClassFinding, "the command fails when a connection is held"}, nil
}
