package runner

import (
	"fmt"
	"path/filepath"
	"time"

	"simulacrum/db/server"
	"simulacrum/scenarios"
	"simulacrum/simtest/run"
)

// Shrink pins the request's run, and shrinks that.
func (Scenarios) Shrink(q run.Request, goesOn func() bool, same func(*run.Result) bool) (run.Shrunk, error) {
	r, err := Resolve(q)
	if err != nil {
		return run.Shrunk{}, err
	}
	whole := r.Pin()
	if whole.Outside != "" { // what is left is written to another folder than the record
		if whole.Outside, err = filepath.Abs(whole.Outside); err != nil {
			return run.Shrunk{}, err
		}
	}
	least := scenarios.Shrink(whole, func(s *scenarios.Scenario) bool {
		if !goesOn() {
			return false
		}
		r, err := s.Resolve(s.Seed, server.Knobs(), server.Probes())
		if err != nil {
			return false
		}
		opt := scenarios.Options{}
		if replay, err := session(q, r); err != nil {
			return false
		} else if replay != nil {
			opt.Outside = replay
		}
		res, err := scenarios.Run(r, opt)
		if err != nil {
			return false
		}
		out := summarize(q, res)
		out.Judge()
		return same(out)
	})
	clients := func(s *scenarios.Scenario) (n int) {
		for _, r := range s.Topology.Regions {
			n += r.Clients
		}
		return n
	}
	return run.Shrunk{Text: least.String(), Story: fmt.Sprintf("%d of %d faults, %d of %d knobs, %d of %d clients, %v of %v are left",
		len(least.Faults.Plan), len(whole.Faults.Plan), len(least.Knobs.Set), len(whole.Knobs.Set),
		clients(least), clients(whole), time.Duration(least.Duration), time.Duration(whole.Duration))}, nil
}
