package recheck

import (
	"cmp"
	"math/rand/v2"

	"simulacrum/simtest/run"
)

// maxOtherViolations limits the runs with another signature. Any such run rules out the answer Gone.
const maxOtherViolations = 32

// search looks for the failure of a case near its stored run, and in its original.
type search struct {
	*Case
	// fresh is the subject for fresh seeds: the stored one, at the pace of the present build.
	fresh Subject
	// reduced and swept count the passing runs of that subject and of the original. Each is nil if its
	// former rate is unknown.
	reduced, swept *evidence
	// sweptRuns is the number of runs of the original, and foundBySweep is set if found is one of them.
	sweptRuns    int
	foundBySweep bool
	rng          *rand.Rand

	runs, others int
	replay       *Trial // of the stored seed
	found        *Trial // the first with the failure
	other        *Trial // the first with another violation
	broken       *Trial // the first with an internal error
	cutOnly      *Trial // the first that fails only when it is cut
}

// newSearch replays the stored run and its siblings.
func newSearch(c *Case, b Budget) (s *search, err error) {
	s = &search{Case: c, fresh: c.Subject, rng: rand.New(rand.NewPCG(c.Seed, searchSeeds))}
	s.replay, err = c.Subject.Run(c.Seed)
	if err != nil {
		return nil, err
	}
	s.add(s.replay)
	if s.found != nil {
		return s, nil
	}
	b.share(25).runJobs("replaying", len(c.siblings), func(i int) job {
		return job{c.siblings[i].Subject, c.siblings[i].Seed, func(t *Trial, runErr error) bool {
			err = runErr
			if err == nil {
				s.add(t)
			}
			return err == nil && s.continues(nil)
		}}
	})
	return s, err
}

func (s *search) add(t *Trial) {
	s.runs++
	switch {
	case s.fails(t) && isCausedByCut(t):
		s.cutOnly = t
	case s.fails(t):
		s.found = t
	case t.Result.Violated():
		s.other = cmp.Or(s.other, t)
		s.others++
	case t.Result.Exit == run.ExitInternal:
		s.broken = cmp.Or(s.broken, t)
	}
}

// continues reports whether another run for the given evidence could change the answer.
func (s *search) continues(e *evidence) bool {
	hasDecisiveRun := s.found != nil || s.broken != nil || s.cutOnly != nil
	if hasDecisiveRun || s.others >= maxOtherViolations {
		return false
	}
	// Without a former rate no number of passing runs is enough, so only the budget ends the search.
	return e == nil || !e.isComplete()
}

// runNear makes up to limit more runs of the stored subject and its variations.
func (s *search) runNear(b Budget, limit int) (err error) {
	if !s.continues(s.reduced) {
		return nil
	}
	first := searchSeeds + uint64(s.runs)
	b.runJobs("searching near "+s.Source, limit, func(i int) job {
		if !s.isGuided(i) {
			return s.sample(s.fresh, first+uint64(i), s.reduced, &err)
		}
		subject, seed := s.guided(first + uint64(i))
		return job{subject, seed, func(t *Trial, refused error) bool {
			if refused == nil { // a system may refuse a rewritten plan
				s.add(t)
			}
			return s.continues(s.reduced)
		}}
	})
	return err
}

// sweepOriginal runs fresh seeds of the original.
func (s *search) sweepOriginal(b Budget) (err error) {
	if !s.continues(s.swept) {
		return nil
	}
	before, limit := s.runs, maxRuns
	if rate := s.originalRate(); rate != nil && rate.Failed == 0 && s.reduced != nil {
		// No number of passes is enough, and the kept form is the likelier one to fail.
		limit = max(minRuns, rate.Runs)
	}
	b.runJobs("sweeping "+s.originalName(), limit, func(i int) job {
		return s.sample(s.Original, sweepSeeds+uint64(i), s.swept, &err)
	})
	s.sweptRuns = s.runs - before
	s.foundBySweep = s.found != nil
	return err
}

// sample plans the run of a fresh seed, which adds to e unless that is nil. The run's error goes to err.
func (s *search) sample(from Sampler, seed uint64, e *evidence, err *error) job {
	return job{from, seed, func(t *Trial, runErr error) bool {
		if runErr != nil {
			*err = runErr
			return false
		}
		s.add(t)
		if e != nil {
			e.add(t)
		}
		return s.continues(e)
	}}
}

// isGuided reports whether a run varies more than the seed. Such runs are no evidence, so a kept file
// gets few, and none until it has had the fresh seeds that an answer needs.
func (s *search) isGuided(i int) bool {
	if s.reduced == nil {
		return i%4 != 0
	}
	return i%8 == 7 && !s.reduced.awaitsFreshSeeds()
}

// guided returns a run near the stored one: a mutation of it, or a fresh seed with its own or its aimed faults.
func (s *search) guided(fresh uint64) (Subject, uint64) {
	stored, isScenario := s.Subject.(*scenario)
	if !isScenario || s.replay.details == nil {
		return s.Subject, fresh
	}
	if s.rng.IntN(2) == 0 {
		return mutated(s.rng, s.replay, s.Origin), s.Seed
	}
	return stored.withAimedPlan(s.Origin), fresh
}
