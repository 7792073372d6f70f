package server

import (
	"time"

	"simulacrum/db/internal/fanout"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/rules"
	"simulacrum/db/storage"
	"simulacrum/db/store"
	"simulacrum/sim/env"
)

// What a node that is to be stopped takes over it at most.
const (
	announceLimit = time.Second     // to tell the others
	sessionLimit  = 3 * time.Second // to let sessions end
	leaseLimit    = 3 * time.Second // to hand its leases over
	leasePause    = 50 * time.Millisecond

	// DrainLimit is all of it.
	DrainLimit = announceLimit + sessionLimit + leaseLimit
)

// Drain makes the node one that can be stopped without anybody noticing: it tells the
// others that it wants no leases, takes no new work from clients, lets their sessions end,
// and hands over its leases and what it leads. Whatever of this does not succeed in a bounded
// time is left undone. There is no way back but a restart.
func (s *Server) Drain(t env.Task) {
	s.stopping = true
	s.gossip.SetDraining(true)
	t.SetDeadline(s.env.Mono() + announceLimit)
	if err := s.liveness.SetDraining(t, true); err != nil {
		s.env.Log("server: the others are told of the drain by gossip alone: %v", err)
	}
	t.SetDeadline(s.env.Mono() + sessionLimit)
	s.sessions.Drain(t)
	until := s.env.Mono() + leaseLimit
	t.SetDeadline(until)
	for s.handOver(t, until) > 0 && t.Sleep(leasePause) == nil {
	}
	t.SetDeadline(0)
}

// handOver transfers the node's leases and Raft leaderships, and returns the number of ranges for
// which the caller must try again. A lease goes to the allocator's choice, or else to the first
// replica that takes it. A range is done only when another leader is known: its election may need
// this node's vote, and the new leaseholder may not have learned of its lease before.
//
// The transfers run in parallel, so that a slow replica does not delay other ranges.
func (s *Server) handOver(t env.Task, until time.Duration) (left int) {
	var given []*env.Promise[struct{}]
	fan := fanout.NewUnsized(s.env, fanout.Broadcast)
	s.VisitReplicas(func(r *replica.Replica) bool {
		if s.mustGive(r) {
			i := len(given)
			p := new(env.Promise[struct{}])
			given = append(given, p)
			s.env.Go("server: gives a lease away", func(t env.Task) {
				t.SetDeadline(until)
				// The count below includes a lease whose transfer has failed.
				_, _ = fanout.Do(t, fan, i, func() (bool, error) { return s.Guard(func() { s.giveLease(t, r) }), nil })
				p.Resolve(struct{}{}, nil)
			})
		} else if r.IsLeader() && r.LeaseStatus(s.clock.Now()) != replica.LeaseOther { // else leadership follows the lease
			s.Guard(func() { s.others(r, r.TransferLeadership) })
		}
		return true
	})
	for _, p := range given {
		if _, err := p.Wait(t, "lease given away", -1); err != nil {
			break
		}
	}
	s.VisitReplicas(func(r *replica.Replica) bool {
		if len(r.Desc().Replicas) == 1 { // no other node can take over
			return true
		}
		if leader, _ := r.Leader(); s.mustGive(r) || leader == 0 || leader == r.Self().ReplicaID {
			left++
		}
		return true
	})
	return left
}

// mustGive reports that others would have to wait for a lease of r to end. That is so as well when it
// was revoked for a transfer that failed: it serves nobody, but only this replica knows.
func (s *Server) mustGive(r *replica.Replica) bool {
	status := r.LeaseStatus(s.clock.Present())
	return status == replica.LeaseValid || status == replica.LeaseRevoked
}

func (s *Server) giveLease(t env.Task, r *replica.Replica) {
	give := func(to kv.StoreID) bool {
		_, err := r.TransferLease(t, to)
		if err == nil {
			s.env.Probe(rules.DrainTransferredLease)
		}
		return err == nil || t.Err() != nil
	}
	if to := s.StoreOf(r.RangeID()).Successor(r.RangeID()); to == 0 || !give(to) {
		s.others(r, func(d kv.ReplicaDescriptor) bool { return give(d.StoreID) })
	}
}

// others calls fn for each replica on another node that is live and not draining, until it returns
// true. It skips offline stores.
func (s *Server) others(r *replica.Replica, fn func(d kv.ReplicaDescriptor) bool) {
	for _, d := range r.Desc().Replicas {
		if known, ok := s.stores.known[d.StoreID]; ok && isOffline(known.StoreDescriptor) {
			continue
		}
		stays := d.NodeID != s.cfg.NodeID && (*transport)(s).Live(d.NodeID) && !s.liveness.Record(d.NodeID).Draining
		if stays && fn(d) {
			return
		}
	}
}

// Stop ends the node in order: it says no more, and closes the engine. Who has not drained it
// before leaves clients without answers, and leases that others must wait for. Whoever calls it
// after the first waits for the first.
func (s *Server) Stop(t env.Task) {
	if s.ended != nil {
		_, _ = s.ended.Wait(t, "server: stop", -1)
		return
	}
	s.ended = &env.Promise[struct{}]{}
	s.stopping = true
	s.liveness.Stop()
	s.gossip.Stop()
	s.rpc.Stop()
	s.eachStore((*store.Store).Stop)
	s.closing = true
	// Other tasks run while an engine stops, and may read any engine. So none is closed until all
	// have stopped.
	for _, step := range []func(*storage.Engine, env.Task) error{(*storage.Engine).Stop, (*storage.Engine).Close} {
		s.eachStore(func(st *store.Store) {
			if err := step(st.Engine(), t); err != nil {
				s.env.Log("closing the engine: %v", err)
			}
		})
	}
	s.ended.Resolve(struct{}{}, nil)
}
