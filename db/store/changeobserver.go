package store

import (
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
)

// ChangeObserver is an optional extension of Observer that sees replication changes before they start.
// stores is the cluster as the calling store knows it. The methods must not modify their arguments.
type ChangeObserver interface {
	// ChangePlanned is called when the replicate queue or the merge queue has decided on a change.
	ChangePlanned(r *placement.Range, changes []kv.ReplicaChange, stores []placement.Store)
	// ChangeRequested is called when a leaseholder accepts a change, from a queue or any other sender.
	ChangeRequested(d *kv.RangeDescriptor, changes []kv.ReplicaChange, stores []placement.Store)
}

// StepObserver is an optional extension of Observer that sees each step of a replication change.
type StepObserver interface {
	// StepStarted is called before r's store tries to give the range the descriptor next, which must
	// not be modified.
	StepStarted(r *replica.Replica, next *kv.RangeDescriptor)
}

// plan returns the request for a decision that was just made, and reports it to the observer.
func (a *allocator) plan(r *placement.Range, d placement.Decision) *kv.AdminChangeReplicasRequest {
	req := changeOf(r, d)
	if a.changeObserver != nil {
		a.changeObserver.ChangePlanned(r, req.Changes, a.stores)
	}
	return req
}

// awaitsSpare reports whether a decision postpones a move for lack of a spare node, and the store
// has not reported that for this descriptor yet. The wait may last as long as the cluster.
func (a *allocator) awaitsSpare(desc *kv.RangeDescriptor, d placement.Decision) bool {
	generation, reported := a.reportedWaits[desc.RangeID]
	return d.Reason.Cause == placement.NoSpareNode && (!reported || generation != desc.Generation)
}

// reportWait records why a move of a range is postponed.
func (a *allocator) reportWait(desc *kv.RangeDescriptor, d placement.Decision) {
	a.probeBlocked(d)
	a.note(Movement{At: a.clock.Now(), Range: desc.RangeID, Action: d.Action, Decision: d.String(), Outcome: "impossible for now"})
	if d.Reason.Cause != placement.NoSpareNode {
		return
	}
	if a.reportedWaits == nil {
		a.reportedWaits = map[kv.RangeID]int64{}
	}
	a.reportedWaits[desc.RangeID] = desc.Generation
}
