package scenarios

import (
	"fmt"
	"slices"
	"strings"

	"simulacrum/nemesis"
	runs "simulacrum/simtest/run"
)

// testsLayer reports whether one of the workloads runs a test of cluster/internal/layertest.
func (s *Scenario) testsLayer() bool {
	return slices.ContainsFunc(strings.Split(s.Workload.Name, "+"), func(name string) bool { return name == "engine" || name == "mvcc" })
}

// checkLayerFaults refuses the faults under which such a test would report false violations.
func (r *Resolved) checkLayerFaults() error {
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
