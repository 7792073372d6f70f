package recheck

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/sim/env"
	"simulacrum/simtest/internal/aim"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// minDuration is the length below which a run is mostly its start and its final checks.
const minDuration = 2 * time.Second

// workloadSection is implemented by a spec.Section whose workload can be rewritten.
type workloadSection interface {
	// UnpinWorkload removes the requests that shrinking has fixed, so that each seed draws its own.
	UnpinWorkload()
	// AlignWorkload makes those requests draw the same values, if they are all alike, and reports whether it did.
	AlignWorkload() bool
	// ReseedWorkload makes aligned requests draw other values.
	ReseedWorkload(seed uint64)
	// RetimeWorkload moves the times of those requests.
	RetimeWorkload(moved func(time.Duration) time.Duration)
	// StopEarly ends a run as soon as the system has recovered after the fault window.
	StopEarly()
	// IsNarrowed reports whether a narrower has pinned a part of the workload.
	IsNarrowed() bool
	// IsIncidental reports whether the narrowed workload has no need for a probe, whatever it reaches.
	IsIncidental(p env.Probe) bool
}

// narrower is implemented by the harness.Reporter of a run whose workload consists of separate cases.
type narrower interface {
	// NarrowWorkload restricts a scenario to cases like the one that ran at the given lead before the
	// violation, and reports whether it can.
	NarrowWorkload(s *spec.Scenario, violatedAt, lead time.Duration) bool
	// PinsReached names the parts of a narrowed workload that the run has used.
	PinsReached() []string
}

func (s *scenario) isNarrowed() bool {
	section := spec.SectionOf[workloadSection](s.spec)
	return section != nil && section.IsNarrowed()
}

// edited returns a changed copy, or nil if that is invalid or unchanged. An objective is stated for the
// written load and faults, and a recording has its own, so neither is edited.
func (s *scenario) edited(edit func(*scenario)) *scenario {
	if s.spec.SLO != nil || s.spec.ReplaysSession() {
		return nil
	}
	e := s.with(func(*spec.Scenario) {})
	e.isFallback = false
	edit(e)
	if e.equals(s) {
		return nil
	}
	plan := e.spec.Plan()
	plan.Sort()
	for i, f := range plan.Faults { // a written fault that misses its target would make the run vacuous
		plan.Faults[i].Drawn = f.Drawn || aim.CanVary(f) && f.CanBeDrawn()
	}
	e.spec.Faults.Plan, e.spec.Faults.MarksDrawn = spec.PlanLines(plan), true
	if s.isSafety {
		e.spec.Faults.Expect = spec.ExpectSafe
	}
	if _, err := e.spec.Validate(); err != nil {
		return nil
	}
	return e
}

// narrow restricts the workload to the case that an example ran at the given time before its
// violation, which may remove the faults. A check can notice the damage of an earlier case.
func (s *scenario) narrow(example *runDetails, lead time.Duration) {
	if example.narrow(s.spec, lead) {
		s.until = 0 // see canBeCut
	}
}

// runAlone removes the faults of a narrowed workload. One case then needs only a quarter of the time,
// unless a check of liveness has failed.
func (s *scenario) runAlone() {
	s.spec.Faults.Plan = nil
	short := spec.Duration(max(minDuration, time.Duration(s.spec.Duration/4).Round(time.Second)))
	if s.isSafety && short < s.spec.Duration {
		// Without faults, their window only sets the time before which the run does not stop.
		s.spec.Duration, s.spec.Faults.From, s.spec.Faults.To = short, 0, short
		s.stopEarly()
	}
}

// stopEarly removes the time after healing that only the checks of liveness need. It can be most of a run.
func (s *scenario) stopEarly() {
	if section := spec.SectionOf[workloadSection](s.spec); section != nil && s.isSafety {
		section.StopEarly()
	}
}

// withAimedPlan returns the scenario with the aimed faults of its origin, or else s. o may be nil.
func (s *scenario) withAimedPlan(o *spec.Origin) *scenario {
	if o == nil || len(o.Aimed) == 0 {
		return s
	}
	return cmp.Or(s.edited(func(e *scenario) { e.spec.Faults.Plan = slices.Clone(o.Aimed) }), s)
}

// mutated returns a trial's scenario after one mutation of -search. The mutation aims at a visit of a
// probe of the origin's guide, or else at a random time.
func mutated(rng *rand.Rand, t *Trial, o *spec.Origin) Subject {
	return t.Subject.(*scenario).with(func(sc *spec.Scenario) {
		moment := run.Moment{At: time.Duration(rng.Int64N(int64(sc.Duration)))}
		if visits := t.details.guideVisits(o); len(visits) > 0 {
			v := visits[rng.IntN(len(visits))]
			moment = run.Moment{At: v.At, Probe: string(v.Probe), OnRange: v.Range != 0}
		}
		lineage := &run.Lineage{Mutations: []run.Mutation{{Seed: rng.Uint64(), Moment: moment}}}
		*sc = *t.details.outcome.Setup.Mutated(lineage)
	})
}
