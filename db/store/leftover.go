package store

import (
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// Whoever changes the replicas of a range may die in the middle, or not learn that a step was made,
// and a split copies the learners that the range has at that moment. What is left, a joint
// configuration or a learner, costs the range availability for as long as it stays. So the store
// that tends the range finishes it. That is not left to the allocator, which looks at a range every
// ten minutes, if it is on at all.

// leftover is a range in the middle of a change that this store is not making.
type leftover struct {
	desc  *kv.RangeDescriptor
	since time.Duration // Mono
}

// continuesIn reports whether d has the same unfinished change. A split does not restart the wait, or a
// range that splits every few seconds would keep its learner, and could never move.
func (l leftover) continuesIn(d *kv.RangeDescriptor) bool {
	return l.desc.ContainsKey(d.StartKey) && slices.Equal(l.desc.Replicas, d.Replicas)
}

// finishChanges finishes the replica changes that have made no progress for leftAfter. It checks only
// the ranges that are awake, since a range does not quiesce during a change.
func (s *Store) finishChanges() {
	if s.cfg.DB == nil {
		return
	}
	now, had := s.cfg.Env.Mono(), s.leftovers
	s.leftovers = nil
	for _, r := range s.awake {
		d := r.Desc()
		// A leader whose range has no holder that lives takes the lease for it.
		mine := r.HoldsLease() || r.IsLeader() && r.Charge() != replica.NoCharge
		if !replica.HalfChanged(d) || !mine || slices.Contains(s.changing, d.RangeID) {
			continue
		}
		it := leftover{d, now}
		if i := slices.IndexFunc(had, func(o leftover) bool { return o.continuesIn(d) }); i >= 0 {
			it.since = had[i].since
		}
		if now-it.since >= leftAfter {
			it.since = now // when it is tried again, if need be
			s.cfg.Env.Go("store: left changes", func(t env.Task) { s.finishChange(t, d) })
		}
		s.leftovers = append(s.leftovers, it)
	}
}

// finishChange asks for a change of nothing, which begins with what earlier ones left.
func (s *Store) finishChange(t env.Task, d *kv.RangeDescriptor) {
	t.SetDeadline(s.cfg.Env.Mono() + leftAfter) // for the lease; the change takes the time that it needs
	err := (*placedReplicas)(s).send(t, d.RangeID, &kv.AdminChangeReplicasRequest{Key: d.StartKey, Generation: d.Generation})
	if err != nil {
		s.cfg.Env.Log("change that was left of %s: %v", d, err)
	}
}
