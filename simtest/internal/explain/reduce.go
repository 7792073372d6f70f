package explain

import (
	"slices"
	"time"

	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
	"simulacrum/simtest/spec"
)

const (
	// minNodes is the smallest cluster in which a majority survives the loss of a node.
	minNodes = 3
	// maxGrowth limits the events of a trial to a multiple of those of the original run. With closer
	// nodes or fewer faults, clients can do many times the work, and such a run is not a smaller one.
	maxGrowth = 2
	// minEventLimit leaves room for that growth in runs that are short anyway.
	minEventLimit = 100_000
)

// reducer makes a failing scenario smaller.
type reducer struct {
	*explainer
	*shrink.Shrinker
	// maxEvents is the number of events at which trials are abandoned.
	maxEvents uint64
	// stoppedEarly is set if the deadline has prevented a trial of the shrinker.
	stoppedEarly bool
}

func (e *explainer) newReducer(whole trial, deadline time.Time) *reducer {
	r := &reducer{explainer: e, maxEvents: max(maxGrowth*whole.outcome.Events, minEventLimit)}
	pinned := whole.outcome.Pin(whole.outcome.Setup.Network)
	pinned.Seed = e.request.Seed
	r.Shrinker = shrink.New(pinned, e.forShrinker(whole), shrink.Config{
		Jobs: e.jobs,
		Run: func(s *spec.Scenario, until time.Duration) shrink.Trial {
			return e.forShrinker(e.runScenario(s, sim.Time(until), r.maxEvents))
		},
		HasTime: func() bool {
			r.stoppedEarly = !e.hasTime(deadline)
			return !r.stoppedEarly
		},
	})
	return r
}

// forShrinker converts a trial.
func (e *explainer) forShrinker(t trial) shrink.Trial {
	if !e.failsAlike(t) {
		return shrink.Trial{}
	}
	converted := shrink.Trial{Fails: true, Faults: t.outcome.Faults}
	if a := e.anomalyOf(t); a.located && e.goal.Exit() == run.ExitSafety {
		converted.At = time.Duration(a.at)
	}
	return converted
}

// shrink reduces the scenario, starting with its regions.
func (r *reducer) shrink() {
	// Fewer nodes could cause a liveness violation of their own, such as replicas with no place.
	for keep := 1; r.goal.Exit() == run.ExitSafety && keep < len(r.Least().Topology.Regions); keep++ {
		if smaller := withRegions(r.Least(), keep); smaller != nil {
			r.Try(func(s *spec.Scenario) { *s = *smaller })
		}
	}
	r.Reduce()
}

// withRegions returns the scenario with only its first regions and the faults that still have their
// targets, or nil if too few nodes would remain.
func withRegions(s *spec.Scenario, keep int) *spec.Scenario {
	plan := s.Plan()
	s = s.Clone()
	s.KeepRegions(keep)
	places := s.Places()
	if len(places.Nodes) < minNodes {
		return nil
	}
	s.Clocks.Offsets = s.Clocks.Offsets[:min(len(s.Clocks.Offsets), len(places.All()))]
	plan.Faults = slices.DeleteFunc(plan.Faults, func(f nemesis.Fault) bool {
		_, err := (&nemesis.Plan{Faults: []nemesis.Fault{f}}).Check(places)
		return err != nil
	})
	s.Faults.Plan = spec.PlanLines(plan)
	return s
}
