package recheck

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim/env"
	"simulacrum/simtest/internal/aim"
	"simulacrum/simtest/spec"
)

const (
	// maxGrowth limits the clients and the duration of a rewrite to a multiple of those of the stored run.
	maxGrowth = 3
	// A rewrite has up to smallRewrite steps near a form that fails, and up to largeRewrite otherwise.
	smallRewrite, largeRewrite = 3, 24
	// maxFaults is the size of a plan from which react adds no faults.
	maxFaults = 16
	// maxRepeats is how often repeat makes a fault recur at most.
	maxRepeats = 32
	// minDuration is the length below which a run is mostly its start and its final checks.
	minDuration = 2 * time.Second
	// maxForkLead is the longest that a fork comes before the visit that it is meant to vary.
	maxForkLead = 2 * time.Second
)

// workloadSection is implemented by a spec.Section whose workload can be rewritten.
type workloadSection interface {
	// UnpinWorkload removes the requests that shrinking has fixed, so that each seed draws its own.
	UnpinWorkload()
	// AlignWorkload makes those requests draw the same values, if they are all alike, and reports whether it did.
	AlignWorkload() bool
	// ReseedWorkload makes aligned requests draw other values.
	ReseedWorkload(seed uint64)
	// HastenClients shortens the pauses of clients.
	HastenClients()
	// StopEarly ends a run as soon as the system has recovered after the fault window.
	StopEarly()
	// RaiseContention makes clients conflict more often.
	RaiseContention()
	// IsNarrowed reports whether a narrower has pinned a part of the workload.
	IsNarrowed() bool
	// IsIncidental reports whether the narrowed workload has no need for a probe, whatever it reaches.
	IsIncidental(p env.Probe) bool
	// LoosenWorkload undoes a random part of what a narrower has pinned.
	LoosenWorkload(rng *rand.Rand)
}

// narrower is implemented by the harness.Reporter of a run whose workload consists of separate cases.
type narrower interface {
	// NarrowWorkload restricts a scenario to cases like the one that ran at the given lead before the
	// violation, and reports whether it can.
	NarrowWorkload(s *spec.Scenario, violatedAt, lead time.Duration) bool
	// PinsReached names the parts of a narrowed workload that the run has used.
	PinsReached() []string
}

// rewriter changes a copy of a scenario.
type rewriter struct {
	*scenario
	rng     *rand.Rand
	example *runDetails
	plan    *nemesis.Plan
}

// Rewrite implements Subject. Most large rewrites amplify the plan, or narrow the workload to an earlier
// case. The others leave out the steps that remove much of a run, since nearly all of them would
// otherwise lose a fault that the failure needs.
func (s *scenario) Rewrite(rng *rand.Rand, example *Trial, maxSteps int) Subject {
	if example.details == nil {
		return nil
	}
	all := []func(*rewriter){(*rewriter).lengthen, (*rewriter).addClients, (*rewriter).hasten}
	smallOnly := []func(*rewriter){(*rewriter).contend, (*rewriter).halve}
	var steps []func(*rewriter)
	if s.wantsNarrowing() && example.details.narrow(s.spec.Clone(), 0) {
		if s.isFallback {
			steps = append(steps, (*rewriter).narrow)
		}
		all = []func(*rewriter){(*rewriter).narrow, (*rewriter).narrow, (*rewriter).loosen, (*rewriter).loosen}
		smallOnly = []func(*rewriter){(*rewriter).halve}
		if maxSteps > smallRewrite && rng.IntN(2) == 0 {
			return s.rewritten(rng, example, func(w *rewriter) { w.narrowAt(w.scaled(time.Second)) })
		}
	}
	if len(s.spec.Faults.Plan) > 0 {
		all = append(all, (*rewriter).aimOne, (*rewriter).aimOne, (*rewriter).aimAll, (*rewriter).repeatOne, (*rewriter).repeatAll,
			(*rewriter).retime, (*rewriter).retime, (*rewriter).dropOne, (*rewriter).dropIdle, (*rewriter).react, (*rewriter).react)
		smallOnly = append(smallOnly, (*rewriter).concentrate, (*rewriter).dropKind, (*rewriter).dropHalf, (*rewriter).forcePaths)
	}
	if s.spec.Plan().HasRaces() {
		all = append(all, (*rewriter).shortenRaces, (*rewriter).shortenRaces)
	}
	if maxSteps <= smallRewrite {
		all = append(all, smallOnly...)
	}
	// Shrinking may have removed all faults, although a hold would widen the race.
	mayAmplify := len(s.spec.Faults.Plan) > 0 || !s.wantsNarrowing() && len(s.stored.Plan.Faults) > 0
	if mayAmplify && maxSteps > smallRewrite && rng.IntN(4) > 0 {
		return s.rewritten(rng, example, append(steps, (*rewriter).amplify)...)
	}
	for range 1 + rng.IntN(maxSteps) {
		steps = append(steps, all[rng.IntN(len(all))])
	}
	return s.rewritten(rng, example, steps...)
}

func (s *scenario) isNarrowed() bool {
	section := spec.SectionOf[workloadSection](s.spec)
	return section != nil && section.IsNarrowed()
}

// wantsNarrowing reports whether rewrites narrow the workload, and not mainly vary the faults.
func (s *scenario) wantsNarrowing() bool { return s.isFallback || s.isNarrowed() }

// refined returns the scenario restricted to what preceded the violation of one of its runs, or nil.
func (s *scenario) refined(rng *rand.Rand, failing *Trial) Subject {
	if failing.details == nil {
		return nil
	}
	if s.wantsNarrowing() {
		return s.rewritten(rng, failing, (*rewriter).narrow)
	}
	return s.rewritten(rng, failing, func(w *rewriter) { w.keepRecent(w.drawLead()) })
}

// rewritten returns the scenario after some steps, or nil if it is invalid or unchanged.
func (s *scenario) rewritten(rng *rand.Rand, example *Trial, steps ...func(*rewriter)) Subject {
	if s.spec.SLO != nil || s.spec.ReplaysSession() {
		return nil
	}
	w := &rewriter{scenario: s.with(func(*spec.Scenario) {}), rng: rng, example: example.details, plan: s.spec.Plan()}
	w.isFallback = false
	for _, step := range steps {
		step(w)
	}
	w.plan.Sort()
	w.spec.Faults.Plan = spec.PlanLines(w.plan)
	if w.equals(s) {
		return nil
	}
	for i, f := range w.plan.Faults { // a written fault that misses its target would make the run vacuous
		w.plan.Faults[i].Drawn = f.Drawn || aim.CanVary(f) && f.CanBeDrawn()
	}
	w.spec.Faults.Plan, w.spec.Faults.MarksDrawn = spec.PlanLines(w.plan), true
	if s.isSafety {
		w.spec.Faults.Expect = spec.ExpectSafe
	}
	if _, err := w.spec.Validate(); err != nil {
		return nil
	}
	return w.scenario
}

// change applies an edit to a fault if the result is valid.
func (w *rewriter) change(i int, edit func(*nemesis.Fault)) {
	f := w.plan.Faults[i]
	edit(&f)
	if aim.CanVary(f) && f.Validate() == nil {
		w.plan.Faults[i] = f
	}
}

func (w *rewriter) changeOne(edit func(*nemesis.Fault)) {
	if n := len(w.plan.Faults); n > 0 {
		w.change(w.rng.IntN(n), edit)
	}
}

func (w *rewriter) changeAll(edit func(*nemesis.Fault)) {
	for i := range w.plan.Faults {
		w.change(i, edit)
	}
}

func (w *rewriter) aimOne()    { w.changeOne(w.aim) }
func (w *rewriter) aimAll()    { w.changeAll(w.aim) }
func (w *rewriter) repeatOne() { w.changeOne(w.repeat) }
func (w *rewriter) repeatAll() { w.changeAll(w.repeat) }

// aim directs a fault at the roles that it hit in the example, and half of the time at a probe too.
func (w *rewriter) aim(f *nemesis.Fault) {
	report, ok := w.example.reportOf(*f)
	if !ok {
		return
	}
	if f.At.Probe != "" || w.rng.IntN(2) == 0 {
		*f = w.example.trail.AtProbe(*f, report.Start, w.rng)
	}
	*f = w.example.trail.AtRoles(*f, report.Start, w.example.outcome.Topology, w.rng)
}

// repeat makes a fault recur until the fault window ends.
func (w *rewriter) repeat(f *nemesis.Fault) {
	f.Every = cmp.Or(f.Every, f.For+w.scaled(time.Second))
	left := time.Duration(w.spec.Faults.To) - f.EarliestStart()
	f.Times = max(f.Times, min(maxRepeats, int(left/f.Every)+1))
}

// scaled returns a duration between a quarter of d and four times d.
func (w *rewriter) scaled(d time.Duration) time.Duration {
	low := d << w.rng.IntN(4) / 4
	return max(time.Millisecond, (low + time.Duration(w.rng.Int64N(int64(low)+1))).Round(time.Millisecond))
}

// retime changes the length, the period or the start of a fault.
func (w *rewriter) retime() {
	w.changeOne(func(f *nemesis.Fault) {
		switch choice := w.rng.IntN(4); {
		case choice == 0 && f.For > 0:
			length := w.scaled(f.For)
			if f.Every > 0 {
				f.Every += length - f.For
			}
			f.For = length
		case choice == 1 && f.Every > f.For:
			f.Every = f.For + w.scaled(f.Every-f.For)
		case f.At.Probe == "":
			later := w.scaled(time.Second / 4)
			earlier := w.scaled(time.Second / 4)
			f.At.T += later - earlier
		case choice == 2 && f.At.Delay > 0:
			f.At.Delay = w.scaled(f.At.Delay)
		default:
			f.At.Nth, f.At.After = 1, min(f.At.After, time.Duration(w.spec.Faults.From))
		}
	})
}

func (w *rewriter) dropOne() {
	if n := len(w.plan.Faults); n > 0 {
		w.plan = w.plan.Without(w.rng.IntN(n))
	}
}

// dropHalf removes about half of the faults, and makes the others recur.
func (w *rewriter) dropHalf() {
	w.plan.Faults = slices.DeleteFunc(w.plan.Faults, func(nemesis.Fault) bool { return w.rng.IntN(2) == 0 })
	w.changeAll(w.recurThroughout)
}

// dropIdle removes the faults that had no effect in the example.
func (w *rewriter) dropIdle() {
	for _, report := range w.example.outcome.Faults {
		if line := report.Fault.String(); report.Count == 0 {
			w.plan.Faults = slices.DeleteFunc(w.plan.Faults, func(f nemesis.Fault) bool { return f.String() == line })
		}
	}
}

// react adds a fault at one of the example's rare probes, as a search does.
func (w *rewriter) react() {
	if len(w.plan.Faults) < maxFaults {
		w.reactAtOneOf(w.example.trail.Rare(0, w.example.violatedAt))
	}
}

// reactAtOneOf adds a fault at the probe of one of the visits, or at a wildcard. It uses only the kinds
// of faults that the stored run has, since the system need not tolerate others.
func (w *rewriter) reactAtOneOf(rare []aim.Visit) {
	if w.stored.Bounds == nil || len(rare) == 0 {
		return
	}
	bounds := w.stored.CompleteBounds(w.stored.Bounds())
	bounds.To = time.Duration(w.spec.Faults.To)
	// A reaction may choose any probe of the bounds. Their roles and messages are its targets.
	bounds.Probes = slices.DeleteFunc(slices.Clone(bounds.Probes), func(p env.Probe) bool {
		isTarget := strings.HasPrefix(string(p), env.RolePrefix) || strings.HasPrefix(string(p), env.MessagePrefix)
		return !isTarget && !slices.ContainsFunc(rare, func(v aim.Visit) bool { return v.Probe == p })
	})
	for _, f := range w.stored.Plan.Faults {
		if aim.CanVary(f) {
			bounds.Families, bounds.Kinds = append(bounds.Families, f.Kind.Family()), append(bounds.Kinds, f.Kind)
		}
	}
	if v := rare[w.rng.IntN(1+w.rng.IntN(len(rare)))]; len(bounds.Kinds) > 0 {
		w.plan = nemesis.Mutate(w.rng, bounds, w.plan, nemesis.Moment{Probe: v.Probe, OnRange: v.Range != 0})
	}
}

// lengthen extends the run and its fault window by half.
func (w *rewriter) lengthen() {
	more := spec.Duration(max(time.Second, (time.Duration(w.spec.Duration) / 2).Round(time.Second)))
	if w.spec.Duration+more <= maxGrowth*w.stored.Scenario.Duration {
		w.spec.Duration += more
		w.spec.Faults.To += more
		w.moveEnd(time.Duration(more))
	}
}

func (w *rewriter) addClients() {
	if w.isSafety && 2*w.spec.Topology.Clients() <= maxGrowth*w.stored.Scenario.Topology.Clients() {
		for i := range w.spec.Topology.Regions {
			w.spec.Topology.Regions[i].Clients *= 2
		}
	}
}

func (w *rewriter) hasten() {
	if section := spec.SectionOf[workloadSection](w.spec); section != nil && w.isSafety {
		section.HastenClients()
	}
}

func (w *rewriter) contend() {
	if section := spec.SectionOf[workloadSection](w.spec); section != nil && w.isSafety {
		section.RaiseContention()
	}
}

func (w *rewriter) narrow() { w.narrowAt(0) }

// narrowAt restricts the workload to the case that the example ran at the given time before its
// violation, which may remove the faults. A check can notice the damage of an earlier case.
func (w *rewriter) narrowAt(lead time.Duration) {
	w.spec.Faults.Plan = spec.PlanLines(w.plan)
	if w.example.narrow(w.spec, lead) {
		w.until = 0 // see canBeCut
	}
	w.plan = w.spec.Plan()
}

// dropFaults removes the whole plan.
func (w *rewriter) dropFaults() { w.plan.Faults = nil }

func (w *rewriter) loosen() {
	if section := spec.SectionOf[workloadSection](w.spec); section != nil {
		section.LoosenWorkload(w.rng)
	}
}

// halve removes the second half of the time from the start of the faults on. Checks of liveness need
// their time, so it applies only to safety violations.
func (w *rewriter) halve() {
	faults, start := &w.spec.Faults, spec.Duration(0)
	if len(w.plan.Faults) > 0 {
		start = faults.From
	}
	end := (time.Duration(start) + min(time.Duration(w.spec.Duration), cmp.Or(w.until, math.MaxInt64))) / 2
	end = end.Round(time.Second)
	if !w.isSafety || end < time.Duration(start)+minDuration {
		return
	}
	if w.until > 0 {
		w.until = end
	}
	w.spec.Duration = spec.Duration(end)
	faults.To = min(faults.To, w.spec.Duration)
	if len(w.plan.Faults) == 0 { // the window then only sets the time before which the run does not stop
		faults.From, faults.To = 0, w.spec.Duration
	}
	w.stopEarly()
	w.plan.Faults = slices.DeleteFunc(w.plan.Faults, func(f nemesis.Fault) bool { return f.EarliestStart() >= end })
}

// moveEnd changes the time at which runs stop, if there is one.
func (w *rewriter) moveEnd(by time.Duration) {
	if w.until > 0 {
		w.until += by
	}
}

// stopEarly removes the time after healing that only the checks of liveness need. It can be most of a run.
func (s *scenario) stopEarly() {
	if section := spec.SectionOf[workloadSection](s.spec); section != nil && s.isSafety {
		section.StopEarly()
	}
}

// dropKind removes all faults of one kind. A large plan would need too many runs to lose them one by one.
func (w *rewriter) dropKind() {
	if n := len(w.plan.Faults); n > 0 {
		kind := w.plan.Faults[w.rng.IntN(n)].Kind
		w.plan.Faults = slices.DeleteFunc(w.plan.Faults, func(f nemesis.Fault) bool { return f.Kind == kind })
	}
}

// forcePaths makes some of the plan's buggified paths be taken at half of their visits. By default
// that share falls as the visits add up.
func (w *rewriter) forcePaths() {
	w.changeAll(func(f *nemesis.Fault) {
		if f.Kind == nemesis.Buggify && w.isSafety && w.rng.IntN(2) == 0 {
			f.Rate = max(f.Rate, int64(spec.Whole)/2)
		}
	})
}

// withAimedPlan returns the scenario with the aimed faults of its origin, or nil if there are none.
func (s *scenario) withAimedPlan(rng *rand.Rand, o *spec.Origin) Subject {
	if o == nil || len(o.Aimed) == 0 {
		return nil
	}
	return s.rewritten(rng, &Trial{}, func(w *rewriter) {
		w.plan, _ = nemesis.ParsePlan(strings.Join(o.Aimed, "\n")) // the origin is valid
		for range rng.IntN(3) {
			w.repeatOne()
		}
	})
}

// forkBeforeGuide returns a subject that repeats a trial until shortly before it reaches a probe of the
// origin's guide, or else until a random time, and continues with other randomness.
func forkBeforeGuide(rng *rand.Rand, t *Trial, o *spec.Origin) Subject {
	return t.Subject.(*scenario).with(func(sc *spec.Scenario) {
		at := time.Duration(rng.Int64N(int64(sc.Duration)))
		if visits := t.details.guideVisits(o); len(visits) > 0 {
			at = max(0, visits[rng.IntN(len(visits))].At-time.Duration(rng.Int64N(int64(maxForkLead))))
		}
		sc.Faults.AddFork(spec.Fork{At: at.Truncate(time.Millisecond), Seed: 1 + rng.Uint64N(1_000_000)})
	})
}
