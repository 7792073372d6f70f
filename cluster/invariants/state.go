package invariants

import (
	"time"

	"simulacrum/checker/history"
	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

var _ replica.StateObserver = (*Watcher)(nil)

// stateCheckInterval is the number of applied writes between two calls of checkStateStored. A state that
// was not stored stays wrong until it changes again, so a sample finds it. The number is prime so that
// the replicas of a range take turns.
const stateCheckInterval = 61

// pendingChecks are checks that wait until a replica has finished the batch that it is applying.
type pendingChecks struct {
	replica        *replica.Replica
	voters, floors bool
	state          bool
	absorbed       []kv.RangeID // the right sides of merges
}

// inheritedReads is what the right side of a merge reported of its reads.
type inheritedReads struct {
	span    keys.Span
	summary concurrency.ReadSummary
	lease   int64 // the sequence of the left side's lease at the merge
}

func (w *Watcher) presentEvent() uint64 {
	if w.cluster == nil {
		return 0
	}
	return w.cluster.Sim().Events()
}

func (w *Watcher) noteMargin(name string, low, high hlc.Timestamp) {
	if w.OnMargin != nil {
		w.OnMargin(name, time.Duration(high.Wall-low.Wall))
	}
}

// checkApplied makes the checks that concern each replica's own application of a command.
func (w *Watcher) checkApplied(r *replica.Replica, c *replica.Command, why replica.Rejection) {
	if c.Kind != replica.KindWrite || (w.commands+w.replays)%stateCheckInterval == 0 {
		w.checksOf(r).state = true
	}
	switch {
	case c.Kind == replica.KindChange:
		w.checksOf(r).voters = true
	case why != replica.Applied:
	case c.Kind == replica.KindLease && c.Lease.Next.Sequence != c.Lease.PrevSequence:
		w.checksOf(r).floors = true
	case c.Kind == replica.KindSplit:
		w.checkStored(r, r.RangeID(), c.Split.Right.RangeID)
		w.checkVoteStored(r, c.Split.Right.RangeID)
	case c.Kind == replica.KindMerge:
		w.checkStored(r, r.RangeID(), c.Merge.Right.RangeID)
		w.checksOf(r).floors = true
	}
}

func (w *Watcher) checksOf(r *replica.Replica) *pendingChecks {
	if w.pending.replica != r {
		w.pending = pendingChecks{replica: r}
	}
	return &w.pending
}

// SnapshotApplied implements replica.Observer.
func (w *Watcher) SnapshotApplied(r *replica.Replica, _ uint64) {
	w.snapshots++
	w.checkStored(r, r.RangeID())
	w.checkNoStrayKeys(r)
	w.checkVoteStored(r, r.RangeID())
	pending := w.checksOf(r)
	pending.voters, pending.floors = true, true
}

// Settled implements replica.StateObserver.
func (w *Watcher) Settled(r *replica.Replica) {
	pending := *w.checksOf(r)
	w.pending = pendingChecks{}
	w.applied.advance(r)
	if pending.state {
		w.checkStateStored(r)
	}
	if pending.voters {
		w.checkVoters(r)
	}
	if pending.floors && w.ClocksAlwaysWithin {
		w.checkWriteFloor(r)
	}
	for _, right := range pending.absorbed {
		w.checkInheritedReads(r, right)
	}
}

// checkStored checks that the store could restart from what its engine holds. A power loss can end
// the log after any batch, but seldom hits the one that matters.
func (w *Watcher) checkStored(r *replica.Replica, ids ...kv.RangeID) {
	if w.cluster == nil {
		return
	}
	w.cluster.Sim().Aside(func() {
		for _, id := range ids {
			if err := replica.CheckStored(r.Engine(), id); err != nil {
				w.problem("r%d: store s%d could not restart after a power loss at this point: %v", id, r.Self().StoreID, err)
			}
		}
	})
}

// checkStateStored checks that a restart would not change a replica's state. Clients notice a difference
// only if the node restarts before the state changes again, and then depends on it.
func (w *Watcher) checkStateStored(r *replica.Replica) {
	if w.cluster == nil {
		return
	}
	w.cluster.Sim().Aside(func() {
		// The store handles read errors when it meets them itself.
		if stored, err := r.StoredState(); err == nil && stored != *r.State() {
			w.problem("r%d: %s has the state %+v in memory, but %+v in its engine", r.RangeID(), r.Self(), *r.State(), stored)
		}
	})
}

// checkWriteFloor checks that a leaseholder would not write below any read of its keys.
func (w *Watcher) checkWriteFloor(r *replica.Replica) {
	if floor, ok := r.WriteFloor(); ok {
		if read := w.reads.untold(r.Desc().Span(), &floor); read != "" {
			w.problem("r%d: %s, which is missing from the timestamp cache of leaseholder %s", r.RangeID(), read, r.Self())
		}
	}
}

// checkInheritedReads checks that the leaseholder's timestamp cache took in the read summary of a range
// that was merged under its lease. checkWriteFloor notices a loss only if clients have read the right
// side above the closed timestamp of the left side.
func (w *Watcher) checkInheritedReads(r *replica.Replica, right kv.RangeID) {
	l := w.rangeLog(right)
	if l.into != r.RangeID() || l.inherited.lease != r.State().Lease.Sequence || !r.Desc().ContainsSpan(l.inherited.span) {
		return
	}
	check := func(s keys.Span, read hlc.Timestamp) {
		if cached, ok := r.CachedRead(s); ok && cached.Less(read) {
			w.problem("r%d: r%d reported %s as read at %s before its merge, but the timestamp cache of leaseholder %s has only %s",
				r.RangeID(), right, s, read, r.Self(), cached)
		}
	}
	check(l.inherited.span, l.inherited.summary.Low)
	for _, m := range l.inherited.summary.Marks {
		if l.inherited.span.Contains(m.Span) {
			check(m.Span, m.TS)
		}
	}
}

// MergeApplied implements replica.Observer. A replica may only be absorbed if its range was merged.
func (w *Watcher) MergeApplied(left, right *replica.Replica) {
	if w.cluster != nil && w.space.gone[right.RangeID()] == nil {
		w.problem("r%d: %s absorbed the replica of %s, which was never merged", left.RangeID(), left.Self(), right.Desc())
	}
	pending := w.checksOf(left)
	pending.absorbed = append(pending.absorbed, right.RangeID())
}

// checkOwner checks that a replica that serves a read still owns its keys. If they have been split
// off without its knowledge, no later lease of the new range may have begun below the read.
func (w *Watcher) checkOwner(r *replica.Replica, s keys.Span, ts hlc.Timestamp) {
	if r.Gone() || !r.Desc().ContainsSpan(s) {
		w.problem("r%d: %s served a read of %s, which it does not own: it has %s", r.RangeID(), r.Self(), s, r.Desc())
		return
	}
	owner := w.space.owner(s.Key)
	if owner == nil || owner.RangeID == r.RangeID() || w.space.gone[r.RangeID()] != nil {
		return // Served and KnowsClosed check reads after a merge
	}
	leases := w.rangeLog(owner.RangeID).leases
	if n := len(leases); n > 0 && leases[n-1].Sequence > r.State().Lease.Sequence && !ts.Less(leases[n-1].Start) && !ts.LessEq(w.rangeLog(r.RangeID()).closed.known) {
		w.problem("r%d: %s served a read of %s at %s, which belongs to %s under lease %s", r.RangeID(), r.Self(), s, ts, owner, leases[n-1].Lease)
	}
}

// Acknowledged checks an operation that has just succeeded at its client. Some clock must
// have reached its timestamp. Otherwise a transaction that begins afterwards, on a slow clock, would
// not even be uncertain about what this one wrote or saw.
func (w *Watcher) Acknowledged(op *history.Op) {
	if op.Outcome != history.OK || op.Stale || op.TS.Wall <= w.highestClock || !w.ClocksAlwaysWithin {
		return
	}
	for _, n := range w.cluster.Nodes() {
		w.highestClock = max(w.highestClock, w.cluster.Machine(n.Name()).Clock().Highest(), n.ClockWall())
	}
	if op.TS.Wall > w.highestClock {
		w.problem("operation %d of %s was acknowledged with the timestamp %s, which no clock has reached: the fastest reads %s", op.ID, op.Client, op.TS, hlc.Timestamp{Wall: w.highestClock})
	}
}
