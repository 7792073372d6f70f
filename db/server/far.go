package server

import (
	"time"

	"simulacrum/db/internal/support"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/db/placement"
	"simulacrum/sim/env"
)

// regional is the transport of a node's batches. It counts those that transactions of SQL clients send to other regions.
type regional struct {
	kvclient.Transport
	s *Server
}

// Send implements kvclient.Transport.
func (r regional) Send(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error) {
	if ba.Txn != nil {
		if n, ok := r.s.far[ba.Txn.ID]; ok && !r.s.near(to) {
			r.s.far[ba.Txn.ID] = n + 1
		}
	}
	return r.Transport.Send(t, to, ba, timeout)
}

// near reports whether a node is in this one's region, as far as that is known.
func (s *Server) near(n kv.NodeID) bool {
	if n == s.cfg.NodeID {
		return true
	}
	there, _ := s.localityOf(n).Value(placement.RegionKey)
	here, _ := s.cfg.Locality.Value(placement.RegionKey)
	return here == there
}

// distance implements support.Host.Distance with the round trips that stores have gossiped.
func (s *Server) distance(n kv.NodeID) time.Duration {
	if s.near(n) {
		return 0
	}
	there, _ := s.localityOf(n).Value(placement.RegionKey)
	here, _ := s.cfg.Locality.Value(placement.RegionKey)
	for _, r := range (*clusterView)(s).RoundTrips() {
		if r.A[0].Value == min(here, there) && r.B[0].Value == max(here, there) {
			return max(r.Time, 1)
		}
	}
	return support.MaxDistance
}

// Count implements conn.Places.
func (s *topology) Count(id kv.TxnID, on bool) {
	switch {
	case !on:
		delete(s.far, id)
	case s.far == nil:
		s.far = map[kv.TxnID]int{id: 0}
	default:
		s.far[id] = 0
	}
}

// Far implements conn.Places.
func (s *topology) Far(id kv.TxnID) int { return s.far[id] }
