package recheck

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"simulacrum/checker"
	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/internal/aim"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// scenario is a pinned scenario of any system, as a Subject.
type scenario struct {
	spec   *spec.Scenario
	system harness.System
	stored *harness.Setup // of the file from which it derives
	// isSafety is set if the stored failure is a safety violation, which no amount of load or faults excuses.
	isSafety bool
	// until is the time at which runs stop, or 0. The time after the faults is most of a whole run, and
	// few safety checks need it.
	until time.Duration
	// isFallback is set for a whole workload that competes with its narrowed forms.
	isFallback bool
	// scripts is the folder of its scripts, and scriptsChanged is set if they differ from those that failed.
	scripts        string
	scriptsChanged bool
}

// runDetails is what a trial of a scenario has besides its result.
type runDetails struct {
	outcome *harness.Outcome
	trail   *aim.Trail
	reached circumstances // the probes and the orders
	// violatedAt is the time of the first violation, or else the end of the run.
	violatedAt time.Duration
	// times has the time of each event, if the run has a violation.
	times []sim.Time
}

// violationEvent returns the last event at the time of the violation.
func (d *runDetails) violationEvent() uint64 {
	after, _ := slices.BinarySearch(d.times, sim.Time(d.violatedAt)+1)
	return uint64(after - 1)
}

func (d *runDetails) timeOf(event uint64) time.Duration { return time.Duration(d.times[event]) }

// with returns a changed copy.
func (s *scenario) with(change func(*spec.Scenario)) *scenario {
	changed := *s
	changed.spec = s.spec.Clone()
	change(changed.spec)
	return &changed
}

func (s *scenario) equals(other *scenario) bool {
	return s.until == other.until && s.spec.String() == other.spec.String()
}

// Run implements Subject.
func (s *scenario) Run(seed uint64) (*Trial, error) {
	// A replay notices from the scenario's seed that it cannot match its recording event for event.
	if seed != s.spec.Seed && !s.spec.ReplaysSession() {
		s = s.with(func(sc *spec.Scenario) {
			// A fork would give all seeds the same randomness.
			sc.Seed, sc.Faults.Forks, sc.Faults.Original = seed, nil, nil
			if w := spec.SectionOf[workloadSection](sc); w != nil {
				w.ReseedWorkload(seed)
			}
		})
	}
	return s.runUntil(seed, s.until)
}

// runnerFunc adapts a function to run.Once, which turns its panics and hangs into results.
type runnerFunc struct {
	run.Runner
	run func(run.Request) (*run.Result, error)
}

// Run implements run.Runner.
func (r runnerFunc) Run(q run.Request) (*run.Result, error) { return r.run(q) }

// runUntil makes a run, and stops it at until unless that is 0.
func (s *scenario) runUntil(seed uint64, until time.Duration) (*Trial, error) {
	var details atomic.Pointer[runDetails] // an abandoned run may still be executing
	result, err := run.Once(runnerFunc{run: func(q run.Request) (*run.Result, error) {
		setup, err := s.system.Prepare(s.spec.Clone(), q)
		if err != nil {
			return nil, harness.UsageError(err)
		}
		setup.Scripts = s.scripts
		setup.Original = s.stored.Original
		r, err := harness.Start(setup, harness.Options{Until: sim.Time(until), Watchdog: q.Watchdog})
		if err != nil {
			return nil, err
		}
		defer r.Close()
		d, result := s.observe(r, q)
		details.Store(d)
		return result, nil
	}}, run.Request{Scenario: s.spec.Name, Seed: seed}, false)
	return &Trial{Subject: s, Result: result, details: details.Load()}, err
}

// observe executes a run that has been started, and records what mutations and a stored copy need.
func (s *scenario) observe(r *harness.Run, q run.Request) (*runDetails, *run.Result) {
	d := &runDetails{trail: aim.Record(r.Sim, s.stored.TriggerProbes()), reached: circumstances{}}
	first := map[env.Probe]sim.Time{}
	r.Sim.OnProbe(func(_ *sim.Proc, probe env.Probe, count int64) {
		if count == 1 && first[probe] == 0 {
			first[probe] = r.Sim.Now()
		}
	})
	times := []sim.Time{0} // by event
	r.AfterEvent = func() bool {
		for uint64(len(times)) <= r.Sim.Events() {
			times = append(times, r.Sim.Now())
		}
		return false
	}
	r.Work()
	r.Finish()
	d.outcome = r.Judge()
	for _, p := range s.ownProbes() {
		if r.Sim.ProbeCount(p) > 0 {
			d.reached[probePrefix+string(p)] = time.Duration(first[p])
		}
	}
	d.reached.addOrders(d.outcome.History, d.outcome.Faults)
	result := harness.Summarize(q, d.outcome)
	d.violatedAt = time.Duration(d.outcome.End)
	if result.Violated() {
		d.times = times
	}
	for _, check := range checksOf(run.NewOrigin(result, spec.Build{})) {
		if event := d.outcome.ViolationEvent(check); event+1 < uint64(len(times)) {
			d.violatedAt = min(d.violatedAt, time.Duration(times[event]))
		}
	}
	d.outcome.SetTrail(d.trail, d.times)
	return d, result
}

// ownProbes returns the probes of the code under test. Those of a run with guests are in the simulator or
// in the database, where a fix of the guest may take any other path. The same holds for incidental probes.
func (s *scenario) ownProbes() []env.Probe {
	if spec.SectionOf[spec.GuestLister](s.spec) != nil {
		return nil
	}
	if section := spec.SectionOf[workloadSection](s.spec); section != nil && len(s.spec.Faults.Plan) == 0 {
		return slices.DeleteFunc(slices.Clone(s.stored.Probes), section.IsIncidental)
	}
	return s.stored.Probes
}

// isObsolete reports whether a circumstance belongs to code that has been replaced.
func (s *scenario) isObsolete(name string) bool {
	if probe, isProbe := strings.CutPrefix(name, probePrefix); isProbe {
		return s.scriptsChanged || !slices.Contains(s.stored.Probes, env.Probe(probe))
	}
	return s.scriptsChanged && strings.HasPrefix(name, operationPrefix)
}

// Store implements Subject. It replaces the trial's result by the explained one.
func (s *scenario) Store(t *Trial, q run.Request) (string, error) {
	q.Scenario, q.Seed, q.Until = filepath.Join(q.Out, run.PinnedFile), t.Result.Seed, s.until
	result, err := run.Once(runnerFunc{run: func(q run.Request) (*run.Result, error) {
		t.details.outcome.Options.Watchdog = q.Watchdog
		return harness.Conclude(q, t.details.outcome, 0), nil
	}}, q, false)
	if err != nil {
		return "", err
	}
	if !result.Violated() {
		return "", errors.New("cannot store the failing run: " + result.Internal + result.Unwritten + result.Difference)
	}
	t.Result = result
	return q.View(), nil
}

// Encode implements Subject. It makes all paths relative to dir.
func (s *scenario) Encode(t *Trial, failure *spec.Origin, dir string) (string, error) {
	file, outcome := s.spec.Clone(), t.details.outcome
	outcome.Options.Watchdog = nil // it belongs to the finished run
	file.Origin = KeptOrigin(outcome.Origin(run.Request{Until: s.until}, t.Result), failure)
	paths := []*string{&file.Origin.Scripts}
	if failure.Original != nil {
		source := new(*failure.Original)
		file.Origin.Original = source
		paths = append(paths, &source.Scenario, &source.Plan)
	}
	if guests := spec.SectionOf[spec.GuestLister](file); guests != nil {
		paths = append(paths, guests.GuestPaths()...)
	}
	for _, path := range paths {
		*path = relativePath(dir, *path)
	}
	return file.String(), nil
}

// KeptOrigin returns the origin of a kept file: that of its own run, with what keep has learned about failure.
func KeptOrigin(own, failure *spec.Origin) *spec.Origin {
	o := *own
	if o.Check != failure.Check {
		o.Check, o.Reason = failure.Check, failure.Reason
	}
	o.Signatures, o.Rate = failure.Signatures, failure.Rate
	o.Original, o.Pace = failure.Original, failure.Pace
	return &o
}

// relativePath returns an absolute path as seen from dir, so that a kept file works in any checkout. The result
// starts with a dot, which distinguishes it from an import path. Any other path is returned as it is.
func relativePath(dir, path string) string {
	relative, err := filepath.Rel(dir, path)
	if err != nil || !filepath.IsAbs(path) {
		return path
	}
	if !strings.HasPrefix(relative, ".") {
		relative = "./" + relative
	}
	return filepath.ToSlash(relative)
}

// narrow restricts a scenario's workload to the case that ran at the given time before the run's
// violation, and reports whether there is one.
func (d *runDetails) narrow(s *spec.Scenario, lead time.Duration) bool {
	n, ok := d.outcome.Reporter.(narrower)
	return ok && checker.Worst(d.outcome.Verdicts...) == checker.Violation && n.NarrowWorkload(s, d.violatedAt, lead)
}

// guideVisits returns the last visit of each probe of an origin's guide. d and o may be nil.
func (d *runDetails) guideVisits(o *spec.Origin) []aim.Visit {
	if d == nil || o == nil {
		return nil
	}
	return slices.DeleteFunc(d.trail.Rare(0, d.violatedAt), func(v aim.Visit) bool { return !slices.Contains(o.Guide, string(v.Probe)) })
}
