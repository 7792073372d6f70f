package recheck

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"simulacrum/internal/aim"
	"simulacrum/internal/status"
	"simulacrum/nemesis"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
	"simulacrum/simtest/spec"
)

const (
	// maxGrowth limits the clients and the duration of a rewrite to a multiple of those of the stored run.
	maxGrowth = 3
	// A rewrite has up to smallRewrite steps near a form that fails, and up to largeRewrite otherwise.
	smallRewrite, largeRewrite = 3, 24
	// maxFaults is the size of a plan from which rewrites add no faults.
	maxFaults = 16
	// maxRepeats is how often a rewritten fault recurs at most.
	maxRepeats = 32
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
}

// Candidates implements Subject. A shrunk run often fails on fewer seeds than the whole one, so both compete.
func (s *scenario) Candidates(failing *Trial, fails func(*Trial) bool, b Budget) (all []Subject) {
	if slices.Contains(shrink.FailedChecks(failing.Result), harness.SLOCheck) {
		return []Subject{s} // an objective is stated for the written load and faults
	}
	s = new(*s)
	s.isSafety = failing.Result.Exit == run.ExitSafety // an earlier release may not have recorded it
	failing.Subject = s
	small := s.shrink(failing, fails, b)
	least, whole := small.Subject.(*scenario).general(false), s.general(false)
	if aligned := small.Subject.(*scenario).general(true); aligned.spec.String() != least.spec.String() {
		all = append(all, aligned)
	}
	rng := rand.New(rand.NewPCG(s.spec.Seed, 0))
	for _, c := range []Subject{
		least,
		least.rewritten(rng, small, (*rewriter).aimAll),
		least.rewritten(rng, small, (*rewriter).lengthen, (*rewriter).hasten, (*rewriter).addClients),
		least.rewritten(rng, small, (*rewriter).aimAll, (*rewriter).lengthen, (*rewriter).hasten, (*rewriter).repeatAll),
		whole,
	} {
		if c != nil {
			all = append(all, c)
		}
	}
	return all
}

// shrink returns the run of the smallest scenario that still fails with the trial's seed.
func (s *scenario) shrink(failing *Trial, fails func(*Trial) bool, b Budget) *Trial {
	defer status.Begin("shrinking").End()
	runOf := func(sc *spec.Scenario, until time.Duration) (*Trial, error) {
		return s.with(func(own *spec.Scenario) { *own = *sc }).runUntil(sc.Seed, until)
	}
	convert := func(t *Trial, err error) shrink.Trial {
		if err != nil || !fails(t) {
			return shrink.Trial{}
		}
		converted := shrink.Trial{Fails: true, Faults: t.details.outcome.Faults}
		if t.Result.Exit == run.ExitSafety && t.details.violatedAt < time.Duration(t.details.outcome.End) {
			converted.At = t.details.violatedAt
		}
		return converted
	}
	x := shrink.New(s.spec, convert(failing, nil), shrink.Config{
		Jobs: b.Jobs, HasTime: b.hasTime,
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

// rewriter changes a copy of a scenario.
type rewriter struct {
	*scenario
	rng     *rand.Rand
	example *runDetails
	plan    *nemesis.Plan
}

// Rewrite implements Subject.
func (s *scenario) Rewrite(rng *rand.Rand, example *Trial, maxSteps int) Subject {
	if example.details == nil {
		return nil
	}
	all := []func(*rewriter){(*rewriter).lengthen, (*rewriter).addClients, (*rewriter).hasten}
	if len(s.spec.Faults.Plan) > 0 {
		all = append(all, (*rewriter).aimOne, (*rewriter).aimOne, (*rewriter).aimAll, (*rewriter).repeatOne, (*rewriter).repeatAll,
			(*rewriter).retime, (*rewriter).retime, (*rewriter).dropOne, (*rewriter).dropIdle, (*rewriter).react, (*rewriter).react)
	}
	var steps []func(*rewriter)
	for range 1 + rng.IntN(maxSteps) {
		steps = append(steps, all[rng.IntN(len(all))])
	}
	return s.rewritten(rng, example, steps...)
}

// rewritten returns the scenario after some steps, or nil if it is invalid or unchanged.
func (s *scenario) rewritten(rng *rand.Rand, example *Trial, steps ...func(*rewriter)) Subject {
	if s.spec.SLO != nil || s.spec.ReplaysSession() {
		return nil
	}
	w := &rewriter{scenario: s.with(func(*spec.Scenario) {}), rng: rng, example: example.details, plan: s.spec.Plan()}
	for _, step := range steps {
		step(w)
	}
	w.plan.Sort()
	w.spec.Faults.Plan = spec.PlanLines(w.plan)
	if w.spec.String() == s.spec.String() {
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
	start, ok := w.example.startOf(*f)
	if !ok {
		return
	}
	if f.At.Probe != "" || w.rng.IntN(2) == 0 {
		*f = w.example.trail.AtProbe(*f, start, w.rng)
	}
	*f = w.example.trail.AtRoles(*f, start, w.example.outcome.Topology, w.rng)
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

// dropIdle removes the faults that had no effect in the example.
func (w *rewriter) dropIdle() {
	for _, report := range w.example.outcome.Faults {
		if line := report.Fault.String(); report.Count == 0 {
			w.plan.Faults = slices.DeleteFunc(w.plan.Faults, func(f nemesis.Fault) bool { return f.String() == line })
		}
	}
}

// react adds a fault at one of the example's rare probes, as a search does. It uses only the kinds of
// faults that the stored run has, since the system need not tolerate others.
func (w *rewriter) react() {
	rare := w.example.trail.Rare(0, w.example.violatedAt)
	if w.stored.Bounds == nil || len(rare) == 0 || len(w.plan.Faults) >= maxFaults {
		return
	}
	bounds := w.stored.CompleteBounds(w.stored.Bounds())
	bounds.To = time.Duration(w.spec.Faults.To)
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
