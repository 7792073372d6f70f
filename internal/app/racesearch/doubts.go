package racesearch

import (
	"fmt"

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
		if s.config.fails(p) || s.config.accepts(p) {
			continue
		}
		doubt := runs.Doubt{Name: p.Name, Text: "possible " + p.Name, Check: Check, Reason: fmt.Sprint(p.Kind), Symptom: true}
		if p.MayBeLostUpdate() {
			doubt.Text = p.Name + " (" + p.WhyUnjudged() + ")"
			doubt.Reason = fmt.Sprint(race.LostUpdate)
		} else if p.Kind != race.LostUpdate && p.Kind != race.WriteSkew {
			continue
		}
		doubts = append(doubts, doubt)
	}
	return doubts
}
