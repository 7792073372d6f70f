package racesearch

import "simulacrum/checker"

const noSharedRows = "no connection wrote a row that another used at that time, so no race was possible"

// NeedsSharedRows reports whether the user has asked for races. They are also tracked on the side.
func (s *Search) NeedsSharedRows() bool { return s.config.Strict || len(s.schedulers) > 0 }

// lacksEvidence reports whether the user has asked for races, and the analyzed run could not have had one.
func (s *Search) lacksEvidence() bool {
	return s.NeedsSharedRows() && !s.couldRace()
}

// couldRace reports whether two connections of the analyzed run used a row at the same time.
func (s *Search) couldRace() bool { return s.sharedRows || len(s.patterns)+len(s.deadlocks) > 0 }

// RequireEvidence makes a verdict of Judge vacuous if the run could not have had a race. It is for a run
// whose scenario has all clients. One with outside programs may be only a step of a larger search.
func (s *Search) RequireEvidence(v *checker.Verdict) {
	if v.Valid == checker.OK && s.lacksEvidence() {
		v.Valid, v.Unjudged = checker.Vacuous, false
		v.Summary = noSharedRows + ": use several clients, and fewer rows"
	}
}
