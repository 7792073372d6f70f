package recheck

import (
	"math/rand/v2"
	"testing"
	"time"

	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// form is a subject that fails on one seed in oneIn. Of the other seeds, one in akinOneIn has a violation with
// another signature, unless that is 0.
type form struct {
	Subject
	oneIn, akinOneIn uint64
	runs             int
	rewrite          func(rng *rand.Rand, maxSteps int) Subject
	// halvings is how often the cost of its runs has been halved, and cheaper is its cheaper form, or nil.
	halvings int
	cheaper  *form
}

func (f *form) Run(seed uint64) (*Trial, error) {
	t := trialOf(run.WordOK, run.WordOK)
	if rng := rand.New(rand.NewPCG(seed, 0)); rng.Uint64N(f.oneIn) == 0 {
		t = trialOf(run.WordViolation, run.WordOK)
	} else if f.akinOneIn > 0 && rng.Uint64N(f.akinOneIn) == 0 {
		t = trialOf(run.WordOK, run.WordViolation)
	}
	f.runs++
	t.Subject, t.Result.Events = f, 100_000>>f.halvings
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
	b := Budget{Jobs: 1, Deadline: runs * time.Second, Clock: func() time.Duration { return now }}
	return tune([]Subject{timed{f, &now}}, found, run.NewOrigin(found.Result, spec.Build{}), b).subject.(timed).Subject
}

// timed is a subject whose runs, and those of its rewrites, advance a clock by a second for each 100,000 events.
type timed struct {
	Subject
	now *time.Duration
}

func (s timed) Run(seed uint64) (*Trial, error) {
	t, err := s.Subject.Run(seed)
	*s.now += time.Duration(t.Result.Events) * time.Second / 100_000
	return t, err
}

func (s timed) cheaperForms(*rand.Rand, *candidate) []Subject {
	if cheaper := s.Subject.(*form).cheaper; cheaper != nil {
		return []Subject{timed{cheaper, s.now}}
	}
	return nil
}

func (s timed) Rewrite(rng *rand.Rand, example *Trial, maxSteps int) Subject {
	if child := s.Subject.Rewrite(rng, example, maxSteps); child != nil {
		return timed{child, s.now}
	}
	return nil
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

func TestOnlySlowFormsGetTheWholeBudget(t *testing.T) {
	quick, slow := &form{oneIn: 2, rewrite: noRewrite}, &form{oneIn: 8, rewrite: noRewrite}
	tuneForm(1, 800, quick)
	tuneForm(1, 800, slow)
	if quick.runs != int(usualTuning/time.Second) || slow.runs != 800 {
		t.Errorf("the quick form had %d runs, and the slow one %d", quick.runs, slow.runs)
	}
}

func TestEqualCandidatesDoNotProlongTuning(t *testing.T) {
	runs := 0
	for seed := range uint64(10) {
		var all []*form
		var rewrite func(*rand.Rand, int) Subject
		rewrite = func(*rand.Rand, int) Subject {
			all = append(all, &form{oneIn: 3, rewrite: rewrite})
			return all[len(all)-1]
		}
		tuneForm(seed, 800, rewrite(nil, 0).(*form))
		for _, f := range all {
			runs += f.runs
		}
	}
	if runs > 1200 {
		t.Errorf("ten searches have made %d runs", runs)
	}
}

// successesAmong returns how many of 20 searches end with the good form. One rewrite in 30 gives that, and
// the others give the bad one.
func successesAmong(good, bad form) (n int) {
	good.rewrite, bad.rewrite = noRewrite, noRewrite
	for seed := range uint64(20) {
		rare := &form{oneIn: 200, rewrite: func(rng *rand.Rand, _ int) Subject {
			if rng.IntN(30) == 0 {
				return new(good)
			}
			return new(bad)
		}}
		if tuneForm(seed, 600, rare).(*form).oneIn == good.oneIn {
			n++
		}
	}
	return n
}

func TestOtherSignaturesGuideTuning(t *testing.T) {
	if n := successesAmong(form{oneIn: 15, akinOneIn: 2}, form{oneIn: 400}); n < 16 {
		t.Errorf("%d of 20 searches found the frequent form", n)
	}
}

func TestOtherSignaturesDoNotMakeACandidateTheBest(t *testing.T) {
	x := &tuner{failure: keptFailure(), firstCost: costOf(100_000), failed: 9, akin: 40}
	for _, violations := range [][2]int{{4, 40}, {5, 0}} {
		c := x.newCandidate(nil, &Trial{Result: &run.Result{Events: 100_000}})
		c.runs, c.events, c.failed, c.akin = 50, 50*100_000, violations[0], violations[1]
		x.candidates = append(x.candidates, c)
		x.cost += 50 * c.cost()
	}
	if x.best() != x.candidates[1] {
		t.Error("the candidate that finds another bug is the best")
	}
}

func TestExpensiveCandidatesGetFewerRuns(t *testing.T) {
	x := &tuner{failure: keptFailure(), firstCost: costOf(100_000), rng: rand.New(rand.NewPCG(1, 0))}
	for _, events := range []uint64{100_000, 10_000} {
		x.candidates = append(x.candidates, x.newCandidate(nil, &Trial{Result: &run.Result{Events: events}}))
	}
	expensive := 0
	for range 1000 {
		if x.draw() == x.candidates[0] {
			expensive++
		}
	}
	if expensive > 250 {
		t.Errorf("the expensive candidate has %d of 1000 runs", expensive)
	}
}

func TestFrequentOtherViolationsLeaveTimeForRewrites(t *testing.T) {
	rewrites := 0
	f := &form{oneIn: 1000, akinOneIn: 1}
	f.rewrite = func(*rand.Rand, int) Subject {
		rewrites++
		return new(*f)
	}
	if tuneForm(1, 400, f); rewrites < 200 {
		t.Errorf("%d of 400 runs were rewrites", rewrites)
	}
}

// halvingsAmong returns how many halvings 20 searches make in all. Each can make three, to forms that fail on
// one seed in oneIn.
func halvingsAmong(oneIn uint64) (n int) {
	for seed := range uint64(20) {
		var f *form
		for halvings := 3; halvings >= 0; halvings-- {
			f = &form{oneIn: oneIn, rewrite: noRewrite, halvings: halvings, cheaper: f}
		}
		f.oneIn = 3
		n += tuneForm(seed, 800, f).(*form).halvings
	}
	return n
}

func TestTuningFollowsCheaperForms(t *testing.T) {
	if same, rarer := halvingsAmong(3), halvingsAmong(40); same < 50 || rarer > 0 {
		t.Errorf("searches have made %d of 60 halvings that keep the rate, and %d that lose it", same, rarer)
	}
}

func TestPromisingCandidateWithFewRunsIsARival(t *testing.T) {
	x := &tuner{failure: keptFailure(), firstCost: costOf(100_000)}
	for _, counts := range [][3]int{{100_000, 100, 30}, {20_000, 6, 1}} { // events, runs and failures
		c := x.newCandidate(nil, &Trial{Result: &run.Result{Events: uint64(counts[0])}})
		c.runs, c.events, c.failed = counts[1], uint64(counts[0]*counts[1]), counts[2]
		x.candidates = append(x.candidates, c)
		x.failed += c.failed
		x.cost += float64(c.runs) * c.cost()
	}
	known, cheap := x.candidates[0], x.candidates[1]
	if x.rival(known) != cheap || x.rival(cheap) != nil {
		t.Errorf("the scores are %v and %v, but the cheap candidate is not the only rival", x.score(known, 0), x.score(cheap, 0))
	}
}
