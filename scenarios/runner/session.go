package runner

import (
	"simulacrum/scenarios"
	"simulacrum/scenarios/outside"
	"simulacrum/simtest/run"
)

// session is the record that a scenario replays, nil if it has none. With another seed or a fork the run cannot be the recorded one.
func session(q run.Request, r *scenarios.Resolved) (*scenarios.Replay, error) {
	s := r.Scenario
	if s.Outside == "" {
		return nil, nil
	}
	inputs, err := outside.Read(s.Outside)
	if err != nil {
		return nil, &run.UsageError{What: err.Error(), Remedy: "the record of a session lies beside its scenario"}
	}
	loose := q.Fork != nil || q.Plan != "" || s.Seed != 0 && q.Seed != s.Seed || len(s.Without) > 0
	return scenarios.NewReplay(outside.Without(inputs, s.Without), loose), nil
}
