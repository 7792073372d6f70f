package recheck

import (
	"math/rand/v2"
	"testing"
	"time"

	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// form is a subject that fails on one seed in oneIn.
type form struct {
	Subject
	oneIn   uint64
	rewrite func(rng *rand.Rand, maxSteps int) Subject
}

func (f *form) Run(seed uint64) (*Trial, error) {
	t := trialOf(run.WordOK, run.WordOK)
	if rand.New(rand.NewPCG(seed, 0)).Uint64N(f.oneIn) == 0 {
		t = trialOf(run.WordViolation, run.WordOK)
	}
	t.Subject, t.Result.Events = f, 100_000
	return t, nil
}

func (f *form) Rewrite(rng *rand.Rand, _ *Trial, maxSteps int) Subject {
	return f.rewrite(rng, maxSteps)
}

// tuneForm returns the best of a form and its rewrites after about the given number of runs.
func tuneForm(seed uint64, runs time.Duration, f *form) Subject {
	found := trialOf(run.WordViolation, run.WordOK)
	found.Result.Seed, found.Result.Events = seed, 100_000
	var now time.Duration
	b := Budget{Jobs: 1, Deadline: runs * time.Second, Clock: func() time.Duration {
		now += time.Second
		return now
	}}
	return tune([]Subject{f}, found, run.NewOrigin(found.Result, spec.Build{}), b).subject
}

// A rare failure is as unlikely in many short runs as in one long run.
func TestShortRunIsNoBetterUntilItFails(t *testing.T) {
	x := &tuner{failure: keptFailure(), firstCost: costOf(100_000)}
	scoreOf := func(events uint64) float64 {
		return x.score(x.newCandidate(nil, &Trial{Result: &run.Result{Events: events}}), 0)
	}
	if short, long := scoreOf(5000), scoreOf(100_000); short > 1.01*long {
		t.Errorf("the short run has the score %v, and the long one %v", short, long)
	}
}

func noRewrite(*rand.Rand, int) Subject { return nil }

func TestTuningTakesLargeStepsFromARareFailure(t *testing.T) {
	rare := &form{oneIn: 30, rewrite: func(rng *rand.Rand, maxSteps int) Subject {
		if maxSteps > smallRewrite && rng.IntN(20) == 0 {
			return &form{oneIn: 2, rewrite: noRewrite}
		}
		return &form{oneIn: 60, rewrite: noRewrite}
	}}
	good := 0
	for seed := range uint64(20) {
		if tuneForm(seed, 400, rare).(*form).oneIn == 2 {
			good++
		}
	}
	if good < 10 {
		t.Errorf("%d of 20 searches found the frequent form", good)
	}
}

func TestCheapestCandidateIsBestWithoutFailures(t *testing.T) {
	x := &tuner{failure: keptFailure(), firstCost: costOf(100_000)}
	for _, events := range []uint64{500_000, 50_000} {
		c := x.newCandidate(nil, &Trial{Result: &run.Result{Events: events}})
		c.runs, c.events = 10, 10*events
		x.candidates = append(x.candidates, c)
		x.cost += 10 * c.cost()
	}
	if x.best() != x.candidates[1] {
		t.Error("the expensive candidate is the best")
	}
}
