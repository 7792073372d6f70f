package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/nemesis"
	runs "simulacrum/simtest/run"
)

// testsLayer reports whether one of the workloads calls a layer in the nodes' processes.
func (s *Scenario) testsLayer() bool {
	return s.hasWorkload("engine", "mvcc", "evaluation", "concurrency", "raft-log", "adversary")
}

// hasWorkload reports whether the scenario runs one of the named workloads.
func (s *Scenario) hasWorkload(names ...string) bool {
	return slices.ContainsFunc(strings.Split(s.Workload.Name, "+"), func(name string) bool { return slices.Contains(names, name) })
}

// checkLayerFaults refuses the faults and settings under which such a test would report false violations.
func (r *Resolved) checkLayerFaults() error {
	if s := r.Scenario; s.hasWorkload("adversary") && (s.Workload.Name != "adversary" || !s.Checks.Invariants || len(r.Plan.Faults) > 0) {
		return &runs.UsageError{
			What:   "the workload adversary injects its own faults, and needs the check invariants",
			Remedy: "run it without other workloads and planned faults, and with checks.invariants = true, as the scenario replication does",
		}
	}
	if r.Scenario.hasWorkload("concurrency") && len(r.Plan.Faults) > 0 {
		return &runs.UsageError{
			What:   fmt.Sprintf("the workload concurrency takes a delayed task for a lost wake-up, but the plan has %s", r.Plan.Faults[0]),
			Remedy: "remove all faults",
		}
	}
	for _, f := range r.Plan.Faults {
		if family := f.Kind.Family(); r.Scenario.testsLayer() && (family == nemesis.Disk || family == nemesis.Membership) {
			return &runs.UsageError{
				What:   fmt.Sprintf("the model of the workload %s assumes a sound disk, but the plan has %s", r.Scenario.Workload.Name, f),
				Remedy: "remove the faults of the families disk and topology",
			}
		}
	}
	return nil
}
