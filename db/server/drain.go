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

// handOver transfers the node's leases, and returns the number of ranges for which the caller must try
// again. A range is done only when another leader is known, since its election may need this node's vote.
//
// The transfers run in parallel, so that a slow replica does not delay other ranges.
func (s *Server) handOver(t env.Task, until time.Duration) (left int) {
	var given []*env.Promise[struct{}]
	fan := fanout.NewUnsized(s.env, fanout.Broadcast)
	s.VisitReplicas(func(r *replica.Replica) bool {
		if r.IsLeader() {
			i := len(given)
			p := new(env.Promise[struct{}])
			given = append(given, p)
			s.env.Go("server: gives a lease away", func(t env.Task) {
				t.SetDeadline(until)
				// The count below includes a lease whose transfer has failed.
				_, _ = fanout.Do(t, fan, i, func() (bool, error) { return s.Guard(func() { s.giveLease(t, r) }), nil })
				p.Resolve(struct{}{}, nil)
			})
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
		if leader, _ := r.Leader(); leader == 0 || leader == r.Self().ReplicaID {
			left++
		}
		return true
	})
	return left
}

// giveLease transfers a lease to another node that stays, and whose store is online.
func (s *Server) giveLease(t env.Task, r *replica.Replica) {
	stays := func(d kv.ReplicaDescriptor) bool {
		return d.NodeID != s.cfg.NodeID && !(*clusterView)(s).Offline(d.StoreID) && !s.liveness.Record(d.NodeID).Draining
	}
	if st := s.onlineStore(r.Self().StoreID); st != nil && st.GiveLease(t, r, stays) {
		s.env.Probe(rules.DrainTransferredLease)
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
