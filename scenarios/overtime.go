package scenarios

import (
	"time"

	"simulacrum/workloads/driver"
)

// overtimeStep is how long clients work between two looks at the workload's quota.
const overtimeStep = 2 * time.Second

// overtime lets the clients work beyond the scenario's duration while the checks would be vacuous,
// for at most the settling time. All faults have healed by then, so a run that is still vacuous
// afterwards points to a database or a scenario that makes no progress.
func (x *run) overtime() {
	q, ok := x.workload.(driver.Quota)
	if !ok {
		return
	}
	limit := x.sim.Now().Add(x.Settle)
	for x.sim.Now() < limit && !x.sim.Halted() && !x.life.Cut && q.BelowQuota(x.life.Recorder.History()) {
		x.life.Advance(x.sim.Now().Add(overtimeStep))
	}
}
