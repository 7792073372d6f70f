package harness

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/sim"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
	"simulacrum/simtest/spec"
)

// Shrink implements run.Runner. It pins the request's run, shrinks that scenario, and records the origin of
// the result. It stops that run soon after q.FailsAt, if that part fails in the same way.
func (r Runner) Shrink(q run.Request, goesOn func() bool, same func(*run.Result) bool) (run.Shrunk, error) {
	setup, system, err := r.Prepare(q)
	if err != nil {
		return run.Shrunk{}, err
	}
	original, first, err := executeTrial(setup, Options{Watchdog: q.Watchdog, Until: sim.Time(shrink.Horizon(q.FailsAt))})
	if err == nil && q.FailsAt > 0 && !same(Summarize(q, original)) {
		// Some checks need the whole run. A setup serves only one.
		if setup, system, err = r.Prepare(q); err == nil {
			original, first, err = executeTrial(setup, Options{Watchdog: q.Watchdog})
		}
	}
	if err != nil {
		return run.Shrunk{}, err
	}
	goal := shrink.GoalOf(Summarize(q, original), setup.Known(q))
	first.At = max(first.At, shrink.EvidentAt(goal.Finding))
	origin := setup.StoredOrigin() // it selects a check of a recorded session
	execute := func(s *spec.Scenario, until time.Duration) shrink.Trial {
		candidate, err := system.Prepare(s.Clone(), q)
		if err != nil {
			return shrink.Trial{}
		}
		candidate.origin = origin
		o, t, err := executeTrial(candidate, Options{Watchdog: q.Watchdog, Until: sim.Time(until)})
		if err != nil {
			return t
		}
		result := Summarize(q, o)
		t.Fails = same(result)
		t.At = max(t.At, shrink.EvidentAt(goal.Match(result)))
		return t
	}
	whole := original.Pin(setup.Network) // with the probes that wildcards have chosen
	cfg := shrink.Config{Run: execute, Jobs: q.ShrinkJobs, HasTime: goesOn}
	x := shrink.New(whole, first, cfg)
	if x.Reduce(); x.Until() > 0 && !execute(x.Least(), 0).Fails {
		// The whole run fails differently from its prefix, so shrink again with whole runs.
		cfg.Run = func(s *spec.Scenario, _ time.Duration) shrink.Trial { return execute(s, 0) }
		x = shrink.New(whole, first, cfg)
		x.Reduce()
	}
	least := x.Least().Clone()
	least.WaiveCutFaults() // otherwise the file would be vacuous once the bug is fixed
	small, err := system.Prepare(least.Clone(), q)
	if err != nil {
		return run.Shrunk{}, err
	}
	small.Scripts, small.origin = setup.Scripts, origin
	small.Original = setup.Original
	o, err := Execute(small, Options{Watchdog: q.Watchdog})
	if err != nil {
		return run.Shrunk{}, err
	}
	least.Origin = o.Origin(run.Request{Reference: q.Reference}, Summarize(q, o))
	return run.Shrunk{Text: least.String(), Story: shrink.Describe(whole, x.Least())}, nil
}

// executeTrial executes a run and finds the time of its first safety violation. The caller sets Fails.
func executeTrial(s *Setup, opt Options) (*Outcome, shrink.Trial, error) {
	r, err := Start(s, opt)
	if err != nil {
		return nil, shrink.Trial{}, err
	}
	defer r.Close()
	var times []sim.Time // of event i+1
	r.AfterEvent = func() bool {
		for uint64(len(times)) < r.Sim.Events() {
			times = append(times, r.Sim.Now())
		}
		return false
	}
	r.Work()
	r.Finish()
	o := r.Judge()
	t := shrink.Trial{Faults: o.Faults}
	for i := range o.Verdicts {
		v := &o.Verdicts[i]
		if v.Valid != checker.Violation || v.Check == SLOCheck || slices.Contains(s.LivenessChecks, v.Check) {
			continue
		}
		// A check of the final state names the last event, which says nothing about the time.
		if event := cmp.Or(v.Event, o.EventOf(v)); event > 0 && event < uint64(len(times)) {
			if at := time.Duration(times[event-1]); t.At == 0 || at < t.At {
				t.At = at
			}
		}
	}
	return o, t, nil
}
