package invariants

import (
	"fmt"
	"math"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// appliedWrite is the highest lease index that a replica has applied.
type appliedWrite struct {
	leaseIndex uint64
	seq        uint64 // of the engine's commit that has stored it; 0 if that is unknown
}

// appliedWrites has an entry for each replica that has ever started. It is looked up only.
type appliedWrites map[identity]appliedWrite

// reset records the state of r without a commit, whose number would not be valid after a restart.
func (a appliedWrites) reset(r *replica.Replica) {
	a[identity{r.RangeID(), r.Self().ReplicaID}] = appliedWrite{leaseIndex: r.State().LeaseAppliedIndex}
}

// advance records that r has just committed its state to its engine.
func (a appliedWrites) advance(r *replica.Replica) {
	who, index := identity{r.RangeID(), r.Self().ReplicaID}, r.State().LeaseAppliedIndex
	if a[who].leaseIndex != index {
		a[who] = appliedWrite{index, r.Engine().Seq()}
	}
}

// unreadyFor describes a replica that a merge must still wait for, or returns "". durable returns the
// last synced commit of the engine of a replica of the right side.
func (a appliedWrites) unreadyFor(m *kv.MergeTrigger, durable func(kv.ReplicaDescriptor) uint64) string {
	for _, d := range m.Left.Replicas {
		if _, ok := a[identity{m.Left.RangeID, d.ReplicaID}]; !ok {
			return fmt.Sprintf("a merge commits before replica %s of its left side exists", d)
		}
	}
	for _, d := range m.Right.Replicas {
		if w := a[identity{m.Right.RangeID, d.ReplicaID}]; w.leaseIndex < m.Subsumed.LeaseIndex || w.leaseIndex == m.Subsumed.LeaseIndex && durable(d) < w.seq {
			return fmt.Sprintf("a merge commits before replica %s of r%d has durably applied lease index %d", d, m.Right.RangeID, m.Subsumed.LeaseIndex)
		}
	}
	return ""
}

// checkMergeReady checks the replicas of both sides when r has evaluated the commit of a merge. The right
// side's log ends there, so a replica that is behind can never catch up. Clients notice that only if
// a power loss or replica GC follows at once.
func (w *Watcher) checkMergeReady(r *replica.Replica, m *kv.MergeTrigger) {
	if w.cluster == nil || w.oldBuild { // replicas of an old build do not report their state
		return
	}
	w.broken(r, w.applied.unreadyFor(m, func(d kv.ReplicaDescriptor) uint64 {
		if s := w.cluster.ServerOf(d.NodeID); s != nil {
			if right := s.Replica(m.Right.RangeID); right != nil {
				return right.Engine().DurableSeq()
			}
		}
		return math.MaxUint64 // the store is down
	}))
}
