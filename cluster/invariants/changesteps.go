package invariants

import (
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/store"
)

var _ store.StepObserver = (*Watcher)(nil)

// changeStep is an attempt to give a range its next descriptor.
type changeStep struct {
	next    *kv.RangeDescriptor
	by      kv.ReplicaID
	applied uint64 // by that replica when the attempt began
}

// StepStarted implements store.StepObserver.
func (w *Watcher) StepStarted(r *replica.Replica, next *kv.RangeDescriptor) {
	l := w.rangeLog(r.RangeID())
	l.steps = append(l.steps, changeStep{next, r.Self().ReplicaID, r.State().AppliedIndex})
}

// hasCurrentMajority reports whether a majority of the new voters has synced the log up to the start
// of the step. With two voters any loss is fatal, so both must have synced a later entry.
func (s changeStep) hasCurrentMajority(d *durability) bool {
	voters, index := s.next.Voters(1), s.applied
	if len(voters) == 2 {
		index++
	}
	current := 0
	for _, v := range voters {
		hasSynced := int(v.ReplicaID) < len(d.synced) && d.synced[v.ReplicaID] >= index
		// A replica that a split has created does not report its initial index.
		if hasSynced || v.ReplicaID == s.by || index <= replica.InitialIndex {
			current++
		}
	}
	return current > len(voters)/2
}

// checkNewVoters checks that a step changes the voters only if a majority of the new ones follows the
// log. The old voters alone commit the step. A range loses its quorum only if a lagging voter never
// returns, but its leaseholder cannot know whether it will.
func (w *Watcher) checkNewVoters(l *rangeLog, next *kv.RangeDescriptor) {
	var isKnown, isSafe bool
	for _, s := range l.steps {
		// The log does not say which of several equal attempts has committed.
		if sameDescriptor(s.next, next) {
			isKnown = true
			isSafe = isSafe || s.hasCurrentMajority(&l.durable)
		}
	}
	l.steps = slices.DeleteFunc(l.steps, func(s changeStep) bool { return s.next.Generation <= next.Generation })
	if isSafe || !isKnown || w.oldBuild { // nodes on an old build do not report their attempts
		return
	}
	if i := w.space.find(l.id); i >= 0 && !slices.Equal(voters(w.space.ranges[i])[1], voters(next)[1]) {
		w.problem("%s becomes %s, although no majority of the new voters follows the log: by replica ID, logs are synced up to %v",
			w.space.ranges[i], next, l.durable.synced[min(1, len(l.durable.synced)):])
	}
}
