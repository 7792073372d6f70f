package recheck

import (
	"cmp"
	"slices"
	"sync/atomic"
	"time"

	"simulacrum/internal/host/status"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
	"simulacrum/simtest/spec"
)

// maxMisses is the number of passing runs in a row after which shrinking gets only a part of its budget.
const maxMisses = 6

// narrowedRuns is the number of runs of each narrowed form. One failure among them makes shrinking unnecessary.
const narrowedRuns = 2

// caseLeads are the times before a violation whose cases the candidates repeat.
var caseLeads = []time.Duration{0, time.Second / 4, time.Second / 2, time.Second, 2 * time.Second, 4 * time.Second, time.Minute}

// Candidates implements Subject. A shrunk or narrowed run may fail on fewer seeds than the whole one, so all compete.
func (s *scenario) Candidates(failing *Trial, fails func(*Trial) bool, b Budget) (all []Subject) {
	if slices.Contains(shrink.FailedChecks(failing.Result), harness.SLOCheck) {
		return []Subject{s} // an objective is stated for the written load and faults
	}
	s = new(*s)
	s.isSafety = failing.Result.Exit == run.ExitSafety // an earlier release may not have recorded it
	failing.Subject = s
	whole := s.general(false)
	if failing.details.narrow(s.spec.Clone(), 0) {
		all = whole.narrowedForms(failing.details)
		// If the workload injects the cause itself, shrinking the plan gains little.
		whole.isFallback = len(s.spec.Faults.Plan) == 0 || anyFails(all, fails, b)
		if whole.isFallback {
			return append(all, whole)
		}
	}
	cut := cutShort(failing, fails)
	small := cut.Subject.(*scenario).shrink(cut, fails, b)
	shrunk := small.Subject.(*scenario).with(func(*spec.Scenario) {})
	if small.details.violatedAt <= time.Duration(shrunk.spec.Faults.To) {
		shrunk.stopEarly()
	}
	least := shrunk.general(false)
	if aligned := shrunk.general(true); aligned.spec.String() != least.spec.String() {
		all = append(all, aligned)
	}
	all = append(all, least)
	if cut != failing {
		all = append(all, cut.Subject.(*scenario).general(false))
	}
	return append(all, whole)
}

// narrowedForms returns the different forms that repeat one case of an example: without faults for each
// of caseLeads, and with them for the case at the violation.
func (s *scenario) narrowedForms(example *runDetails) (all []Subject) {
	add := func(edit func(*scenario)) {
		form := s.edited(edit)
		if form != nil && !slices.ContainsFunc(all, func(other Subject) bool { return form.equals(other.(*scenario)) }) {
			all = append(all, form)
		}
	}
	for _, lead := range caseLeads {
		add(func(form *scenario) {
			form.narrow(example, lead)
			form.runAlone()
		})
	}
	add(func(form *scenario) { form.narrow(example, 0) })
	return all
}

// anyFails reports whether one of the subjects has the failure in one of a few runs.
func anyFails(subjects []Subject, fails func(*Trial) bool, b Budget) (found bool) {
	b.runJobs("narrowing the workload", narrowedRuns*len(subjects), func(i int) job {
		return job{subjects[i%len(subjects)], narrowingSeeds + uint64(i), func(t *Trial, err error) bool {
			found = err == nil && fails(t)
			return !found
		}}
	})
	return found
}

// shrink returns the run of the smallest scenario that still fails with the trial's seed. Few edits
// preserve a rare failure, so it leaves most of its budget to later phases if they keep missing.
func (s *scenario) shrink(failing *Trial, fails func(*Trial) bool, b Budget) *Trial {
	defer status.Begin("shrinking").End()
	var misses atomic.Int64
	assured := b.share(35)
	hasTime := func() bool { return assured.hasTime() || b.hasTime() && misses.Load() < maxMisses }
	runOf := func(sc *spec.Scenario, until time.Duration) (*Trial, error) {
		return s.with(func(own *spec.Scenario) { *own = *sc }).runUntil(sc.Seed, cmp.Or(until, s.until))
	}
	convert := func(t *Trial, err error) shrink.Trial {
		if err != nil || !fails(t) {
			misses.Add(1)
			return shrink.Trial{}
		}
		misses.Store(0)
		converted := shrink.Trial{Fails: true, Faults: t.details.outcome.Faults}
		if t.Result.Exit == run.ExitSafety && t.details.violatedAt < time.Duration(t.details.outcome.End) {
			converted.At = t.details.violatedAt
		}
		return converted
	}
	x := shrink.New(s.spec, convert(failing, nil), shrink.Config{
		Jobs: b.Jobs, HasTime: hasTime,
		Run: func(sc *spec.Scenario, until time.Duration) shrink.Trial { return convert(runOf(sc, until)) },
	})
	x.Reduce()
	if small, err := runOf(x.Least(), 0); err == nil && fails(small) {
		return small
	}
	return failing
}

// general returns the scenario without what suits only one seed. A rate that rests on pinned draws would
// drop to zero with a change that shifts them, and the bug would seem to be gone. With align,
// fixed requests stay if each seed can draw their values.
func (s *scenario) general(align bool) *scenario {
	return s.with(func(sc *spec.Scenario) {
		sc.Require, sc.SLO = nil, nil
		if w := spec.SectionOf[workloadSection](sc); w != nil {
			aligned := align && w.AlignWorkload()
			if !aligned {
				w.UnpinWorkload()
			}
		}
		sc.WaiveCutFaults()
	})
}
