package explain

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker/report"
	"simulacrum/nemesis"
	"simulacrum/sim"
	"simulacrum/simtest/run"
	"simulacrum/simtest/shrink"
	"simulacrum/simtest/spec"
)

const (
	// minShrinkSlack is the least time after the violation that a smaller run gets to fail in.
	minShrinkSlack = 2 * time.Second
	// seedsPerFault is the number of seeds with which a fault is left out. One is not enough: the
	// removal of any fault shifts all later events, so that a race may be missed by chance.
	seedsPerFault = 6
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
	least *spec.Scenario // always fails
	// horizon is the time at which trials stop, since a safety violation in a prefix of a run is
	// final. It is 0 if the violation only shows in whole runs.
	horizon sim.Time
	// maxEvents is the number of events at which trials are abandoned.
	maxEvents uint64
}

func (e *explainer) newReducer(whole trial) *reducer {
	r := &reducer{explainer: e, least: whole.outcome.Pin(whole.outcome.Setup.Network), maxEvents: max(maxGrowth*whole.outcome.Events, minEventLimit)}
	r.least.Seed = e.request.Seed
	if a := e.anomalyOf(whole); a.located && e.original.Exit == run.ExitSafety {
		if horizon := shrinkHorizon(a); e.failsAlike(e.runScenario(r.least, horizon, 0)) {
			r.horizon = horizon
		}
	}
	return r
}

func shrinkHorizon(a anomaly) sim.Time {
	return a.at.Add(max(minShrinkSlack, time.Duration(a.at)/4))
}

// accept makes a failing trial's scenario the smallest one, and moves the horizon up to its
// violation.
func (r *reducer) accept(s *spec.Scenario, t trial) {
	r.least = s
	if a := r.anomalyOf(t); a.located {
		r.horizon = min(r.horizon, shrinkHorizon(a))
	}
}

// shrink reduces the scenario, and reports whether it tried all candidates before the deadline.
func (r *reducer) shrink(deadline time.Time) (complete bool) {
	complete = true
	fails := func(s *spec.Scenario) bool {
		if !r.hasTime(deadline) {
			complete = false
			return false
		}
		t := r.runScenario(s, r.horizon, r.maxEvents)
		if !r.failsAlike(t) {
			return false
		}
		r.accept(s, t)
		return true
	}
	if r.horizon > 0 {
		fails(truncated(r.least, r.horizon))
	}
	// Fewer nodes could cause a liveness violation of their own, such as replicas with no place.
	for keep := 1; r.original.Exit == run.ExitSafety && keep < len(r.least.Topology.Regions); keep++ {
		if s := withRegions(r.least, keep); s != nil {
			fails(s)
		}
	}
	shrink.Scenario(r.least, fails)
	return complete
}

// truncated returns the scenario without the time and the faults after the horizon.
func truncated(s *spec.Scenario, horizon sim.Time) *spec.Scenario {
	s = s.Clone()
	end := time.Duration(horizon).Truncate(time.Second) + time.Second
	plan := s.Plan()
	plan.Faults = slices.DeleteFunc(plan.Faults, func(f nemesis.Fault) bool { return f.At.Probe == "" && f.At.T >= end })
	s.Faults.Plan = spec.PlanLines(plan)
	s.Duration = min(s.Duration, spec.Duration(end))
	s.Faults.To = min(s.Faults.To, s.Duration)
	s.Faults.From = min(s.Faults.From, s.Faults.To)
	return s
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

// trySeeds runs a smaller scenario with its own seed and a few others, and accepts the first that
// fails. It returns how many failed, and how many ran before the deadline.
func (r *reducer) trySeeds(s *spec.Scenario, deadline time.Time) (failed, total int) {
	candidates, trials := make([]*spec.Scenario, seedsPerFault), make([]trial, seedsPerFault)
	for i := range candidates {
		if candidates[i] = s.Clone(); i > 0 {
			candidates[i].Seed = s.Seed%maxSeedBase + uint64(i)
		}
	}
	r.inParallel(seedsPerFault, deadline, func(i int) { trials[i] = r.runScenario(candidates[i], r.horizon, r.maxEvents) })
	for i, t := range trials {
		if t.outcome == nil {
			continue
		}
		if total++; r.failsAlike(t) {
			if failed++; failed == 1 {
				r.accept(candidates[i], t)
			}
		}
	}
	return failed, total
}

// testFaults leaves out all faults, and then each in turn. It drops those without which some seed
// still fails.
func (r *reducer) testFaults(deadline time.Time) []report.ExplainedFault {
	lines := slices.Clone(r.least.Faults.Plan)
	without := func(from, to int) (failed, total int) {
		s := r.least.Clone()
		s.Faults.Plan = slices.Delete(slices.Clone(s.Faults.Plan), from, to)
		return r.trySeeds(s, deadline)
	}
	var faults []report.ExplainedFault
	if len(lines) > 1 {
		if failed, total := without(0, len(lines)); failed > 0 {
			for _, line := range lines {
				faults = append(faults, report.ExplainedFault{Line: line, Note: fmt.Sprintf("%d of %d seeds fail without any fault", failed, total)})
			}
			return faults
		}
	}
	kept := 0
	for _, line := range lines {
		failed, total := without(kept, kept+1)
		f := report.ExplainedFault{Line: line, Needed: failed == 0 && total > 0, Untested: total == 0}
		if total > 0 {
			f.Note = fmt.Sprintf("%d of %d seeds fail without it", failed, total)
		}
		if failed == 0 {
			kept++
		}
		faults = append(faults, f)
	}
	return faults
}

// clearLateFaults marks the faults as not needed that start after a time by which the run has
// failed. They can survive shrinking, since every timer of the plan changes the order of
// simultaneous events from the start of the run.
func clearLateFaults(faults []report.ExplainedFault, failedBy sim.Time) {
	for i, f := range faults {
		parsed, err := nemesis.Parse(f.Line)
		if err == nil && (f.Needed || f.Untested) && parsed.At.Probe == "" && sim.Time(parsed.At.T) > failedBy {
			faults[i] = report.ExplainedFault{Line: f.Line, Note: "the run has failed before it starts"}
		}
	}
}

// maxSeedBase keeps derived seeds within the range that -seed accepts.
const maxSeedBase = 1 << 62
