package racesearch

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/scenarios/internal/race"
	runs "simulacrum/simtest/run"
)

// Check is the name of the verdict.
const Check = "races"

// fails reports whether a pattern is a violation. A write skew between statements that merely follow
// each other is not, because they may belong to different requests.
func (r *Config) fails(p *race.Pattern) bool {
	strict := r.Strict || r.Search
	return p.Kind == race.LostUpdate && (strict || p.Scope == race.Transaction) || p.Kind == race.WriteSkew && strict && p.Scope != race.Consecutive
}

func (r *Config) accepts(p *race.Pattern) bool {
	return slices.ContainsFunc(r.Accept, func(re string) bool { return regexp.MustCompile(re).MatchString(p.Name) })
}

// Judge ends the search and returns its verdict. The caveats are the patterns that do not fail, and
// the goals what some run of a sweep must reach. cut is set if the run was stopped early.
func (s *Search) Judge(cut bool) (v checker.Verdict, caveats []string, goals []runs.EventCount) {
	s.analyze()
	config := &s.config
	v = checker.Verdict{Check: Check, Valid: checker.OK}
	var accepted, unjudged, tolerated int
	for _, p := range s.patterns {
		switch {
		case config.accepts(p):
			accepted++
		case config.fails(p):
			if v.Valid == checker.OK {
				v.Valid = checker.Violation
				v.Summary = p.Name
				v.Since = int64(p.First())
			}
			v.Details = append(v.Details, fmt.Sprintf("%sIf this is harmless, accept it with -accept, or in [races]: %s\n", p.Example(), runs.Quote(p.Expression())))
		case p.Kind == race.Unjudged:
			unjudged++
			caveats = append(caveats, p.Name+" (a statement could not be evaluated again, so only your own checks judge it)")
		default:
			tolerated++
			if p.Kind != race.StaleRead {
				caveats = append(caveats, "possible "+p.Name)
			}
		}
	}
	var holds, contended, overtaken int
	for _, p := range s.places() {
		holds += p.Holds
		contended += p.Contended
		overtaken += p.Overtaken
		if p.Contended == 0 && !config.Search {
			caveats = append(caveats, "untested, since no other connection was active: a race "+p.String())
		}
	}
	if len(s.schedulers) > 0 {
		goals = append(goals, runs.EventCount{Check: Check, Kind: "a second connection at work while one was held", Count: int64(min(contended, 1)), Always: true})
	}
	for _, gap := range s.gaps {
		caveats = append(caveats, Check+": "+gap)
	}
	v.Counts = []checker.Count{{Name: "holds", N: int64(holds)}, {Name: "contended holds", N: int64(contended)}, {Name: "overtaken holds", N: int64(overtaken)}}
	if v.Valid == checker.OK {
		v.Summary = fmt.Sprintf("no failing pattern, %d accepted, %d not judged and %d others; %s, of which %d met another connection; "+
			"exempt are columns like updated_at, and races inside one function call", accepted, unjudged, tolerated, checker.Plural(holds, "hold"), contended)
		v.Unjudged = len(s.schedulers) > 0 && contended == 0
		if v.Unjudged && config.Search && !cut {
			v.Valid, v.Unjudged = checker.Vacuous, false
			v.Summary = fmt.Sprintf("none of %s met another connection: the search needs concurrent requests of several statements, before \"to\" in [faults]", checker.Plural(holds, "hold"))
		}
	}
	return v, caveats, goals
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
			s.cause = cmp.Or(s.cause, p)
			return []string{"Its race: " + strings.TrimSpace(text)}
		}
	}
	return nil
}

// maxSuspects limits the races that Suspects describes.
const maxSuspects = 3

// Suspects describes the races, or else the holds, that may have made the application fail.
func (s *Search) Suspects() string {
	var all []string
	for _, p := range s.patterns {
		all = append(all, p.Example())
	}
	if len(all) == 0 { // the held transaction may have failed, or only read
		for _, p := range s.places() {
			if p.Holds > 0 {
				all = append(all, p.Example())
			}
		}
	}
	if more := len(all) - maxSuspects; more > 0 {
		all = append(all[:maxSuspects], fmt.Sprintf("... and %d more\n", more))
	}
	return strings.Join(all, "")
}

// Found reports whether the search has found any pattern.
func (s *Search) Found() bool { return len(s.patterns) > 0 }

func inTransaction(p *race.Pattern) bool { return p.Scope == race.Transaction }

// FailsInTransaction reports whether a pattern that fails the verdict lies within one transaction.
func (s *Search) FailsInTransaction() bool {
	return slices.ContainsFunc(s.patterns, func(p *race.Pattern) bool { return inTransaction(p) && s.config.fails(p) && !s.config.accepts(p) })
}

// SuspectsTransaction reports whether a race within one transaction may have failed another check.
func (s *Search) SuspectsTransaction() bool {
	if s.cause != nil {
		return inTransaction(s.cause)
	}
	return !s.Found() || slices.ContainsFunc(s.patterns, inTransaction)
}
