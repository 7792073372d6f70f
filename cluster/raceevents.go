package cluster

import (
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/server"
	"simulacrum/nemesis"
	"simulacrum/sim/env"
)

// This file has the steps of the events that races cause: see raceEvent.step.

// split has happened when the subject has applied a split.
func (e *causing) split() bool {
	if e.subject.Desc().EndKey.Less(e.before.Desc.EndKey) {
		return true
	}
	if e.succeeded == 0 {
		e.requestSplit()
	}
	return false
}

// requestSplit lets the leaseholder choose the key at first. It finds none in a range with one row.
func (e *causing) requestSplit() {
	d := e.subject.Desc()
	q := &kv.AdminSplitRequest{Key: d.StartKey}
	if e.refused%2 == 1 && !kv.HoldsRecords(d) {
		q.SplitKey = append(d.StartKey.Clone(), byte(e.sim.Rand("races").IntN(' ')))
	}
	e.sendAdmin(d.RangeID, q)
}

// merge has happened when the subject has absorbed its right neighbour, or has been absorbed by its
// left one. The neighbour's replicas are moved to the subject's stores first. A range without a neighbour
// that can merge is split.
func (e *causing) merge() bool {
	if e.subject.Gone() {
		absorbed := false
		e.node.server.VisitReplicas(func(r *replica.Replica) bool {
			absorbed = r.RangeID() != e.subject.RangeID() && r.Desc().ContainsSpan(e.subject.Desc().Span())
			return !absorbed
		})
		return absorbed
	}
	if e.before.Desc.EndKey.Less(e.subject.Desc().EndKey) {
		return true
	}
	own := e.rangeDesc()
	e.before.Desc = e.subject.Desc() // it may have split
	pairs := [][2]*kv.RangeDescriptor{
		{own, e.newestDesc(func(d *kv.RangeDescriptor) bool { return d.StartKey.Equal(own.EndKey) })},
		{e.newestDesc(func(d *kv.RangeDescriptor) bool { return d.EndKey.Equal(own.StartKey) }), own},
	}
	pairs = slices.DeleteFunc(pairs, func(p [2]*kv.RangeDescriptor) bool { return p[0] == nil || p[1] == nil || kv.HoldsRecords(p[1]) })
	if len(pairs) == 2 && kv.HoldsRecords(pairs[1][0]) {
		pairs = pairs[:1] // the system range is often placed differently, and then cannot merge
	}
	if len(pairs) == 0 || len(pairs) == 1 && pairs[0][0] != own && kv.HoldsRecords(pairs[0][0]) && e.refused >= 2 {
		e.requestSplit()
		return false
	}
	pair := pairs[(int(e.before.AppliedIndex)+e.refused/2)%len(pairs)] // either side, until that is refused
	neighbour := pair[0]
	if neighbour == own {
		neighbour = pair[1]
	}
	if changes := alignment(neighbour, own); len(changes) > 0 || neighbour.Joint() {
		e.sendAdmin(neighbour.RangeID, &kv.AdminChangeReplicasRequest{Key: neighbour.StartKey, Generation: neighbour.Generation, Changes: changes})
	} else {
		e.sendAdmin(pair[0].RangeID, &kv.AdminMergeRequest{Key: pair[0].StartKey})
	}
	return false
}

// alignment returns the changes that put the replicas of d on the stores of those of target.
func alignment(d, target *kv.RangeDescriptor) (changes []kv.ReplicaChange) {
	for _, rd := range target.Replicas {
		if has, ok := d.Replica(rd.StoreID); rd.Type != kv.Learner && (!ok || kv.RoleOf(has.Type) != kv.RoleOf(rd.Type)) {
			changes = append(changes, kv.ReplicaChange{NodeID: rd.NodeID, StoreID: rd.StoreID, To: kv.RoleOf(rd.Type)})
		}
	}
	for _, rd := range d.Replicas {
		if _, ok := target.Replica(rd.StoreID); !ok {
			changes = append(changes, kv.ReplicaChange{NodeID: rd.NodeID, StoreID: rd.StoreID})
		}
	}
	return changes
}

// transferLease has happened when the subject has applied a transfer: to itself if it did not hold the
// lease, and otherwise to another replica.
func (e *causing) transferLease() bool {
	if e.succeeded > 0 {
		return e.subject.State().Lease.Sequence > e.before.Lease.Sequence
	}
	e.moveLease(true)
	return false
}

// moveLease asks the leaseholder to transfer its lease to the first replica that can take it.
func (e *causing) moveLease(toSubject bool) {
	e.atLeaseholder(e.subject.RangeID(), func(t env.Task, _ *server.Server, r *replica.Replica) bool {
		targets := r.Desc().Replicas
		if toSubject && r != e.subject && e.subject.Self().Type.Votes() {
			targets = []kv.ReplicaDescriptor{e.subject.Self()}
		}
		for _, rd := range targets {
			if rd.ReplicaID != r.Self().ReplicaID && !r.Gone() {
				if _, err := r.TransferLease(t, rd.StoreID); err == nil {
					return true
				}
			}
		}
		return false
	})
}

// expireLease isolates the leaseholder. It has happened when another replica holds a later lease.
func (e *causing) expireLease() bool {
	id := e.subject.RangeID()
	holder := e.find(id, (*replica.Replica).HoldsLease)
	switch {
	case holder == nil:
		e.acquireLease(id)
	case e.cutOff == nil:
		e.before.Lease = holder.server.Replica(id).State().Lease
		e.isolate(holder)
	default:
		lease := holder.server.Replica(id).State().Lease
		return lease.Sequence > e.before.Lease.Sequence && lease.Replica.ReplicaID != e.before.Lease.Replica.ReplicaID
	}
	return false
}

// removeReplica moves the subject to another node. It has happened when its store has deleted it.
func (e *causing) removeReplica() bool {
	d := e.rangeDesc()
	self, member := d.ReplicaByID(e.subject.Self().ReplicaID)
	switch {
	case e.subject.Gone():
		return !member
	case !member: // a removed replica seldom learns that from the log
		e.request(e.node, func(_ env.Task, s *server.Server) bool {
			s.StoreOf(d.RangeID).Suspect(e.subject)
			return false
		})
	case d.Joint() || self.Type == kv.Learner:
		e.sendAdmin(d.RangeID, &kv.AdminChangeReplicasRequest{Key: d.StartKey})
	default:
		if next := e.elsewhere(d, "", 1); len(next) > 0 {
			changes := append(change(d, next[0], kv.RoleOf(self.Type)), change(d, e.node, kv.RoleNone)...)
			e.sendAdmin(d.RangeID, &kv.AdminChangeReplicasRequest{Key: d.StartKey, Generation: d.Generation, Changes: changes})
		}
	}
	return false
}

// applySnapshot makes the subject a follower, and keeps entries from it until the leader has truncated
// them. It has happened when the subject's log starts after an entry that it never had.
func (e *causing) applySnapshot() bool {
	id := e.subject.RangeID()
	start, last := e.subject.LogBounds()
	if e.needed > 0 || e.subject.Gone() {
		return !e.subject.Gone() && start >= e.needed
	}
	leader := e.find(id, func(r *replica.Replica) bool { return r != e.subject && r.IsLeader() && r.HoldsLease() })
	switch {
	case leader == nil && e.subject.HoldsLease() && e.abrupt:
		if e.cutOff == nil {
			e.isolate(e.node) // the snapshot then also brings a new term and a new lease
		}
	case leader == nil && e.subject.HoldsLease():
		e.moveLease(false)
	case leader == nil:
		e.acquireLease(id) // leadership follows the lease
	default:
		if len(e.faults) == 0 {
			e.faults = append(e.faults, e.Intercept(e.node.Name(), env.MessagePrefix+"append", nemesis.Drop))
		}
		if leaderStart, _ := leader.server.Replica(id).LogBounds(); leaderStart > last {
			e.needed = last + 1
			e.healFaults()
		} else {
			e.requestTruncation() // each is an entry, which the next one truncates
		}
	}
	return false
}

func (e *causing) requestTruncation() {
	e.atLeaseholder(e.subject.RangeID(), func(t env.Task, _ *server.Server, r *replica.Replica) bool {
		_ = r.TruncateLog(t) // the next step sees the outcome; the pause lets the truncation become durable
		return false
	})
}

// truncateLog has happened when the subject has deleted the start of its log.
func (e *causing) truncateLog() bool {
	if start, _ := e.subject.LogBounds(); start > e.logStart {
		return true
	}
	e.requestTruncation()
	return false
}

// collectGarbage has happened when the subject's GC threshold has passed the start of the race, as if
// the task had been held for longer than the time to live.
func (e *causing) collectGarbage() bool {
	if e.succeeded > 0 {
		return e.before.GCThreshold.Less(e.subject.State().GCThreshold)
	}
	e.atLeaseholder(e.subject.RangeID(), func(t env.Task, s *server.Server, r *replica.Replica) bool {
		return s.StoreOf(r.RangeID()).CollectGarbage(t, r, 0) == nil
	})
	return false
}

// flush has happened when the subject's engine has written its memtable to a table.
func (e *causing) flush() bool {
	if e.succeeded == 0 {
		e.request(e.node, func(t env.Task, _ *server.Server) bool {
			engine := e.subject.Engine()
			before := engine.Stats().FlushedBytes
			return !engine.Closed() && engine.Flush(t) == nil && engine.Stats().FlushedBytes > before
		})
	}
	return e.succeeded > 0
}

// compact has happened when the subject's engine has compacted all its tables.
func (e *causing) compact() bool {
	if e.succeeded == 0 {
		e.request(e.node, func(t env.Task, _ *server.Server) bool {
			engine := e.subject.Engine()
			before := engine.Stats().Compactions
			return !engine.Closed() && engine.Compact(t) == nil && engine.Stats().Compactions > before
		})
	}
	return e.succeeded > 0
}
