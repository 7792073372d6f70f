package racesearch

import (
	"strings"

	"simulacrum/internal/app/race"
	runs "simulacrum/simtest/run"
)

// Doubts returns the races that Judge has tolerated, and that may be a former failure in another form.
// For example, a lost update only warns once its script has no BEGIN and COMMIT. s may be nil.
func (s *Search) Doubts() (doubts []runs.Doubt) {
	if s == nil {
		return nil
	}
	for _, p := range s.patterns {
		canFail := p.Kind == race.LostUpdate || p.Kind == race.WriteSkew
		if canFail && !s.config.fails(p) && !s.config.accepts(p) {
			kind, _, _ := strings.Cut(p.Name, ":")
			doubts = append(doubts, runs.Doubt{Name: p.Name, Text: "possible " + p.Name, Check: Check, Reason: kind, Symptom: true})
		}
	}
	return doubts
}
