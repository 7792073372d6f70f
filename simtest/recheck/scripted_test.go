package recheck

import (
	"strings"
	"testing"
	"time"

	"simulacrum/checker"
	"simulacrum/simtest/run"
	"simulacrum/simtest/spec"
)

// expectParts checks that a text contains each part. It must lack those that start with "!".
func expectParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if part, isAbsent := strings.CutPrefix(part, "!"); strings.Contains(text, part) == isAbsent {
			t.Errorf("contains %q: %t, want %t:\n%s", part, isAbsent, !isAbsent, text)
		}
	}
}

// scripted is a Subject whose runs follow the letters of a script, which repeats. See trialOfLetter.
type scripted struct {
	script string
	seeds  []uint64 // of its runs
}

// trialOfLetter returns the run for a letter of a script. All but "-" reach the probe "p".
//
//	F  the stored failure          .  a pass                        U  unknown
//	f  the same, with a new trace  t  a pass with a new trace       V  vacuous
//	O  another violation           -  a pass without the probe      I  an internal error
//	D  a pass with a doubt         G  a pass that misses a branch   E  a usage error, and no run
//	W  a pass that is unknown, because too few writes were read back
func trialOfLetter(letter byte) *Trial {
	t := trialOf(run.WordOK, run.WordOK, "probe: p")
	r := t.Result
	r.Trace, r.Obligations = "stored", []run.Obligation{{Kind: "script", Name: "a.sql", Evidence: run.Met("")}}
	switch letter {
	case 'F':
		r.Verdicts[0].Verdict = run.WordViolation
	case 'f':
		r.Verdicts[0].Verdict, r.Trace = run.WordViolation, "new"
	case 'O':
		r.Verdicts[1].Verdict = run.WordViolation
	case 'D':
		r.Doubts = []run.Doubt{{Name: "early exit"}}
	case 't':
		r.Trace = "new"
	case '-':
		t.Reached = nil
	case 'G':
		r.Obligations[0].Status = run.StatusPartlyMet
	case 'U':
		r.Verdicts[0].Verdict = run.WordUnknown
	case 'W': // a pass that was withdrawn
		r.Verdicts[0].Verdict, r.Verdicts[0].Sensitivity = run.WordUnknown, &checker.Sensitivity{ReadBack: 1, Unread: 9}
	case 'V':
		r.Verdicts[1].Verdict = run.WordVacuous
	case 'I':
		r.Internal = "it broke"
	}
	r.Judge()
	return t
}

func (s *scripted) Run(seed uint64) (*Trial, error) {
	letter := s.script[len(s.seeds)%len(s.script)]
	s.seeds = append(s.seeds, seed)
	if letter == 'E' {
		return nil, &run.UsageError{What: "refused"}
	}
	t := trialOfLetter(letter)
	t.Subject, t.Result.Seed = s, seed
	return t, nil
}

func (s *scripted) Candidates(*Trial, func(*Trial) bool, Budget) []Subject { return []Subject{s} }
func (s *scripted) Store(*Trial, run.Request) (string, error)              { return "view it", nil }
func (s *scripted) Encode(*Trial, *spec.Origin, string) (string, error)    { return "kept", nil }

// budgetRuns is the number of runs that runBudget allows.
const budgetRuns = 400

// once returns a script that has its letter in the first run, and the other one in all that the budget allows.
func once(first, later string) string { return first + strings.Repeat(later, budgetRuns) }

// runBudget returns a budget whose clock counts the runs of the samplers.
func runBudget(samplers ...Sampler) Budget {
	return Budget{Jobs: 1, Deadline: budgetRuns * time.Second, Clock: func() (now time.Duration) {
		for _, s := range samplers {
			now += time.Duration(len(seedsOf(s))) * time.Second
		}
		return now
	}}
}

func seedsOf(s Sampler) []uint64 {
	if s, ok := s.(*scripted); ok {
		return s.seeds
	}
	return nil
}

func originOf(t *Trial) *spec.Origin { return run.NewOrigin(t.Result, spec.Build{}) }

// rateOf returns a rate whose failures have all reached the probe "p".
func rateOf(failed, runs int) *spec.Rate {
	return &spec.Rate{Runs: runs, Reached: runs, Failed: failed, EachRun: []string{"probe: p"}}
}

// keptCase returns a kept file with the scripts of its reduced form and of its original, which may be "".
// Both have failed on half of their seeds.
func keptCase(reduced, original string) *Case {
	c := &Case{Source: "kept.toml", Name: "toy", Subject: &scripted{script: reduced}, Seed: 1}
	c.Origin = originOf(trialOfLetter('F'))
	c.Origin.Rate = rateOf(30, 60)
	if original != "" {
		c.Original, c.Origin.Original = &scripted{script: original}, &spec.Original{Scenario: "toy.toml", Rate: rateOf(30, 60)}
	}
	return c
}

func (c *Case) withRates(reduced, original *spec.Rate) *Case {
	c.Origin.Rate, c.Origin.Original.Rate = reduced, original
	return c
}

func (c *Case) with(change func(*Case)) *Case {
	change(c)
	return c
}
