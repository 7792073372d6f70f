package explain

import (
	"sync"
	"sync/atomic"
	"time"

	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// trial is one executed run. outcome and log are nil if the simulator broke down.
type trial struct {
	result  *run.Result
	outcome *harness.Outcome
	log     *workLog
}

// runnerFunc adapts a function to run.Once, which turns its panics and hangs into results.
type runnerFunc struct {
	run.Runner
	run func(run.Request) (*run.Result, error)
}

// Run implements run.Runner.
func (r runnerFunc) Run(q run.Request) (*run.Result, error) { return r.run(q) }

// execute makes one observed run. The error is a mistake in the scenario.
// A run that reaches maxEvents, unless that is 0, is abandoned and gives no outcome.
func (e *explainer) execute(q run.Request, opt harness.Options, maxEvents uint64, prepare func() (*harness.Setup, error)) (trial, error) {
	var observed atomic.Pointer[trial] // an abandoned run may still be executing
	result, err := run.Once(runnerFunc{run: func(q run.Request) (*run.Result, error) {
		setup, err := prepare()
		if err != nil {
			return nil, harness.UsageError(err)
		}
		opt.Watchdog = q.Watchdog
		r, err := harness.Start(setup, opt)
		if err != nil {
			return nil, err
		}
		defer r.Close()
		log := observe(r)
		exceeded := limitEvents(r, maxEvents)
		r.Work()
		if r.Finish(); exceeded() {
			return &run.Result{}, nil
		}
		t := &trial{outcome: r.Judge(), log: log}
		log.sim = nil
		observed.Store(t)
		return harness.Summarize(q, t.outcome), nil
	}}, q, false)
	e.progress.countRun()
	if t := observed.Load(); t != nil {
		return trial{result, t.outcome, t.log}, err
	}
	return trial{result: result}, err
}

// limitEvents halts a run at an event, unless that is 0. The returned function reports whether it did.
func limitEvents(r *harness.Run, limit uint64) (exceeded func() bool) {
	exceeded = func() bool { return limit > 0 && r.Sim.Events() >= limit }
	observer := r.AfterEvent
	r.AfterEvent = func() bool { return observer != nil && observer() || exceeded() }
	return exceeded
}

// runRequest executes the run of a request.
func (e *explainer) runRequest(q run.Request, opt harness.Options) (trial, error) {
	return e.execute(q, opt, 0, func() (*harness.Setup, error) {
		setup, _, err := e.preparer.Prepare(q)
		return setup, err
	})
}

// runScenario executes a pinned scenario with its own seed, up to the horizon unless that is 0. A
// scenario that the system rejects gives the zero trial.
func (e *explainer) runScenario(s *spec.Scenario, horizon sim.Time, maxEvents uint64) trial {
	q := run.Request{Scenario: e.request.Scenario, Seed: s.Seed, Reference: e.request.Reference}
	t, err := e.execute(q, harness.Options{Until: horizon}, maxEvents, func() (*harness.Setup, error) {
		if _, err := s.Validate(); err != nil {
			return nil, err
		}
		return e.system.Prepare(s.Clone(), q)
	})
	if err != nil {
		return trial{}
	}
	return t
}

// failsAlike reports whether a trial has the finding that is being explained.
func (e *explainer) failsAlike(t trial) bool {
	return t.outcome != nil && e.goal.IsMet(t.result)
}

// inParallel calls fn for 0 to n-1 on the explainer's jobs. It starts no call after the deadline.
func (e *explainer) inParallel(n int, deadline time.Time, fn func(i int)) {
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(e.jobs, n) {
		workers.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && e.hasTime(deadline); i = int(next.Add(1)) - 1 {
				fn(i)
			}
		})
	}
	workers.Wait()
}
