package racesearch

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/app/race"
	runs "simulacrum/simtest/run"
)

// Check is the name of the verdict.
const Check = "races"

// Goal returns what some run of a sweep must reach, for a run in which requests met that often.
func Goal(met int) runs.EventCount {
	return runs.EventCount{Check: Check, Kind: "a second connection on the same rows while one was held", Count: int64(min(met, 1)), Always: true}
}

// fails reports whether a pattern is a violation. A write skew between statements that merely follow
// each other is not, because they may belong to different requests.
func (r *Config) fails(p *race.Pattern) bool {
	strict := r.Strict || r.Search
	return p.Kind == race.LostUpdate && (strict || p.Scope == race.Transaction) || p.Kind == race.WriteSkew && strict && p.Scope != race.Consecutive
}

func (r *Config) accepts(p *race.Pattern) bool { return r.acceptsName(p.Name) }

func (r *Config) acceptsName(name string) bool {
	return slices.ContainsFunc(r.Accept, func(re string) bool { return regexp.MustCompile(re).MatchString(name) })
}

// Judge ends the search and returns its verdict. Its remarks list the patterns that do not fail.
// Some run of a sweep must reach each of the goals. cut is set if the run was stopped early.
func (s *Search) Judge(cut bool) (v checker.Verdict, goals []runs.EventCount) {
	s.analyze()
	config := &s.config
	v = checker.Verdict{Check: Check, Valid: checker.OK}
	var accepted, tolerated int
	var doubtful []*race.Pattern
	for _, p := range s.patterns {
		switch {
		case config.accepts(p):
			accepted++
		case config.fails(p):
			addViolation(&v, p)
		case p.Kind == race.Unjudged:
			doubtful = append(doubtful, p)
			v.Remarks.Add(s.topicOf(p), p.Name+" ("+p.WhyUnjudged()+")")
		default:
			tolerated++
			if p.Kind != race.StaleRead {
				v.Remarks.Add(s.topicOf(p), "possible "+p.Name)
				doubtful = append(doubtful, p)
			}
		}
	}
	if len(doubtful) > 0 && v.Valid == checker.OK {
		v.AddAnomaly(checker.PossibleRace, int64(doubtful[0].First()))
	}
	for _, d := range s.deadlocks {
		if !config.acceptsName(d.Name) {
			v.Remarks.Add(checker.Detail, "a client received a "+d.Name)
		}
	}
	var holds, contended, overtaken int
	for _, p := range s.places() {
		holds += p.Holds
		contended += p.Contended
		overtaken += p.Overtaken
		if p.Contended == 0 && !config.Search {
			v.Remarks.Add(checker.NotReached, "untested, since no other connection was active: a race "+p.String())
		}
	}
	if len(s.schedulers) > 0 {
		goal := Goal(contended)
		if s.lacksEvidence() {
			goal.Count = 0
		}
		goals = append(goals, goal)
	}
	if s.sampled { // another seed examines others
		v.Remarks.Add(checker.NotReached, fmt.Sprintf("%s: only the first %d overlaps of the same statements were examined", Check, race.MaxCandidates))
	}
	for _, gap := range s.gaps {
		v.Remarks.Add(checker.Unobserved, Check+": "+gap)
	}
	v.Counts = []checker.Count{{Name: "holds", N: int64(holds)}, {Name: "contended holds", N: int64(contended)}, {Name: "overtaken holds", N: int64(overtaken)}}
	if v.Valid == checker.OK {
		v.Summary = fmt.Sprintf("no failing pattern, %d accepted and %d that are harmless; %s, of which %d met another connection; "+
			"exempt are races inside one function call", accepted, tolerated, checker.Plural(holds, "hold"), contended)
		v.Unjudged = len(s.schedulers) > 0 && contended == 0
		if v.Unjudged && config.Search && !cut {
			v.Valid, v.Unjudged = checker.Vacuous, false
			v.Summary = fmt.Sprintf("none of %s met another connection: the search needs concurrent requests of several statements, before \"to\" in [faults]", checker.Plural(holds, "hold"))
		} else if len(doubtful) > 0 { // its remarks make the run unknown, unless they are waived
			v.Unjudged, v.Summary = true, fmt.Sprintf("%s may be harmful, which this check cannot decide; the first is %s", checker.Plural(len(doubtful), "race"), doubtful[0].Name)
		} else if !v.Unjudged && !s.couldRace() {
			v.Unjudged, v.Summary = true, noSharedRows
		}
	}
	return v, goals
}

// topicOf returns the topic of a pattern that does not fail. Two kinds occur in most correct programs with two
// connections, and so say nothing: a write skew of statements that merely follow each other, and an overlap
// in which no written value can stem from the outdated read.
func (s *Search) topicOf(p *race.Pattern) checker.Topic {
	switch {
	case p.Kind == race.Unjudged && p.MayBeComputed():
		return checker.UnjudgedOverlap
	case p.Kind == race.Unjudged, p.Kind == race.WriteSkew && (p.Scope == race.Consecutive || s.IgnoresResults && p.Scope != race.Transaction):
		return checker.Detail
	}
	return checker.UnprovenRace
}

// addViolation makes a verdict fail with a pattern. The first pattern is its summary.
func addViolation(v *checker.Verdict, p *race.Pattern) {
	if v.Valid == checker.OK {
		v.Valid = checker.Violation
		v.Summary = p.Name
		v.Since = int64(p.First())
	}
	kind := checker.WriteSkewRace
	if p.Kind == race.LostUpdate {
		kind = checker.LostUpdateRace
	}
	v.AddAnomaly(kind, int64(p.First()))
	v.Details = append(v.Details, fmt.Sprintf("%sIf this is harmless, accept it with -accept, or in [races]: %s\n", p.Example(), runs.Quote(p.Expression())))
}

// JudgeLostUpdates returns a verdict on the lost updates that Judge has tolerated because they span
// transactions. Unlike Config.Strict, it leaves write skews to the application's own checks.
func (s *Search) JudgeLostUpdates() checker.Verdict {
	v := checker.Verdict{Check: Check, Valid: checker.OK}
	for _, p := range s.patterns {
		if p.Kind == race.LostUpdate && !s.config.fails(p) && !s.config.accepts(p) {
			addViolation(&v, p)
		}
	}
	return v
}

func (s *Search) places() (all []*race.PlaceResult) {
	for _, scheduler := range s.schedulers {
		all = append(all, scheduler.Results()...)
	}
	return all
}

// Blame returns the lines that describe the race which a commit completed, if there is one, and
// records that race as the cause of the failure.
func (s *Search) Blame(commit history.Timestamp) []string {
	if s == nil {
		return nil
	}
	s.analyze()
	for _, p := range s.patterns {
		if text := p.ExampleAt(commit); text != "" {
			if s.cause == nil {
				s.cause, s.causeCommit = p, commit
			}
			return []string{"Its race: " + strings.TrimSpace(text)}
		}
	}
	return nil
}
