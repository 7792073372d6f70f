package recheck

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

const (
	// enoughFailures ends a measurement. More would save a recheck less than an eighth of its runs.
	enoughFailures = 20
	// maxMeasuringRuns limits the measurement of a rare failure.
	maxMeasuringRuns = 10_000
	// usualForking and usualShrinking are the times that those phases get from the default budget.
	usualForking, usualShrinking = 75 * time.Second, 45 * time.Second
)

// kept is a failure in the form that fails most often.
type kept struct {
	example  *Trial       // a run of that form with the failure
	failure  *spec.Origin // its signatures and its rate
	symptoms []string     // the signatures that forks have added
	others   int          // measured runs with another violation
}

// keep finds the failure of a case and its cause, and reduces it. It then measures the rates of the reduced
// form and of the original. It returns nil if the failure does not occur.
func keep(c *Case, b Budget) (*kept, error) {
	s, err := newSearch(c, b)
	if err == nil {
		err = s.runNear(b.share(33), maxRuns)
	}
	if err != nil || s.found == nil {
		return nil, err
	}
	failure := run.NewOrigin(s.found.Result, spec.Build{})
	if c.Origin != nil {
		failure = new(*c.Origin)
	}
	// The answer "gone" depends on the rate of the original, whose failures cost the most.
	reducing := b
	if c.Original != nil {
		reducing = b.share(50)
	}
	k, err := reduce(s.found, failure, reducing)
	if err != nil || c.Original == nil {
		return k, err
	}
	m, err := measure(c.Original, failure, "sweeping the original", b)
	failure.Original = new(*failure.Original)
	failure.Original.Rate = m.rate
	k.others += m.others
	if o, isScenario := c.Original.(*original); isScenario {
		failure.Original.Pinned = o.pinsOf(k.example.Subject.(*scenario))
	}
	return k, err
}

// reduce returns the form of a failing run that fails most often for its cost. It adds the symptoms, and
// that form's rate and pace, to failure.
func reduce(found *Trial, failure *spec.Origin, b Budget) (*kept, error) {
	symptoms := findSymptoms(found, failure, b.modestShare(25, usualForking))
	stored := *failure
	failure.Signatures = slices.Concat(failure.Signatures, symptoms)
	fails := func(t *Trial) bool { return t.Result.FailsLike(failure) }
	forms := found.Subject.Candidates(found, fails, b.modestShare(25, usualShrinking))
	best := choose(forms, failure, b.share(60))
	if slices.ContainsFunc(best.firstFailures, isCausedByCut) {
		for i, form := range forms {
			forms[i] = form.(*scenario).stoppedAt(0)
		}
		best = choose(forms, failure, b.share(50))
	}
	m, err := measure(best.subject, failure, "measuring the rate", b)
	if err != nil {
		return nil, err
	}
	failure.Rate = m.rate
	k := &kept{example: m.example, failure: failure, symptoms: symptoms, others: m.others}
	if !slices.ContainsFunc(m.failures, func(r *run.Result) bool { return r.FailsLike(&stored) }) {
		k.dropSymptoms(m.rate)
	}
	// Without a failure on a fresh seed the rate is zero, and the file can only repeat the found run.
	k.example = cmp.Or(k.example, found)
	if s, isScenario := k.example.Subject.(*scenario); isScenario {
		failure.Pace = s.measurePace()
	}
	return k, nil
}

// measurement is the result of fresh seeds with the failing build.
type measurement struct {
	rate     *spec.Rate
	failures []*run.Result
	example  *Trial // the first failure, or nil
	others   int    // runs with another violation
}

// measure runs fresh seeds until enough have failed, and derives the circumstances and doubts from them.
func measure(s Sampler, failure *spec.Origin, phase string, b Budget) (m measurement, err error) {
	m.rate = &spec.Rate{Waived: []string{}}
	x := newContrast(failure)
	var judged []circumstances
	b.runJobs(phase, maxMeasuringRuns, func(i int) job {
		return job{s, measuringSeeds + uint64(i), func(t *Trial, runErr error) bool {
			err = runErr
			if err != nil {
				return false
			}
			m.rate.Runs++
			fails := t.Result.FailsLike(failure)
			x.add(t, fails)
			if fails {
				m.failures = append(m.failures, t.Result)
				m.example = cmp.Or(m.example, t)
				return len(m.failures) < enoughFailures
			}
			if t.Result.Violated() {
				m.others++
			}
			if c := circumstancesOf(t); c.counts(t.Result, nil) {
				judged = append(judged, c)
			}
			return true
		}}
	})
	m.rate.Doubts = x.doubts
	m.rate.EachRun = x.eachRun()
	m.rate.SomeRun = x.someRun(m.rate.EachRun)
	passes := slices.DeleteFunc(judged, func(c circumstances) bool { return slices.ContainsFunc(m.rate.EachRun, c.lacks) })
	m.rate.Failed = len(m.failures)
	m.rate.Reached = len(m.failures) + len(passes)
	return m, err
}

// dropSymptoms treats the failures with added signatures as other violations. If none of the measured runs has
// a stored signature, the chosen form may have a second bug that needs the same rare state.
func (k *kept) dropSymptoms(rate *spec.Rate) {
	k.failure.Signatures = slices.DeleteFunc(k.failure.Signatures, func(s string) bool { return slices.Contains(k.symptoms, s) })
	k.others += rate.Failed
	rate.Failed = 0
	k.example = nil
	k.symptoms = nil
}
