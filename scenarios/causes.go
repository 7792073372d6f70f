package scenarios

import (
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/internal/excuse"
	"simulacrum/nemesis"
	"simulacrum/scenarios/internal/nodestate"
)

// rowLockWorkload is the workload whose row locks are recorded. Its rows are locked only by its
// clients, and not by backfills, which the gateways' observer does not see.
const rowLockWorkload = "mixed-levels"

// judgeExcuses returns the verdict on what the workload has tolerated, if there is anything.
func (x *run) judgeExcuses(r *Result) []checker.Verdict {
	if x.ledger.Empty() {
		return nil
	}
	return []checker.Verdict{x.ledger.Judge(x.causes(r))}
}

// causes returns what has happened in the run that can excuse an error.
func (x *run) causes(r *Result) excuse.Run {
	out := excuse.Run{
		Ops: r.History.Ops, ClientTimeout: time.Duration(x.Scenario.Workload.Timeout),
		Failover: x.Lease + x.Election, Recovery: x.Liveness, Cleanup: 250 * time.Millisecond,
		PrintKey: func(key string) string { return nodestate.PrintKey(x.cluster, key) },
	}
	if len(x.Scenario.Topology.Regions) > 1 {
		out.Cleanup = 2 * time.Second
	}
	var clients []string
	for _, c := range x.Topology.Clients {
		clients = append(clients, c.Name)
	}
	out.Events = faultEvents(r.Faults, clients, x.Healed)
	for _, n := range x.cluster.Nodes() {
		for _, at := range n.DeathTimes() { // the check "deaths" requires a cause for each
			out.Events = append(out.Events, excuse.Event{From: int64(at), To: int64(at)})
		}
	}
	for _, m := range r.Movements {
		out.Events = append(out.Events, excuse.Event{From: int64(m.At) - int64(m.Took), To: int64(m.At), Routine: true})
	}
	// Nodes start during the first election. Without the watcher, movements can be at any time.
	start := excuse.Event{To: int64(x.Election), Routine: true}
	if x.watch == nil {
		start.To = history.Never
	}
	out.Events = append(out.Events, start)
	if slices.ContainsFunc(x.Scenario.Spec().DiskSizes(), func(size int64) bool { return size > 0 }) { // such a disk can fill up
		out.Events = append(out.Events, excuse.Event{To: history.Never, Routine: true, Disk: true})
	}
	return out
}

// faultEvents returns an event for each time that a fault was applied.
func faultEvents(faults []nemesis.Report, clients []string, healed time.Duration) (events []excuse.Event) {
	for _, report := range faults {
		for _, hit := range report.Each() {
			kind := hit.Fault.Kind
			v := excuse.Event{From: int64(hit.Start), To: int64(max(hit.Start, hit.End))}
			v.Routine = kind == nemesis.LeaseTransfer || kind == nemesis.SplitRange
			v.Disk = kind.CausesIOErrors() || kind.Corrupts() || kind == nemesis.FullDisk
			switch {
			case kind.Corrupts(): // the damage stays until it is read
				v.To = history.Never
			case hit.End < hit.Start, kind.Family() == nemesis.Clock, kind.Family() == nemesis.Membership:
				// It has not ended, or its effect outlasts it.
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
