package store

import (
	"fmt"
	"slices"

	"simulacrum/db/internal/fieldrule"
	"simulacrum/db/internal/support"
	"simulacrum/db/replica"
)

// checkStep checks how the store has changed since the previous call, if the observer asks for that.
func (s *Store) checkStep() {
	o, ok := s.cfg.Observer.(replica.RuleObserver)
	if !ok {
		return
	}
	if s.checked == nil {
		s.checked = new(Store)
		*s.checked = *s
		s.checked.replicas = nil // so that the first list is checked too
	}
	if broken := stepRules.Broken(s.checked, s); broken != "" {
		o.RuleBroken(fmt.Sprintf("store s%d: %s", s.cfg.StoreID, broken))
	}
	*s.checked = *s
}

// replicasChanged reports whether a replica was added or dropped. Each of these makes a new list.
func replicasChanged(before, after *Store) bool {
	return before == nil || len(before.replicas) != len(after.replicas) || len(after.replicas) > 0 && &before.replicas[0] != &after.replicas[0]
}

// stepRules say how a store may change from one tick, or one change of its replicas, to the next. The
// rules that visit all replicas apply only after such a change, since idle ranges must cost nothing.
var stepRules = append(fieldrule.While("after a change of the replicas", replicasChanged,
	fieldrule.Always("ids", "lists the ranges of the replicas in ascending order", func(s *Store) bool {
		for i, r := range s.replicas {
			if i == len(s.ids) || s.ids[i] != r.RangeID() || i > 0 && s.ids[i-1] >= s.ids[i] {
				return false
			}
		}
		return len(s.ids) == len(s.replicas)
	}),
	fieldrule.Always("replicas", "are not gone, and do not overlap", func(s *Store) bool {
		byKey := slices.SortedFunc(slices.Values(s.replicas), func(a, b *replica.Replica) int { return a.Desc().StartKey.Compare(b.Desc().StartKey) })
		for i, r := range byKey {
			if r.Gone() || i > 0 && r.Desc().StartKey.Less(byKey[i-1].Desc().EndKey) {
				return false
			}
		}
		return true
	}),
	fieldrule.Step("replicas", "loses only replicas that are gone", func(before, after *Store) bool {
		return !slices.ContainsFunc(before.replicas, func(r *replica.Replica) bool { return !r.Gone() && after.Replica(r.RangeID()) != r })
	}),
	fieldrule.Step("replicas", "gets no lower replica ID for a range", func(before, after *Store) bool {
		return !slices.ContainsFunc(before.replicas, func(r *replica.Replica) bool {
			next := after.Replica(r.RangeID())
			return next != nil && next.Self().ReplicaID < r.Self().ReplicaID
		})
	}),
	fieldrule.Always("awake", "holds all replicas that are not quiesced, and none of another list", func(s *Store) bool {
		active := func(all []*replica.Replica) (n int) {
			for _, r := range all {
				if !r.Quiesced() {
					n++
				}
			}
			return n
		}
		return active(s.awake) == active(s.replicas) && !slices.ContainsFunc(s.awake, func(r *replica.Replica) bool { return s.Replica(r.RangeID()) != r })
	}),
),
	fieldrule.Step("cfg txns", "stays the same", func(a, b *Store) bool {
		return a.cfg.StoreID == b.cfg.StoreID && a.cfg.NodeID == b.cfg.NodeID && a.cfg.Engine == b.cfg.Engine && a.txns == b.txns
	}),
	fieldrule.Step("rcfg", "keeps MinProposed, and uses no command ID twice", func(a, b *Store) bool {
		return a.rcfg.MinProposed == b.rcfg.MinProposed && a.rcfg.NextID <= b.rcfg.NextID
	}),
	fieldrule.Constant("incarnated", func(s *Store) uint32 { return s.incarnated }),
	fieldrule.Sticky("stopped", func(s *Store) bool { return s.stopped }),
	fieldrule.Always("scheduled ready outbox draining", "is set while work is queued", func(s *Store) bool {
		return s.stopped || s.scheduled || s.draining || len(s.ready)+len(s.outbox) == 0
	}),
	fieldrule.Always("changing", "has each range once", func(s *Store) bool {
		return len(slices.Compact(slices.Sorted(slices.Values(s.changing)))) == len(s.changing)
	}),
	fieldrule.Monotonic("snapshots.nextID", func(s *Store) uint64 { return s.snapshots.nextID }),
	fieldrule.Always("snapshots.senders", "is not negative", func(s *Store) bool { return s.snapshots.senders.Free >= 0 }),
	fieldrule.Always("snapshots.incoming", "has at most snapshots.limit entries", func(s *Store) bool { return len(s.snapshots.incoming) <= s.snapshots.limit }),
	fieldrule.Always("snapshots.creating", "overlaps neither itself nor another range's replica", func(s *Store) bool {
		for i, d := range s.snapshots.creating {
			for _, other := range s.snapshots.creating[:i] {
				if other.Span().Overlaps(d.Span()) {
					return false
				}
			}
			if slices.ContainsFunc(s.Overlapping(d.Span()), func(r *replica.Replica) bool { return r.RangeID() != d.RangeID }) {
				return false
			}
		}
		return true
	}),
	fieldrule.Free[Store]("snapshots.outgoing snapshots.complete", "they only avoid repeated work"),
	fieldrule.Free[Store]("snapshots.refused", "it only advises the allocator"),
	fieldrule.Free[Store]("snapshots.s snapshots.rate snapshots.memory snapshots.limit snapshots.idle drainLine tellLine", "only Open sets them"),
	fieldrule.Free[Store]("gc splits replicaGC leftovers allocator loadSplits merges checks followed holders tickTimer repairing shedding needAgain",
		"they decide only when work is done, and the work checks its conditions again"),
	fieldrule.Free[Store]("space", "it only refuses requests and drops messages"),
	fieldrule.Constant("support", func(s *Store) *support.Tracker { return s.support }),
	fieldrule.Free[Store]("checked", "it is the previous value for these rules"),
)
