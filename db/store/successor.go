package store

import (
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// shedPatience is how long one attempt to give up a lease may take.
const shedPatience = 10 * time.Second

func anyStore(kv.ReplicaDescriptor) bool { return true }

// GiveLease transfers r's lease to the best of the eligible voters that takes it, and reports whether one did.
func (s *Store) GiveLease(t env.Task, r *replica.Replica, eligible func(kv.ReplicaDescriptor) bool) bool {
	tried := []kv.StoreID{s.cfg.StoreID}
	for !r.Gone() && r.IsLeader() && t.Err() == nil {
		to := s.successor(r, func(id kv.StoreID) bool {
			d, _ := r.Desc().Replica(id)
			return d.Type.VotesIn(1) && !slices.Contains(tried, id) && s.Live(d.NodeID) && eligible(d)
		})
		if to == 0 {
			break
		}
		// A transfer waits for the requests in flight and for a commit, each of which takes several round trips.
		// After a resignation, the successor may have to wait for the maximum offset.
		if d, _ := r.Desc().Replica(to); s.support.Slow(s.cfg.StoreID) && s.support.RoundTrip(to) > s.cfg.Clock.MaxOffset()/8 {
			if r.ResignIfCaughtUp(d) {
				return true
			}
		} else if _, err := r.TransferLease(t, to); err == nil {
			return true
		}
		tried = append(tried, to)
	}
	return false
}

// Draining implements replica.Host.
func (s *Store) Draining(id kv.StoreID) bool {
	return s.cfg.Cluster != nil && statusOf(s.cfg.Cluster.Stores(s.cfg.Clock.Present()), id) == placement.Draining
}

// successor returns the choice of package placement among the eligible stores, or 0. Where that knows too
// little of them, any will do.
func (s *Store) successor(r *replica.Replica, eligible func(kv.StoreID) bool) kv.StoreID {
	if s.cfg.Cluster != nil {
		if at, c := s.allocator.look(r.RangeID()); c != nil {
			if to := c.Successor(&at, eligible); to != 0 {
				if len(at.Config.LeasePreferences) > 0 {
					s.cfg.Env.Probe(rules.DrainUsedPreferences)
				}
				return to
			}
		}
	}
	for _, d := range r.Desc().Replicas {
		if eligible(d.StoreID) {
			return d.StoreID
		}
	}
	return 0
}

// shedLeases starts to move the leases that this store should not keep: all while it is slow, and those of
// damaged replicas. They move concurrently, since each transfer may be slow, or need another range.
func (s *Store) shedLeases() {
	slow := s.support.Slow(s.cfg.StoreID)
	if !slow && len(s.cfg.Engine.Damaged()) == 0 {
		return
	}
	for _, r := range s.replicas {
		damaged, id := s.overlapsDamage(r.Desc()), r.RangeID()
		eligible := func(d kv.ReplicaDescriptor) bool {
			return d.StoreID != s.cfg.StoreID && (damaged || !s.support.Slow(d.StoreID))
		}
		if !slow && !damaged || !r.HoldsLease() || slices.Contains(s.shedding, id) || !slices.ContainsFunc(r.Desc().Replicas, eligible) {
			continue
		}
		s.shedding = append(s.shedding, id)
		s.cfg.Env.Go("store: sheds a lease", func(t env.Task) {
			t.SetDeadline(s.cfg.Env.Mono() + shedPatience)
			if s.GiveLease(t, r, eligible) && slow {
				s.cfg.Env.Probe(rules.SlowStoreShedLease)
			}
			s.shedding = slices.DeleteFunc(s.shedding, func(other kv.RangeID) bool { return other == id })
		})
	}
}
