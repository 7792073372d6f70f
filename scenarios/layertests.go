package scenarios

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/nemesis"
	runs "simulacrum/simtest/run"
)

// testsLayer reports whether one of the workloads calls a layer in the nodes' processes.
func (s *Scenario) testsLayer() bool {
	return s.hasWorkload("engine", "mvcc", "evaluation", "concurrency", "raft-log", "adversary", "waits")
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
	if r.Scenario.hasWorkload("waits") {
		return r.checkWaitsScenario()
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

// maxWaitsRoundTrip is the longest round trip that the bounds of the workload waits allow for.
const maxWaitsRoundTrip = 2 * time.Millisecond

// checkWaitsScenario refuses the causes of delay that the model of the workload waits does not know.
func (r *Resolved) checkWaitsScenario() error {
	s, network := r.Scenario, r.Scenario.Network
	roundTrip := time.Duration(max(network.Zones, network.Racks, network.Local))
	for _, need := range []struct {
		met  bool
		what string
	}{
		{len(r.Plan.Faults) == 0, "injects its own faults, and allows no others"},
		{s.Workload.Name == "waits", "must run alone"},
		{!s.Checks.Invariants, "needs checks.invariants = false"},
		{!s.Knobs.Perturb, "needs knobs.perturb = false"},
		{len(r.Topology.Nodes) == 3 && s.Topology.Replicas == 3, "needs three nodes and three replicas"},
		{len(r.Topology.Clients) >= 3, "needs at least three clients"},
		{cmp.Or(s.Disk.Profile, "nvme") == "nvme", "needs nvme disks"},
		{len(s.Topology.Regions) == 1, "needs a single region"},
		{roundTrip <= maxWaitsRoundTrip && network.RoundTrips == nil, fmt.Sprint("needs round trips of at most ", maxWaitsRoundTrip)},
	} {
		if !need.met {
			return &runs.UsageError{What: "the workload waits " + need.what, Remedy: "use the settings of the scenario waits"}
		}
	}
	return nil
}
