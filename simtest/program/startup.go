package program

import (
	"fmt"
	"sync"
	"time"

	"simulacrum/sim"
	"simulacrum/sim/env"
	"simulacrum/simtest"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
	"simulacrum/simtest/world"
)

// maxStartup is how long drawn faults wait for the programs on the database.
const maxStartup = 3 * time.Minute

// startupRunner runs a scenario whose drawn faults wait until its programs are ready.
//
// Plans, their budgets and the checks all use absolute times. So a rehearsal without faults
// measures the start of each seed, and the fault window moves before the plan is drawn. The
// scenario that a run records then has ordinary times.
type startupRunner struct {
	harness.Runner
	library  databaseLibrary
	measured *sync.Map // of startups, by rehearsalKey
}

type rehearsalKey struct {
	seed   uint64
	varies bool
}

// startup is the result of a rehearsal.
type startup struct {
	ready bool
	at    time.Duration
}

// forRequest returns the runner of one request, and the request for it. It applies -duration itself,
// which would otherwise scale the wait.
func (r startupRunner) forRequest(q run.Request) (run.Runner, run.Request, error) {
	unplanned := q
	unplanned.Plan = "" // the plan.txt of a run must find the same window
	s, system, notes, err := r.Requested(unplanned)
	if err != nil {
		return nil, q, harness.UsageError(err)
	}
	key := rehearsalKey{q.Seed, q.Varies()}
	if q.Lineage != nil {
		key.seed = q.Lineage.Seed
	}
	known, ok := r.measured.Load(key)
	if !ok {
		if known, err = rehearse(s.Clone(), system, run.Request{Scenario: q.Scenario, Seed: key.seed, Watchdog: q.Watchdog}); err != nil {
			return r.Runner, q, nil // which reports the error with its place
		}
		r.measured.Store(key, known)
	}
	library := r.library
	library.scenario, library.system = s, annotatedSystem{system, append(notes, known.(startup).delayFaults(s)...)}
	q.Duration = 0
	return harness.Runner{Library: library}, q, nil
}

// delayFaults moves the fault window and the end of the run, and returns a note if it does.
func (st startup) delayFaults(s *spec.Scenario) (notes []string) {
	if !st.ready {
		return []string{fmt.Sprintf("faults did not wait for the programs: without faults, they fail or are not ready within %v", maxStartup)}
	}
	s.Faults.StrictFrom = true
	// The plan's timers change the order of simultaneous events, so the real start differs a little.
	delay := spec.Duration((st.at + st.at/10 + time.Second).Round(time.Second)) - s.Faults.From
	if delay <= 0 {
		return nil
	}
	s.Faults.From, s.Faults.To, s.Duration = s.Faults.From+delay, s.Faults.To+delay, s.Duration+delay
	return []string{fmt.Sprintf("drawn faults wait for the programs until %s, so the run is %s longer", sim.Time(s.Faults.From), delay)}
}

// rehearse runs a scenario without faults until a client finds all programs ready. It changes s.
func rehearse(s *spec.Scenario, system harness.System, q run.Request) (st startup, err error) {
	s.Faults.Families, s.Faults.Kinds, s.Faults.Plan = []string{}, nil, nil
	s.Faults.From, s.Faults.To, s.Duration = spec.Duration(maxStartup), spec.Duration(maxStartup), spec.Duration(maxStartup)
	app := spec.SectionOf[*application](s)
	observer := *app.system
	observer.Client = func(t env.Task, c *simtest.Client) error {
		if awaitReady(t, c, app.programs(), app.Client.Protocol); !st.ready && c.Mono() < c.Start() {
			st = startup{true, time.Duration(world.Simulation(c.Env).Now())}
		}
		return t.Sleep(maxStartup)
	}
	app.system = &observer
	setup, err := system.Prepare(s, q)
	if err != nil {
		return st, err
	}
	r, err := harness.Start(setup, harness.Options{Watchdog: q.Watchdog})
	if err != nil {
		return st, err
	}
	defer r.Close()
	r.While(sim.Time(maxStartup), func() bool { return !st.ready && len(r.Sim.Findings()) == 0 })
	return st, nil
}

// annotatedSystem adds notes to the runs of a system.
type annotatedSystem struct {
	harness.System
	notes []string
}

// Prepare implements harness.System.
func (a annotatedSystem) Prepare(s *spec.Scenario, q run.Request) (*harness.Setup, error) {
	setup, err := a.System.Prepare(s, q)
	if err == nil {
		setup.Notes = append(setup.Notes, a.notes...)
	}
	return setup, err
}
