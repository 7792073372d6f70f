package store

import (
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// splitPause is how long a split waits between two looks at a descriptor that is about to change.
const splitPause = 10 * time.Millisecond

// Split divides the range of which r has the lease, at a key or, without one, where it is most
// even. It returns where the right side begins, which may have been so before.
func (s *Store) Split(t env.Task, r *replica.Replica, at keys.Key) (keys.Key, *kv.Error) {
	return s.divide(t, r, at, s.reshape(r, placement.Split, nil))
}

// divide divides the range by a transaction over the descriptors of both sides and the index,
// anchored at the left side's descriptor, whose commit does the rest (db/replica/split.go).
// Whoever splits the range at the same time changes the same descriptor: one of them finds it
// changed, and looks again.
func (s *Store) divide(t env.Task, r *replica.Replica, at keys.Key, why *reshaping) (keys.Key, *kv.Error) {
	defer env.SetRange(s.cfg.Env, env.SetRange(s.cfg.Env, int64(r.RangeID())))
	if s.cfg.DB == nil {
		return nil, kv.Errorf(kv.BadRequest, "s%d makes no transactions of its own", s.cfg.StoreID)
	}
	defer r.DrainCounters(t)()
	if len(at) == 0 {
		k, err := findSplitKey(&scanPacer{s: s, t: t}, s.cfg.Engine, r.Desc())
		if err != nil {
			return nil, s.readFailed(err)
		}
		if k == nil {
			return nil, kv.Errorf(kv.BadRequest, "r%d has too few keys to be divided", r.RangeID())
		}
		at = k
	}
	if err := kv.CheckSplitKey(at); err != nil {
		return nil, err
	}
	for {
		if s.beginningAt(at) != nil {
			return at, nil
		}
		if !r.Desc().ContainsKey(at) {
			err := kv.Errorf(kv.RangeKeyMismatch, "%s is not in the range", at)
			err.Descs = []*kv.RangeDescriptor{r.Desc()}
			return nil, err
		}
		seen := r.Desc()
		if seen.Joint() {
			return nil, kv.Errorf(kv.NodeUnavailable, "%s is joint: its replicas are being changed", seen)
		}
		right, err := s.splitAt(t, seen, at)
		if err != nil && err.Kind == kv.ConditionFailed {
			s.cfg.Env.Probe(probeSplitLost)
			if err = s.awaitChange(t, r, seen); err == nil {
				continue
			}
		}
		why.end(right, err)
		if err == nil && why.spread && isUserTableKey(at) {
			s.allocator.spreadAfterSplit(seen, right)
		}
		return at, err
	}
}

// awaitChange waits until a replica has applied the change of its range that has taken the place of the descriptor seen. A merge may take in the
// range itself, and its lease may go to a node that has the change already: then the request goes there.
func (s *Store) awaitChange(t env.Task, r *replica.Replica, seen *kv.RangeDescriptor) *kv.Error {
	for r.Desc() == seen {
		if err := r.AwaitLease(t); err != nil {
			return err
		}
		if r.Gone() {
			return kv.Errorf(kv.RangeNotFound, "r%d has been merged", seen.RangeID)
		}
		if err := t.Sleep(splitPause); err != nil {
			return kv.AsError(err)
		}
	}
	return nil
}

// splitAt divides the range that is as seen. It returns the right side, 0 if that has no name yet.
func (s *Store) splitAt(t env.Task, seen *kv.RangeDescriptor, at keys.Key) (kv.RangeID, *kv.Error) {
	id, err := s.cfg.DB.Inc(t, keys.RangeIDCounterKey, 1)
	if err != nil {
		return 0, kv.AsError(err)
	}
	left, right := *seen, *seen
	left.EndKey, left.Generation = at, seen.Generation+1
	right.StartKey, right.Generation, right.RangeID = at, left.Generation, kv.RangeID(id)
	err = s.cfg.DB.TxnWith(t, kv.TxnOptions{Name: "split"}, func(tx *kv.TxnHandle) error {
		// The first write is the anchor: the record is in the range that the trigger divides.
		if err := tx.CPut(t, keys.RangeDescriptorKey(left.StartKey), left.Encode(nil), seen.Encode(nil)); err != nil {
			return err
		}
		if err := tx.Put(t, keys.RangeDescriptorKey(right.StartKey), right.Encode(nil)); err != nil {
			return err
		}
		if err := clearIndex(t, tx, seen); err != nil {
			return err
		}
		for _, d := range []*kv.RangeDescriptor{&left, &right} {
			if err := enter(t, tx, d); err != nil {
				return err
			}
		}
		return tx.CommitTrigger(t, &kv.CommitTrigger{Split: &kv.SplitTrigger{Left: left, Right: right}})
	})
	if err != nil {
		return right.RangeID, kv.AsError(err)
	}
	return right.RangeID, nil
}

// SplitApplied implements replica.Host.
func (s *Store) SplitApplied(left, right *replica.Replica) {
	s.add(right)
	s.allocator.events.watch(left.RangeID())
	s.allocator.events.watch(right.RangeID())
}
