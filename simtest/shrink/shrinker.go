package shrink

import (
	"slices"
	"sync"
	"time"

	"simulacrum/nemesis"
	"simulacrum/simtest/spec"
)

// minSlack is the least time after the violation within which a smaller run may fail.
const minSlack = 2 * time.Second

// Horizon returns the time by which a smaller run must repeat a violation at the given time. It returns 0
// for 0, which stands for an unknown time.
func Horizon(at time.Duration) time.Duration {
	if at == 0 {
		return 0
	}
	return at + max(minSlack, at/4)
}

// Trial is the result of running a scenario.
type Trial struct {
	// Fails is set if the run fails like the original one.
	Fails bool
	// At is the time of the safety violation, or 0 if there is none or its time is unknown.
	At time.Duration
	// Faults are the reports of the plan's faults, or nil if they are unknown.
	Faults []nemesis.Report
}

// Config connects a Shrinker to a system under test.
type Config struct {
	// Run executes a scenario, and stops it at until unless that is 0.
	Run func(s *spec.Scenario, until time.Duration) Trial
	// Jobs is the number of concurrent calls of Run. The result does not depend on it.
	Jobs int
	// HasTime, if not nil, reports whether more runs may start.
	HasTime func() bool
}

// Shrinker holds the smallest failing scenario found so far.
type Shrinker struct {
	cfg   Config
	least *spec.Scenario
	trial Trial // of least
	tried map[string]bool
	// horizon is the time by which a candidate must fail, or 0. A scenario whose violation comes much
	// later is no easier to debug, however few parts it has.
	horizon time.Duration
	// stopsEarly is set if runs stop at the horizon. Some checks need the whole run.
	stopsEarly bool
	// retriedAt is the number of faults at which retryRemovals last gave up.
	retriedAt int
}

// New returns a Shrinker for a pinned scenario and its failing trial.
func New(s *spec.Scenario, whole Trial, cfg Config) *Shrinker {
	cfg.Jobs = max(cfg.Jobs, 1)
	x := &Shrinker{cfg: cfg, tried: map[string]bool{s.String(): true}}
	x.Accept(s, whole)
	return x
}

// Least returns the smallest failing scenario. The caller must not modify it.
func (x *Shrinker) Least() *spec.Scenario { return x.least }

// Until returns the time at which runs can stop, or 0 if they must reach their end.
func (x *Shrinker) Until() time.Duration {
	if x.stopsEarly {
		return x.horizon
	}
	return 0
}

// Accept makes a failing scenario the smallest one, and moves the horizon up to its violation.
func (x *Shrinker) Accept(s *spec.Scenario, t Trial) {
	x.least, x.trial = s, t
	horizon := Horizon(t.At)
	if t.At == 0 || x.horizon > 0 && horizon > x.horizon*4/5 { // a small gain is not worth the extra run
		return
	}
	// A check may blame an operation whose effect is lost only after that horizon.
	if fails := x.cfg.Run(s, horizon).Fails; fails || !x.stopsEarly {
		x.horizon, x.stopsEarly = horizon, fails
	}
}

// Reproduces reports whether a trial fails, and early enough to replace the smallest scenario.
func (x *Shrinker) Reproduces(t Trial) bool { return t.Fails && (x.horizon == 0 || t.At <= x.horizon) }

// Try applies a change to a copy of the smallest scenario, and keeps the copy if it is valid and
// still fails. It reports whether it did.
func (x *Shrinker) Try(change func(*spec.Scenario)) bool {
	return x.tryEach(1, func(s *spec.Scenario, _ int) { change(s) }) == 0
}

// candidate is the scenario that results from one of several alternative changes.
type candidate struct {
	index    int
	scenario *spec.Scenario
	text     string
	trial    Trial
}

// tryEach keeps the first of n alternative changes that still fails, and returns its index or -1.
// It runs the next alternatives speculatively, and discards their results if an earlier one fails.
func (x *Shrinker) tryEach(n int, change func(s *spec.Scenario, i int)) int {
	for next := 0; next < n; {
		var batch []*candidate
		for ; next < n && len(batch) < x.cfg.Jobs; next++ {
			s := x.least.Clone()
			change(s, next)
			text := s.String()
			if _, err := s.Validate(); err == nil && !x.tried[text] {
				batch = append(batch, &candidate{index: next, scenario: s, text: text})
			}
		}
		if len(batch) == 0 || x.cfg.HasTime != nil && !x.cfg.HasTime() {
			break
		}
		var others sync.WaitGroup
		for _, c := range batch[1:] {
			others.Go(func() { c.trial = x.cfg.Run(c.scenario, x.Until()) })
		}
		batch[0].trial = x.cfg.Run(batch[0].scenario, x.Until())
		others.Wait()
		for _, c := range batch {
			if x.tried[c.text] = true; x.Reproduces(c.trial) {
				x.Accept(c.scenario, c.trial)
				return c.index
			}
		}
	}
	return -1
}

// thin removes ever smaller chunks of a list, in the order of nemesis.Thin but on several jobs. keep
// restricts a scenario to the given items.
func (x *Shrinker) thin(all []string, keep func(s *spec.Scenario, rest []string)) {
	for size := len(all); size > 0; size /= 2 {
		for from := 0; from < len(all); {
			without := func(chunk int) []string {
				start := from + chunk*size
				return slices.Concat(all[:start], all[min(start+size, len(all)):])
			}
			chunk := x.tryEach((len(all)-from+size-1)/size, func(s *spec.Scenario, i int) { keep(s, without(i)) })
			if chunk < 0 {
				break
			}
			all, from = without(chunk), from+chunk*size
		}
	}
}
