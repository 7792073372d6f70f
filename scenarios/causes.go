package scenarios

import (
	"maps"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/db/rpc"
	"simulacrum/db/server"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/nemesis"
	"simulacrum/simtest/spec"
)

// recordsRowLocks reports whether the gateways' observer sees all row locks of the run. It misses those
// of backfills, of another build, and of transactions that follow an outside session.
func (x *run) recordsRowLocks() bool {
	otherBuild := x.Scenario.Upgrade != nil && x.Scenario.Upgrade.From != ""
	return x.Scenario.Workload.Name == "mixed-levels" && !otherBuild && x.opt.Outside == nil
}

// judgeExcuses returns the verdict on what the workload has tolerated, if there is anything.
func (x *run) judgeExcuses(r *Result) []checker.Verdict {
	if x.ledger.Empty() {
		return nil
	}
	v := x.ledger.Judge(x.causes(r))
	if !x.seesAllEvents() {
		v.Summary += "; lost requests were not judged, because this run cannot see all their causes"
	}
	return []checker.Verdict{v}
}

// causes returns what has happened in the run that can excuse an error.
func (x *run) causes(r *Result) excuse.Run {
	var clients []string
	for _, c := range x.Topology.Clients {
		clients = append(clients, c.Name)
	}
	return excuse.Run{
		Events:          slices.Concat(faultEvents(r.Faults, clients, x.Healed), x.clusterEvents(r)),
		Ops:             r.History.Ops,
		ClientTimeout:   time.Duration(x.Scenario.Workload.Timeout),
		RequestTimeout:  time.Duration(x.Knob("kvclient.timeout", int64(10*time.Second))),
		Failover:        x.Lease + 2*x.Election,
		Recovery:        x.Liveness,
		Cleanup:         x.cleanupTime(),
		Expiration:      x.expirationWhileRunning(),
		GCTTL:           time.Duration(x.Knob("gc.ttl", int64(4*time.Hour))),
		Skewed:          r.Skewed,
		FillsGateway:    int64(len(clients)) >= x.inForce(rpc.Knobs(), "rpc.max_calls", 0),
		LivenessExpiry:  time.Duration(x.inForce(server.Knobs(), "liveness.expiry", 0)),
		DescriptorLease: time.Duration(x.Knob("sql.lease", int64(30*time.Second))),
	}
}

// expirationWhileRunning returns excuse.Run.Expiration.
func (x *run) expirationWhileRunning() time.Duration {
	expiration := time.Duration(x.Knob("txn.expiration", int64(5*time.Second)))
	twoRoundTrips := x.cleanupTime() / 5
	if heartbeat := time.Duration(x.Knob("txn.heartbeat", int64(time.Second))); heartbeat+twoRoundTrips < expiration {
		return 0
	}
	return expiration
}

// cleanupTime returns a bound on ten round trips between any two nodes.
func (x *run) cleanupTime() time.Duration {
	n := x.Scenario.Network
	longest := max(spec.Duration(25*time.Millisecond), n.Zones, n.Racks, n.Local)
	if len(x.Scenario.Topology.Regions) > 1 {
		longest = max(longest, spec.Duration(300*time.Millisecond), n.Regions)
	}
	if n.RoundTrips != nil {
		for _, roundTrip := range slices.Sorted(maps.Values(n.RoundTrips)) {
			longest = max(longest, roundTrip)
		}
	}
	return 10 * time.Duration(longest)
}

// seesAllEvents reports whether the run knows all that can interrupt a request. Only the watcher sees
// ranges move, and programs outside can end any session.
func (x *run) seesAllEvents() bool { return x.watch != nil && x.opt.Outside == nil }

// clusterEvents returns the events that are in no plan.
func (x *run) clusterEvents(r *Result) []excuse.Event {
	// Nodes join the cluster once its first range has a leader.
	events := []excuse.Event{{To: int64(max(2*x.Election, 3*time.Second)), Routine: true}}
	for _, n := range x.cluster.Nodes() {
		for _, at := range n.DeathTimes() { // the check "deaths" requires a cause for each
			events = append(events, excuse.Event{From: int64(at), To: int64(at)})
		}
	}
	for _, m := range r.Movements {
		events = append(events, excuse.Event{From: int64(m.At) - int64(m.Took), To: int64(m.At), Routine: true})
	}
	if r.Skewed { // hybrid clocks stay ahead after the physical ones have been corrected
		events = append(events, excuse.Event{From: int64(x.Healed), To: history.Never})
	}
	canFillUp := x.real != nil || slices.ContainsFunc(x.Scenario.Spec().DiskSizes(), func(size int64) bool { return size > 0 })
	if canFillUp || !x.seesAllEvents() {
		events = append(events, excuse.Event{To: history.Never, Routine: true, Disk: canFillUp})
	}
	return events
}

// faultEvents returns an event for each time that a fault was applied.
func faultEvents(faults []nemesis.Report, clients []string, healed time.Duration) (events []excuse.Event) {
	for _, report := range faults {
		for _, hit := range report.Each() {
			kind := hit.Fault.Kind
			if kind == nemesis.Buggify && report.Count == 0 { // its path was never taken
				continue
			}
			v := excuse.Event{From: int64(hit.Start), To: int64(max(hit.Start, hit.End))}
			v.Routine = kind == nemesis.LeaseTransfer || kind == nemesis.SplitRange
			v.Disk = kind.CausesIOErrors() || kind.Corrupts() || kind == nemesis.FullDisk
			v.ForcesRetries = hit.Fault.Path == "retry-error" || hit.Fault.Path == "fail-refresh"
			switch {
			case kind.Corrupts(): // the damage stays until it is read
				v.To = history.Never
			case kind.Family() == nemesis.Clock, kind.Family() == nemesis.Membership:
				// Its effect outlasts it.
				v.To = max(v.To, int64(healed))
			}
			who := slices.Concat(hit.Fault.Who...)
			if !slices.ContainsFunc(who, func(name string) bool { return !slices.Contains(clients, name) }) {
				v.Clients = who
			}
			events = append(events, v)
		}
	}
	return events
}
