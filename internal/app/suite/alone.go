package suite

import (
	"errors"
	"os"
	"sync"
	"sync/atomic"

	"simulacrum/checker"
	"simulacrum/simtest/run"
)

// runGate lets runs execute in parallel, or one of them alone. Each run has its own database, but all
// share files, ports, processors, and the server's views such as pg_locks.
type runGate struct {
	mu            sync.RWMutex
	entered, left atomic.Int64
}

// enter waits until a run may execute. leave ends the run, and reports whether another has executed
// at the same time.
func (g *runGate) enter(alone bool) (leave func() (overlapped bool)) {
	lock, unlock := g.mu.RLock, g.mu.RUnlock
	if alone {
		lock, unlock = g.mu.Lock, g.mu.Unlock
	}
	lock()
	leftBefore := g.left.Load()
	g.entered.Add(1)
	return func() bool {
		defer unlock()
		defer g.left.Add(1)
		return g.entered.Load()-leftBefore > 1
	}
}

// interferenceCaveat is followed by the names of the tests, if the output has them.
const interferenceCaveat = "a failure beside parallel runs did not repeat alone, so runs interfere or a test is flaky; use -jobs 1"

// classify triages a run, and returns the run to report. If parallel runs seem to have caused its
// failure, that is a repetition without them.
func (r *suiteRunner) classify(s *session) (*session, error) {
	e, err := r.triage(s)
	if err != nil || !s.overlapped || s.triage == nil {
		return s, err
	}
	attempts := attemptsAlone(e, s.triage.Class)
	if attempts == 0 {
		return s, nil
	}
	// The folder of a seed belongs to the run that is reported.
	kept := s.dir + ".parallel"
	if err := os.Rename(s.dir, kept); err != nil {
		return nil, err
	}
	var alone *session
	var again evidence
	for range attempts {
		alone, again, err = r.runAlone(*s.trial)
		if err != nil {
			return nil, err
		}
		if !contradicts(again, e) {
			return s, errors.Join(os.RemoveAll(s.dir), os.Rename(kept, s.dir))
		}
	}
	caveat := interferenceCaveat
	if tests := subtract(e.tests, again.tests); len(tests) > 0 {
		caveat += ": " + listTests(tests)
	}
	alone.Remarks.Add(checker.NotReached, caveat)
	_, err = r.triage(alone)
	return alone, errors.Join(err, os.RemoveAll(kept))
}

// attemptsAlone returns how many runs without parallel ones must contradict a failure before it is
// dropped, or 0 if it stands anyway. Other runs cannot cause a race or a violation in this run's
// database. A finding has repeated already, so one lucky run must not drop it.
func attemptsAlone(e evidence, class run.Class) int {
	switch {
	case !e.failed || e.violated || e.raced:
		return 0
	case class == run.ClassFinding:
		return 2
	case class == run.ClassUnexplained:
		return 1
	}
	return 0
}

// contradicts reports whether a run has reached the faults of a failed one, violates no other check,
// and lacks one of its failures.
func contradicts(again, failed evidence) bool {
	reachedFaults := len(again.faults) >= len(failed.faults)
	lacksFailure := !again.failed || len(subtract(failed.tests, again.tests)) > 0
	return reachedFaults && !again.violated && lacksFailure
}

// runAlone runs a trial again while no other executes. So do the runs that then classify it.
func (r *suiteRunner) runAlone(t trial) (*session, evidence, error) {
	t.alone = true
	if err := os.RemoveAll(t.cluster.Dir); err != nil {
		return nil, evidence{}, err
	}
	s, err := t.run(r.ctx)
	if err != nil {
		return nil, evidence{}, err
	}
	e, err := r.evidenceOf(s)
	return s, e, err
}
