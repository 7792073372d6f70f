package scenarios

import (
	"fmt"
	"slices"

	"github.com/BurntSushi/toml"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/cluster/always"
	"simulacrum/db/store"
	"simulacrum/nemesis"
	"simulacrum/scenarios/internal/alwayscheck"
	"simulacrum/sim"
	"simulacrum/simtest/spec"
	"simulacrum/workloads/driver"
)

// maxAlways is how many invariants a scenario may state, and maxAlwaysText how long each may be.
const maxAlways, maxAlwaysText = 32, 16 << 10

// validateAlways finds invariants that are no queries. What they mean shows when their tables are there.
func (s *Scenario) validateAlways() (toml.Key, error) {
	all := s.invariants()
	for i, q := range all {
		key := toml.Key{"always", spec.Element(i)}
		if i >= len(s.Always) {
			key = toml.Key{"checks", "always", spec.Element(i - len(s.Always))}
		}
		if i == maxAlways {
			return key[:len(key)-1], fmt.Errorf("there are %d invariants: use at most %d", len(all), maxAlways)
		}
		err := always.Validate(q)
		if err == nil && len(q) > maxAlwaysText {
			err = fmt.Errorf("it has %d bytes: use at most %d", len(q), maxAlwaysText)
		}
		if err != nil {
			return key, fmt.Errorf("always has %q: %w", q[:min(len(q), 80)], err)
		}
	}
	return nil, nil
}

// invariants returns the queries of always, at the top of the file and in [checks].
func (s *Scenario) invariants() []string { return slices.Concat(s.Always, s.Checks.Always) }

// invariants returns those of the scenario, followed by those of its workload.
func (x *run) invariants() []string {
	if w, ok := x.workload.(driver.Isolated); ok {
		return append(x.Scenario.invariants(), w.Invariants()...)
	}
	return x.Scenario.invariants()
}

// keep records all versions of SQL tables, if invariants, the search for races, a snapshot or an upgrade need them.
func (x *run) keep(cfg *cluster.Config) {
	if len(x.invariants()) == 0 && !x.tracksRaces() && x.Scenario.Upgrade == nil && !x.usesSnapshots() {
		return
	}
	x.record = always.NewRecord(x.sim)
	x.record.ClientClock = cfg.ClientClock
	if x.fixture != nil {
		x.record.Preload(store.InitialTimestamp(), x.fixture.All())
	}
	if x.watch != nil {
		x.watch.OnCommand = x.record.Command
	} else {
		cfg.Observer = always.Observer{Record: x.record}
	}
}

// outsideWithSetup is an Outside that knows when its programs had loaded their schema and data.
type outsideWithSetup interface{ SetupEnd() sim.Time }

// workloadEnd returns the time after which commits are those of a final check, or 0.
func (x *run) workloadEnd() sim.Time {
	if program, ok := x.opt.Outside.(interface{ WorkloadEnd() sim.Time }); ok {
		return program.WorkloadEnd()
	}
	return 0
}

// workloadStart returns the time from which commits count as those of the workload.
func (x *run) workloadStart(h *history.History) sim.Time {
	if program, ok := x.opt.Outside.(outsideWithSetup); ok {
		return program.SetupEnd()
	}
	// The other clients of a built-in workload do not wait for its set-up, which faults may prolong.
	start := x.setupEnd
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Purpose == history.ForWorkload && op.Outcome == history.OK {
			start = min(start, sim.Time(op.Call))
		}
	}
	return start
}

// always returns the verdict on the invariants, and records the evidence for those of the scenario.
func (x *run) always(r *Result) checker.Verdict {
	faulted := slices.ContainsFunc(r.Faults, func(f nemesis.Report) bool { return f.Count > 0 }) ||
		slices.ContainsFunc(r.Injections, func(in *Injection) bool { return in.At > 0 })
	_, hasSetup := x.opt.Outside.(outsideWithSetup)
	v, evidence := alwayscheck.Check{
		Queries: x.invariants(), Settings: x.Scenario.SessionDefaults(), Record: x.record,
		Workload: x.workload, SetupEnd: x.workloadStart(r.History), SkipsSetup: hasSetup, WorkloadEnd: x.workloadEnd(),
		Faulted: faulted, History: r.History, Txns: x.programs, Races: x.races,
	}.Verdict()
	for i, query := range x.Scenario.invariants() {
		r.outcome.Record(invariantObligation(query), evidence[i])
	}
	return v
}
