package store

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

// When the engine reports a damaged block, the store asks the ranges with keys in it to remove
// their replicas here, and then discards the block. The allocator restores the number of replicas
// from the healthy ones, on this store or another. All other replicas keep serving.
//
// A damaged replica stays in its Raft group until an ordinary change has removed it. Deleting it
// at once would break a merge that has already counted on it. Damage that cannot be repaired in
// this way is fatal, as all damage is without the scrubber.

// ProbeDamagedReplica is reached when a range has agreed to remove a damaged replica.
const ProbeDamagedReplica env.Probe = "store: damaged replica removed from its range"

const (
	// repairPatience bounds the repair of one block.
	repairPatience = time.Minute
	// evictPatience bounds one attempt to remove a replica.
	evictPatience = 10 * time.Second
	repairPause   = 200 * time.Millisecond
	// maxSalvagedRanges bounds the range IDs that one repairable block may span.
	maxSalvagedRanges = 100_000
)

// readFailed returns the error for an operation that has met a damaged block, or whose scan was
// interrupted. Any other error of the engine is fatal.
func (s *Store) readFailed(err error) *kv.Error {
	if err == errScanEnded {
		return kv.Errorf(kv.Timeout, "%v", err)
	}
	if !storage.IsDamage(err) {
		s.cfg.Env.Fatal(err)
	}
	return kv.Errorf(kv.NodeUnavailable, "this replica is being replaced: %s", err)
}

// startRepair starts the repair of the oldest damaged block, unless one is running.
func (s *Store) startRepair() {
	damaged := s.cfg.Engine.Damaged()
	if len(damaged) == 0 || s.repairing {
		return
	}
	s.repairing = true
	s.cfg.Env.Go("store: repair", func(t env.Task) {
		if err := s.repair(t, damaged[0]); err != nil && !s.stopped {
			s.cfg.Env.Fatal(fmt.Errorf("%w; not repaired: %v", damaged[0], err))
		}
		s.repairing = false
	})
}

func (s *Store) repair(t env.Task, d *storage.Damage) error {
	first, last, err := rangeIDsIn(d)
	if err != nil {
		return err
	}
	for deadline := s.cfg.Env.Mono() + repairPatience; !s.stopped && !d.Resolved(); {
		affected := slices.DeleteFunc(slices.Clone(s.replicas), func(r *replica.Replica) bool { return !touches(d, r.Desc()) })
		if len(affected) == 0 && !slices.ContainsFunc(s.snapshots.creating, func(desc *kv.RangeDescriptor) bool { return touches(d, desc) }) {
			return s.discard(t, d, first, last)
		}
		if s.cfg.DB == nil || s.cfg.Env.Mono() > deadline {
			return fmt.Errorf("%d replicas with keys in the block could not be removed", len(affected))
		}
		for _, r := range affected {
			s.evict(t, r)
		}
		if err := t.Sleep(repairPause); err != nil {
			return err
		}
	}
	return nil
}

// evict makes one attempt to have a replica removed from its range.
func (s *Store) evict(t env.Task, r *replica.Replica) {
	if r.Gone() || s.stopped {
		return
	}
	defer t.SetDeadline(t.SetDeadline(s.cfg.Env.Mono() + evictPatience))
	// The lease goes first, because the change reads the descriptor, which may be in the block.
	s.GiveLease(t, r, anyStore)
	if d, self := r.Desc(), r.Self(); s.canSpare(d, self) {
		_, err := s.cfg.DB.Batch(t, kv.Header{}, &kv.AdminChangeReplicasRequest{Key: d.StartKey, Generation: d.Generation,
			Changes: []kv.ReplicaChange{{NodeID: self.NodeID, StoreID: self.StoreID, To: kv.RoleNone}}})
		if err == nil {
			s.cfg.Env.Probe(ProbeDamagedReplica)
		} else {
			s.cfg.Env.Log("removal of the damaged replica %s of r%d: %v", self, d.RangeID, err)
		}
	}
	if !r.Gone() {
		s.Suspect(r) // replica GC deletes it once the descriptor shows the removal
	}
}

// discard drops a block that no replica uses. The store also keeps tombstones and votes for ranges
// without a replica. Those must survive, so a block that may hold one cannot be dropped.
func (s *Store) discard(t env.Task, d *storage.Damage, first, last kv.RangeID) error {
	var keep storage.Batch
	for id := first; id <= last; id++ {
		for _, k := range []keys.Key{keys.HardStateKey(id), keys.TombstoneKey(id)} {
			if !spanOf(d).ContainsKey(k) {
				continue
			}
			v, ok, err := s.cfg.Engine.Get(k)
			if err != nil {
				return fmt.Errorf("the block may hold %s", k)
			}
			if ok {
				keep.Put(k, v)
			}
		}
	}
	return s.cfg.Engine.Discard(t, d, &keep)
}

func spanOf(d *storage.Damage) keys.Span { return keys.Span{Key: d.Lo, EndKey: d.Hi} }

// rangeIDsIn returns the IDs whose range-ID keys a block may hold; last is below first if there are
// none. It returns an error if the block may hold keys that no other store has.
func rangeIDsIn(d *storage.Damage) (first, last kv.RangeID, err error) {
	if own := keys.StoreKey(""); spanOf(d).Overlaps(keys.Span{Key: own, EndKey: own.PrefixEnd()}) {
		return 0, 0, fmt.Errorf("the block may hold the store's own keys")
	}
	first, _, ok := keys.DecodeRangeID(d.Lo)
	if !ok && !keys.Key(d.Lo).Less(keys.RangeIDPrefix(0)) {
		return 1, 0, nil
	}
	if last, _, ok = keys.DecodeRangeID(d.Hi); !ok || last-first > maxSalvagedRanges {
		return 0, 0, fmt.Errorf("the block may hold the tombstone of any range from r%d on", first)
	}
	return first, last, nil
}

// touches reports whether a replica of the range may have keys in a damaged block.
func touches(d *storage.Damage, desc *kv.RangeDescriptor) bool {
	spans := replica.ReplicatedSpans(desc)
	return slices.ContainsFunc(spans[:], spanOf(d).Overlaps) || spanOf(d).Overlaps(keys.RangeIDUnreplicatedSpan(desc.RangeID))
}

// overlapsDamage reports whether a replica of the range may have keys in any damaged block.
func (s *Store) overlapsDamage(desc *kv.RangeDescriptor) bool {
	return slices.ContainsFunc(s.cfg.Engine.Damaged(), func(d *storage.Damage) bool { return touches(d, desc) })
}
