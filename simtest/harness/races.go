package harness

import (
	"simulacrum/nemesis"
	"simulacrum/sim/space"
	"simulacrum/simtest/run"
)

// checkRaces returns a *run.UsageError if the scenario asks for races that the system cannot arrange.
func (s *Setup) checkRaces() error {
	if s.RaceEvents == nil && (s.Scenario.Faults.Races > 0 || s.Plan.HasRaces()) {
		return &run.UsageError{What: "races are not supported in scenarios with programs", Remedy: "use hold, and a second fault with the same trigger"}
	}
	if err := s.Plan.CheckRaces(s.RaceEvents); err != nil {
		return &run.UsageError{What: err.Error()}
	}
	return nil
}

// raceCounter declares the race matrix and returns its counter, or nil if the plan has no race.
func (r *Run) raceCounter() *space.Counter {
	if !r.Plan.HasRaces() {
		return nil
	}
	return r.Sim.Spaces().Counter(nemesis.RaceSpace(r.setup.RaceEvents))
}

// racePoints returns the visits within the fault window at which a search can aim races.
func (r *Run) racePoints() (features []run.Feature) {
	for _, p := range r.Nemesis.RacePoints() {
		features = append(features, run.Feature{RacePoint: p.Name, Moment: run.Moment{At: p.At, Probe: string(p.Probe)}})
	}
	return features
}
