package scenarios

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/cluster"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/workloads/driver"
)

const (
	// recoveryStep is how long clients work between two attempts to prove recovery.
	recoveryStep = time.Second
	// maxOpenAge is the age at which an open operation may be stuck, and so prevents an early stop.
	maxOpenAge = time.Second
	// shortTail is how long clients work after healing with Pace.ShortTail.
	shortTail = time.Second
	// enoughSuccesses is the fewest with which such a run stops. With fewer, some check is often vacuous.
	enoughSuccesses = 50
	// aftermath is how long such a run continues after a violated invariant, so that the history
	// shows what the clients saw of it.
	aftermath = 10 * time.Second
)

// workUntilHealed lets the clients work until just after healing. The final reads then show whether
// the cluster recovers. If an invariant is violated well before that, it cuts the run.
func (x *run) workUntilHealed() {
	end := sim.Time(min(x.Duration, x.Healed+shortTail))
	x.life.While(end, func() bool { return x.watch == nil || !x.watch.Violated() })
	if stop := x.sim.Now().Add(aftermath); stop < end && !x.life.Cut {
		x.life.Advance(stop)
		x.life.Cut = true
		return
	}
	switch x.life.Advance(end); {
	case x.life.Cut:
	// A workload without parts of a key space does not record its final reads, so they show no recovery.
	case len(x.workload.Universe()) <= 1, successes(x.life.Recorder.History()) < enoughSuccesses:
		x.workUntilRecovered()
	default:
		x.setTimes(x.Healed, time.Duration(end))
	}
}

func successes(h *history.History) (n int) {
	for i := range h.Ops {
		if h.Ops[i].Outcome == history.OK {
			n++
		}
	}
	return n
}

// finalReaders returns one living client of each region. With Pace.ShortTail it returns only one of
// them, which differs from seed to seed.
func (x *run) finalReaders() (readers []*cluster.Session) {
	region := ""
	for _, p := range x.Topology.Clients {
		if s := x.sessions[p.Name]; p.Region != region && s != nil && x.cluster.Alive(p.Name) {
			region = p.Region
			readers = append(readers, s)
		}
	}
	if x.Scenario.Pace.ShortTail && len(readers) > 1 {
		return readers[x.Seed%uint64(len(readers)):][:1]
	}
	return readers
}

// The final phase of a run may execute settlingEvents, plus settlingFactor times the events of its planned work.
const (
	settlingEvents = 3_000_000
	settlingFactor = 4
)

// limitEvents limits the rest of the run. The bounds of virtual time alone would let a cluster that
// retries without pauses use minutes of processor time.
func (x *run) limitEvents() {
	if x.real == nil {
		x.maxEvents = settlingEvents + (1+settlingFactor)*x.sim.Events()
	}
}

// enforceEventLimit halts a run that has exceeded its limit.
func (x *run) enforceEventLimit() {
	if x.maxEvents == 0 || x.sim.Events() <= x.maxEvents || x.sim.Halted() {
		return
	}
	x.cutShort = &checker.Verdict{Check: harness.LimitsCheck, Valid: checker.Unknown,
		Summary: fmt.Sprintf("the cluster had not settled within the limit of %d events: look for a retry without a pause at the end of the trace that -v writes", x.maxEvents)}
	x.sim.Halt()
}

// workUntilRecovered lets the clients work until recovery is proven, at most for the duration. It
// waits at least one lease duration after healing, since leases from before may still hide damage.
// A run that has not recovered lasts as long as without Pace.StopEarly, and is judged the same way.
func (x *run) workUntilRecovered() {
	end := sim.Time(x.Duration)
	for next := max(x.sim.Now(), sim.Time(x.Healed+x.Lease)); next < end; next = next.Add(recoveryStep) {
		if x.life.Advance(next); x.life.Cut {
			return
		}
		if x.placed() && recovered(x.life.Recorder.History(), x.workload.Universe(), int64(x.Healed), int64(next)) {
			x.setTimes(x.Healed, time.Duration(next))
			return
		}
	}
	x.life.Advance(end)
}

// placed reports whether the placement check, if there is one, needs no more time.
func (x *run) placed() bool {
	return x.survey == nil || x.Placement == 0 || x.survey.Settled()
}

// recovered reports whether a history shows that nothing is left of the faults: the last operation
// of each client is young or was answered, each key's last request since healing was answered, and
// so was a request for each part of the universe.
func recovered(h *history.History, universe []string, healed, now int64) bool {
	last := map[string]*history.Op{}
	failing, served := map[string]bool{}, map[string]bool{}
	for i := range h.Ops {
		op := &h.Ops[i]
		last[op.Client] = op
		if op.Call < healed || op.Return == history.Never || op.Err == history.Undone {
			continue
		}
		for _, a := range op.Actions {
			if checker.Answered(op) {
				served[driver.Part(a.Key)] = true
				delete(failing, a.Key)
			} else {
				failing[a.Key] = true
			}
		}
	}
	for _, op := range last {
		if op.Return == history.Never && now-op.Call > int64(maxOpenAge) {
			return false
		}
	}
	return len(failing) == 0 && len(served) > 0 && !slices.ContainsFunc(universe, func(key string) bool { return !served[driver.Part(key)] })
}

// overtimeStep is how long clients work between two looks at the workload's quota.
const overtimeStep = 2 * time.Second

// overtime lets the clients work beyond the scenario's duration while the checks would be vacuous or the search for
// races needs it. It ends when they have reported no progress for the settling time. All faults
// have healed by then, so a run that is still vacuous points to a database or a scenario that is stuck.
func (x *run) overtime() {
	q, ok := x.workload.(driver.Quota)
	if !ok {
		return
	}
	x.races.SetOvertime(true)
	defer x.races.SetOvertime(false)
	belowQuota := func() bool { return q.BelowQuota(x.life.Recorder.History()) || x.races.BelowQuota() }
	x.progressAt = x.sim.Now()
	for x.sim.Now() < x.progressAt.Add(x.Settle) && !x.sim.Halted() && !x.life.Cut && belowQuota() {
		x.life.Advance(x.sim.Now().Add(overtimeStep))
	}
}
