package recheck

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/simtest/spec"
)

const (
	// maxCandidates is small, so that each candidate gets enough runs for an estimate of its rate.
	maxCandidates = 20
	// maxTuningRuns ends the tuning of a scenario whose runs are so quick that the budget would not.
	maxTuningRuns = 10_000
	// exploringPercent of the budget may add candidates. The rest lets the last ones show their rates.
	exploringPercent = 85
	// tuningRound is small, because a budget may allow only a hundred runs, and each should learn from the last.
	tuningRound = 4
	// Tuning ends early when the best candidate has failed in goodRate of at least goodRuns runs.
	goodRate, goodRuns = 0.85, 16
	// quickFailure is the time for each failure with which a candidate is good enough. The answer "gone"
	// takes five or six times that. The default budget of a recheck then has a margin for the bias of
	// the selection, and for slower code.
	quickFailure = 4 * time.Second
	// instantFailure is the time for each failure below which a cheaper form is not worth looking for.
	instantFailure = 200 * time.Millisecond
	// A candidate is made cheaper when it has cheapenAfter failures. Each form gets as many runs as the
	// candidate needs for trialFailures, but at most maxTrialRuns.
	cheapenAfter, trialFailures, maxTrialRuns = 4, 3, 40
	// Tuning also ends when a quick candidate has settledFailures, or trustedFailures after usualTuning.
	settledFailures, trustedFailures, usualTuning = 48, 16, time.Minute
	// rareOneIn is the number of runs for each failure from which tuning tries large rewrites.
	rareOneIn = 8
	// refineOneIn is the number of runs for each failure from which a candidate is refined.
	refineOneIn = 3
	// fallbackWeight keeps a few lucky runs from preferring a whole workload to its narrowed forms.
	fallbackWeight = 0.3
	// finalRuns compare the candidates without adding new ones.
	finalRuns = 200
	// An estimate starts as if priorRuns like the stored one had passed. That weighs at least minPriorRuns of a candidate's.
	priorRuns, minPriorRuns = 10, 3
	// priorViolations is the weight of all runs in the estimate of how many of a candidate's violations
	// have the signature.
	priorViolations = 2
	// drawsPerChoice is the number of likely candidates among which the costs decide.
	drawsPerChoice = 4
	// retries is the number of runs that a candidate gets at once when it fails while failures are rare.
	retries = 3
	// sampledFailures is the number of failures of the best candidate that keep repeats as whole runs.
	sampledFailures = 6
	// The cost of a run is its events, plus setupEvents for its start and its checks.
	setupEvents = 1000
	// A plan of halvingFaults halves a score, so that the size of a plan decides only between similar rates.
	halvingFaults = 50
	// A stray run weighs as much as strayWeight failures, since it can keep a recheck from answering "gone".
	strayWeight = 4
)

// candidate is a form of the failing subject, with the runs that it has had.
type candidate struct {
	*contrast
	subject Subject
	example *Trial // its latest failure, or else one with another signature, or else the stored one
	// firstFailures has up to sampledFailures of its own.
	firstFailures []*Trial
	// prefixes are those of its failing runs. isCheapened is set once its cheaper forms have been scheduled.
	prefixes    []prefix
	isCheapened bool
	runs        int
	events      uint64 // of all runs
	// passingEvents are those of the runs that passed. A failure often ends the work early, but a recheck pays for whole runs.
	passingEvents uint64
	// akin counts the runs that had a violation of the failure's kind, but with another signature.
	akin int
	// stray counts the runs with an error, without a result, or with a violation of another kind. They would spoil a recheck.
	stray int
}

// tuner looks for the candidate that fails most often for its cost.
type tuner struct {
	failure    *spec.Origin
	rng        *rand.Rand
	candidates []*candidate
	// failed and akin are the sums of those counts over all candidates, including the rejected ones.
	failed, akin int
	planned      uint64
	// cost is that of all runs, and firstCost that of the stored one.
	cost, firstCost float64
	// due has a candidate for each run that precedes the next rewrite.
	due []*candidate
	// cheaper has a candidate for each run of a cheaper form. Those runs come even before the due ones,
	// and openTrials is the number of them that have no result yet.
	cheaper    []*candidate
	openTrials int
	// elapsed returns the time of all runs.
	elapsed func() time.Duration
}

// tune returns the best of the subjects and of their rewrites.
func tune(subjects []Subject, found *Trial, failure *spec.Origin, b Budget) *candidate {
	x := &tuner{failure: failure, rng: rand.New(rand.NewPCG(found.Result.Seed, tuningSeeds)), firstCost: costOf(found.Result.Events)}
	start := b.Clock()
	x.elapsed = func() time.Duration { return b.Clock() - start }
	for _, s := range subjects {
		x.candidates = append(x.candidates, x.newCandidate(s, found))
	}
	x.due = slices.Clone(x.candidates)
	b.round = tuningRound
	b.share(exploringPercent).runJobs("raising the rate", maxTuningRuns, x.explore)
	if !x.isDone() {
		b.runJobs("comparing candidates", finalRuns, func(int) job { return x.try(x.draw()) })
	}
	return x.best()
}

// explore plans a run of a cheaper form of the best candidate if one is due, or else of a known candidate or
// a rewrite of one.
func (x *tuner) explore(i int) job {
	best := x.best()
	x.cheapen(best)
	if len(x.cheaper) > 0 {
		return x.tryCheaper()
	}
	if rival := x.rival(best); rival != nil && i%2 == 1 {
		return x.try(rival)
	}
	// Among many equal candidates none would get enough runs to end the tuning.
	if i%4 != 0 && x.elapsed() >= usualTuning && x.takesAtMost(best, quickFailure) {
		return x.try(best)
	}
	if len(x.due) > 0 {
		next := x.due[0]
		x.due = x.due[1:]
		return x.try(next)
	}
	parent, steps, rewrites := x.draw(), smallRewrite, i%2 == 0
	if x.failsRarely() { // comparing candidates then takes too many runs, and small steps gain too little
		rewrites = i%4 != 3
		if i%4 != 0 {
			steps = largeRewrite
		}
	}
	if rewrites {
		if child := parent.subject.Rewrite(x.rng, parent.example, steps); child != nil {
			return x.try(x.newCandidate(child, parent.example))
		}
	}
	return x.try(parent)
}

// cheapen schedules the cheaper forms of the best candidate, once its rate is roughly known. It first waits
// for the results of earlier forms, since one of them may become the best.
func (x *tuner) cheapen(best *candidate) {
	isReady := x.openTrials == 0 && best.failed >= cheapenAfter
	if !isReady || best.isCheapened || x.takesAtMost(best, instantFailure) {
		return
	}
	best.isCheapened = true
	s, ok := best.subject.(cheapener)
	if !ok {
		return
	}
	runs := min(maxTrialRuns, trialFailures*best.runs/best.failed)
	for _, form := range s.cheaperForms(x.rng, best) {
		x.cheaper = append(x.cheaper, slices.Repeat([]*candidate{x.newCandidate(form, best.example)}, runs)...)
	}
	x.openTrials = len(x.cheaper)
}

// tryCheaper plans the next run of a cheaper form.
func (x *tuner) tryCheaper() job {
	j := x.try(x.cheaper[0])
	x.cheaper = x.cheaper[1:]
	return job{j.subject, j.seed, func(t *Trial, err error) bool {
		x.openTrials--
		return j.done(t, err)
	}}
}

// rival returns a candidate whose estimate is well above that of the best one, but less certain, or nil.
func (x *tuner) rival(best *candidate) *candidate {
	c := slices.MaxFunc(x.candidates, func(a, b *candidate) int { return cmp.Compare(x.score(a, 0), x.score(b, 0)) })
	if best.failed < cheapenAfter || c.failed == 0 || x.score(c, 0) < minGain*x.score(best, 0) {
		return nil
	}
	return c
}

// failsRarely reports whether even the best candidate has few failures.
func (x *tuner) failsRarely() bool {
	best := x.best()
	return best.failed < 2 || best.runs >= rareOneIn*best.failed
}

func (x *tuner) newCandidate(s Subject, example *Trial) *candidate {
	return &candidate{contrast: newContrast(x.failure), subject: s, example: example}
}

// try plans a run of a candidate.
func (x *tuner) try(c *candidate) job {
	x.planned++
	return job{c.subject, tuningSeeds + x.planned, func(t *Trial, err error) bool {
		c.runs++
		if err != nil {
			c.stray++
			c.events += c.example.Result.Events
			return true
		}
		x.count(c, t)
		return !x.isDone()
	}}
}

// count adds a run to a candidate.
func (x *tuner) count(c *candidate, t *Trial) {
	fails := t.Result.FailsLike(x.failure)
	x.cost += costOf(t.Result.Events)
	c.events += t.Result.Events
	passed := c.passed
	c.add(t, fails)
	if c.passed > passed {
		c.passingEvents += t.Result.Events
	}
	switch {
	case fails:
		x.failed++
		c.example = t
		if t.details != nil {
			c.prefixes = append(c.prefixes, t.details.failingPrefix())
		}
		if c.failed <= sampledFailures {
			c.firstFailures = append(c.firstFailures, t)
		}
		x.pursue(c, t)
	case x.isStray(t):
		c.stray++
	case t.Result.Violated():
		// One bug often has several symptoms, and the stored one may be the rarest.
		x.akin++
		c.akin++
		if c.failed == 0 {
			c.example = t
		}
		// The runs that follow from a frequent second bug would leave no time for rewrites.
		if x.failsRarely() && x.planned >= rareOneIn*uint64(x.akin-1) {
			x.pursue(c, t)
		}
	}
}

// isStray reports whether a run has no verdict on the failure, or a violation of another kind.
func (x *tuner) isStray(t *Trial) bool {
	hasNoVerdict := t.Result.Internal != "" || t.gaveUp(checksOf(x.failure)) != ""
	isOtherKind := t.Result.Violated() && t.Result.Outcome != x.failure.Outcome
	return hasNoVerdict || isOtherKind
}

// pursue lets a candidate join the others after a violation, and schedules the runs that follow from it.
func (x *tuner) pursue(c *candidate, t *Trial) {
	if c.failed+c.akin == 1 && x.failsRarely() {
		x.schedule(c)
	}
	x.admit(c)
	x.refine(c, t)
}

// refine schedules runs of a candidate that has only what a failure has used. Each failure thus removes
// some of what the previous ones had by chance.
func (x *tuner) refine(c *candidate, failing *Trial) {
	s, isScenario := c.subject.(*scenario)
	if !isScenario || x.best().runs < refineOneIn*x.best().failed {
		return
	}
	if refined := s.refined(x.rng, failing); refined != nil {
		x.schedule(x.newCandidate(refined, failing))
	}
}

// schedule makes the next runs those of a candidate: retries, or one if it costs twice the stored run.
func (x *tuner) schedule(c *candidate) {
	n := retries
	if c.cost() >= 2*x.firstCost {
		n = 1
	}
	x.due = append(x.due, slices.Repeat([]*candidate{c}, n)...)
}

func (x *tuner) admit(c *candidate) {
	if slices.Contains(x.candidates, c) {
		return
	}
	if len(x.candidates) >= maxCandidates {
		slices.SortStableFunc(x.candidates, func(a, b *candidate) int { return cmp.Compare(x.promise(b, -1), x.promise(a, -1)) })
		x.candidates = x.candidates[:maxCandidates-1]
	}
	x.candidates = append(x.candidates, c)
}

// cost returns the cost of one run of a candidate.
func (c *candidate) cost() float64 {
	events := c.example.Result.Events
	if c.passed > 0 {
		events = c.passingEvents / uint64(c.passed)
	} else if c.runs > 0 {
		events = c.events / uint64(c.runs)
	}
	return costOf(events)
}

func costOf(events uint64) float64 { return float64(events + setupEvents) }

// score returns a candidate's failures for each unit of cost, the given number of standard deviations above
// the estimate.
func (x *tuner) score(c *candidate, deviations float64) float64 {
	return x.estimate(c, c.failed, x.failed, deviations)
}

// promise is like score, but also learns from other signatures. It is the rate of all violations of the
// failure's kind, times the share of those with the signature. It only directs the search: another
// signature may be another bug, which must not make a candidate the best.
func (x *tuner) promise(c *candidate, deviations float64) float64 {
	pooledShare := float64(x.failed+1) / float64(x.failed+x.akin+1)
	share := (float64(c.failed) + priorViolations*pooledShare) / float64(c.failed+c.akin+priorViolations)
	return share * x.estimate(c, c.failed+c.akin, x.failed+x.akin, deviations)
}

// estimate returns the violations of a candidate for each unit of cost, from its own count and that of all
// candidates. It starts at the rate of all runs so far, so a shorter run gains nothing until it fails.
func (x *tuner) estimate(c *candidate, own, all int, deviations float64) float64 {
	cost := c.cost()
	priorCost := (x.cost + priorRuns*x.firstCost) / float64(all+1)
	weight := float64(c.runs) + max(minPriorRuns, priorCost/cost)
	mean := float64(own+1) / weight
	// Without a failure the deviation almost equals the mean. Their difference would favour expensive candidates.
	rate := min(1, mean*math.Exp(deviations*math.Sqrt((1-mean)/mean/(weight+1))))
	if s, ok := c.subject.(*scenario); ok && s.isFallback {
		rate *= fallbackWeight
	}
	// Of two equal candidates, that with fewer faults is easier to read.
	size := 1 + float64(len(c.example.Result.Faults))/halvingFaults
	return rate / cost / size * float64(c.failed+1) / float64(c.failed+1+strayWeight*c.stray)
}

// draw returns a candidate such that its share of the time, and not of the runs, is the probability that
// it is the best. A few expensive candidates would otherwise use most of the budget.
func (x *tuner) draw() *candidate {
	drawn, weights := make([]*candidate, drawsPerChoice), 0.0
	for i := range drawn {
		drawn[i] = x.drawBest()
		weights += 1 / drawn[i].cost()
	}
	rest := weights * x.rng.Float64()
	for _, c := range drawn[1:] {
		if rest -= 1 / c.cost(); rest < 0 {
			return c
		}
	}
	return drawn[0]
}

// drawBest returns a candidate with the probability that it is the best (Thompson sampling).
func (x *tuner) drawBest() *candidate {
	scores := make([]float64, len(x.candidates))
	for i, c := range x.candidates {
		scores[i] = x.promise(c, x.rng.NormFloat64())
	}
	return x.candidates[slices.Index(scores, slices.Max(scores))]
}

func (x *tuner) best() *candidate {
	return slices.MaxFunc(x.candidates, func(a, b *candidate) int { return cmp.Compare(x.score(a, -1), x.score(b, -1)) })
}

// isDone reports whether more tuning would gain little. A candidate that is too slow for a recheck gets
// the whole budget, unless nearly all its runs fail. Its cheaper forms and its rivals have their runs first.
func (x *tuner) isDone() bool {
	c := x.best()
	awaitsCheaperForms := !c.isCheapened || x.openTrials > 0
	if !x.takesAtMost(c, instantFailure) && (awaitsCheaperForms || x.rival(c) != nil) {
		return false
	}
	if c.runs >= goodRuns && float64(c.failed) >= goodRate*float64(c.runs) {
		return true
	}
	if !x.takesAtMost(c, quickFailure) {
		return false
	}
	// After the usual time, a rougher estimate of the rate is worth more than further runs.
	return c.failed >= settledFailures || c.failed >= trustedFailures && x.elapsed() >= usualTuning
}

// takesAtMost reports whether a candidate has so far needed at most the given time for each failure.
func (x *tuner) takesAtMost(c *candidate, limit time.Duration) bool {
	if c.failed == 0 {
		return false
	}
	perRun := float64(x.elapsed()) * c.cost() / x.cost
	return perRun*float64(c.runs) <= float64(limit)*float64(c.failed)
}
