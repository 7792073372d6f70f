package dbtest

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"simulacrum/scenarios"
	"simulacrum/simtest/dbtest/internal/bubble"
	"simulacrum/simtest/dbtest/internal/stepper"
)

// Check tests a property like rapid.Check, with a new cluster for each case. rapid's flags apply, such
// as -rapid.checks, -rapid.seed and -rapid.failfile.
//
// When the property returns, all faults heal and the simulator's checks judge the case. The smallest
// failing case is stored as a run for "simulate view". Check also fails if no case has tested anything.
// If a case leaves something unjudged, the search continues, and Check fails at its end.
//
// Unless the test is parallel, each case seeds crypto/rand and math/rand for the whole process.
func Check(t *testing.T, cfg Config, property func(t *rapid.T, c *Cluster)) {
	t.Helper()
	if t.Failed() {
		t.Fatal("dbtest: the test has already failed, so rapid cannot run")
	}
	s := &suite{t: t, cfg: cfg}
	s.run(func() {
		if cfg.DrawTopology == nil {
			s.err = s.initialState(cfg.Topology).err
		}
		if s.err == nil {
			rapid.Check(t, func(t *rapid.T) { s.checkCase(t, property) })
		}
	})
}

// Run calls test once, with a cluster as in Check. The rules of synctest.Test apply to its t: call
// t.Run and t.Parallel outside.
func Run(t *testing.T, cfg Config, test func(t *testing.T, c *Cluster)) {
	t.Helper()
	if cfg.DrawTopology != nil || cfg.DrawKnobs != nil {
		t.Fatal("dbtest: Run draws nothing: use Check, or set Topology and Knobs")
	}
	cfg.Seed = cmp.Or(cfg.Seed, 1)
	s := &suite{t: t, cfg: cfg, coverage: coverage{single: true}}
	s.run(func() { s.runCase(test) })
	if s.skipped {
		t.SkipNow()
	}
}

// suite is one call of Check or Run.
type suite struct {
	t           *testing.T
	cfg         Config
	monitor     *bubble.Monitor
	states      map[string]initialState // by topology
	cache       *stepper.Cache          // nil until rapid shrinks
	shrinkStart time.Time
	coverage    coverage
	readOnly    bool // see fault.Layout
	random      randomness
	drawn       string              // the drawn configuration of the last case
	resolved    *scenarios.Resolved // its scenario

	err          error // a failure that rapid does not report
	skipped      bool
	current      *testCase
	failed       *testCase // the last that failed: rapid ends with the smallest
	failure      string    // its message, or empty if the case is only unjudged
	unjudged     *testCase // the case with the fewest statements that has left something unjudged
	cause        string    // identifies the first failure, if its stack in rapid does not
	unrepeatable string    // how the repetition of the first failure differed
}

// run calls body under a monitor, and reports the result. An unjudged case counts only if nothing has
// failed, because a later case may show the harm of a possible race.
func (s *suite) run(body func()) {
	t := s.t
	t.Helper()
	if err := s.cfg.validate(); err != nil {
		t.Fatalf("dbtest: invalid Config: %v", err)
	}
	s.states = map[string]initialState{}
	if bubble.Inside() {
		t.Fatal("dbtest: called inside a synctest bubble: call it directly from the test, since it creates its own")
	}
	restore := s.random.enable(t)
	defer restore()
	returned := false
	abandoned := bubble.Watch(t, func(m *bubble.Monitor) {
		s.monitor = m
		body()
		returned = true
	})
	if abandoned != nil {
		s.err, s.failed, s.failure = abandoned, s.current, abandoned.Error()
	} else if returned && s.err == nil && !s.skipped {
		if err := s.coverage.check(); err != nil {
			s.err = fmt.Errorf("%w\n%s", err, &s.coverage)
		} else if x := s.unjudged; x != nil {
			s.err, s.failed, s.failure = leftUnjudged(x.driver.outcome), x, ""
		}
	}
	if s.err != nil {
		t.Errorf("dbtest: %v", s.err)
	}
	if s.err != nil || !returned {
		s.explainFailure()
		t.FailNow()
	}
	t.Logf("dbtest: %s", &s.coverage)
}

// initialState returns the result of Config.Setup for a topology.
func (s *suite) initialState(topology Topology) initialState {
	key := fmt.Sprint(topology)
	if _, ok := s.states[key]; !ok {
		cfg := s.cfg
		cfg.Topology = topology
		s.current = nil
		s.random.seed(setupSeed)
		s.states[key] = runSetup(s.t, s.monitor, cfg)
	}
	return s.states[key]
}

// prepare returns a case that starts from the result of Config.Setup.
func (s *suite) prepare(cfg Config) (*testCase, error) {
	state := s.initialState(cfg.Topology)
	if state.err != nil {
		return nil, state.err
	}
	// Most cases of shrinking keep the drawn configuration, and cost less than resolving it again.
	if drawn := fmt.Sprint(cfg.Seed, cfg.Topology, cfg.Knobs); drawn != s.drawn {
		r, err := cfg.resolve(uint64(cfg.Seed), state.epoch)
		if err != nil {
			return nil, err
		}
		s.drawn, s.resolved = drawn, r
	}
	s.current = newCase(s.monitor, cfg, s.resolved, scenarios.Options{Snapshot: state.snapshot}, s.cache)
	s.current.driver.traffic.tally = &s.coverage.results
	s.random.seed(uint64(cfg.Seed))
	s.current.driver.requests.unseeded = s.random.scope == nil
	return s.current, nil
}

// draw returns the configuration of one case.
func (cfg Config) draw(t *rapid.T) Config {
	if cfg.Seed == 0 {
		cfg.Seed = rapid.Uint32Range(1, math.MaxUint32).Draw(t, "Config.Seed")
	}
	if cfg.DrawTopology != nil {
		cfg.Topology = cfg.DrawTopology.Draw(t, "Config.Topology")
	}
	if cfg.DrawKnobs != nil {
		knobs := map[string]int64{}
		maps.Copy(knobs, cfg.DrawKnobs.Draw(t, "Config.Knobs"))
		maps.Copy(knobs, cfg.Knobs)
		cfg.Knobs = knobs
	}
	return cfg
}

// checkCase runs and judges one case of a property.
func (s *suite) checkCase(t *rapid.T, property func(*rapid.T, *Cluster)) {
	x, err := s.prepare(s.cfg.draw(t))
	if err != nil {
		t.Fatalf("dbtest: %v", err)
	}
	x.driver.faults.layout.ReadOnly = s.readOnly
	panicked := x.execute(func() { rapid.SyncTest(t, func(t *rapid.T) { x.call(t, property) }) })
	shrinking := s.cache != nil
	if s.failed != nil && !shrinking { // rapid repeats the first failure, and then shrinks it
		s.unrepeatable = s.failed.driver.requests.Difference(x.driver.requests)
		s.cache, s.shrinkStart = new(stepper.Cache), time.Now()
	}
	if isRapidSkip(x.panicked) && x.driver.outcome == nil {
		panic(panicked)
	}
	s.observe(x)
	checks := failedChecks(x.driver.outcome)
	fail := func(err error) {
		s.failed, s.failure = x, err.Error()
		t.Fatalf("dbtest: %v", err)
	}
	// rapid distinguishes failures by their stacks, so each kind has a call of its own. All checks have
	// one stack, as do all calls of Concurrently. Skipping a case makes the shrinker reject it.
	keepCause := func(causes ...string) {
		switch {
		case !shrinking && len(causes) > 0:
			s.cause = causes[0]
		case s.cause != "" && !slices.Contains(causes, s.cause):
			t.Skip("dbtest: this is not the failure that is being shrunk")
		}
	}
	switch {
	case x.driver.stuck != nil:
		fail(x.driver.stuck)
	case panicked != nil && !isRapidSkip(x.panicked):
		keepCause(x.stack)
		s.failed, s.failure = x, fmt.Sprint(panicked)
		if checks != nil {
			t.Logf("dbtest: %v", checks)
		}
		panic(panicked)
	case checks != nil:
		keepCause(checkCauses(x.driver.outcome, s.cfg.Always)...)
		fail(checks)
	case t.Failed():
		s.failed, s.failure = x, seeTestOutput
	case x.leak != nil:
		fail(x.leak)
	case s.failed == nil: // draws must keep their meaning after a failure
		s.readOnly = s.coverage.readOnly()
	}
}

const seeTestOutput = "see the output of the test"

// runCase runs and judges the only case of Run.
func (s *suite) runCase(test func(*testing.T, *Cluster)) {
	x, err := s.prepare(s.cfg)
	if err != nil {
		s.err = err
		return
	}
	defer func() { // synctest.Test exits the goroutine if the test fails
		s.observe(x)
		s.failed, s.failure = x, seeTestOutput
		s.err = cmp.Or(x.driver.stuck, failedChecks(x.driver.outcome), x.leak)
	}()
	panicked := x.execute(func() {
		synctest.Test(s.t, func(t *testing.T) {
			defer func() { s.skipped = t.Skipped() }()
			test(t, x.start(t))
		})
	})
	if panicked != nil {
		panic(panicked)
	}
}

// observe counts what a judged case has tested, and records whether it has left something unjudged.
func (s *suite) observe(x *testCase) {
	o, faults := x.driver.outcome, &x.driver.faults
	summary := Summary{Trace: o.Hash, Statements: int(o.Statements), Faults: x.markMet()}
	s.coverage.add(o, faults)
	if len(o.Unjudged) > 0 && (s.unjudged == nil || o.Statements < s.unjudged.driver.outcome.Statements) {
		s.unjudged = x
	}
	if s.cfg.Observe != nil {
		s.cfg.Observe(summary)
	}
}
