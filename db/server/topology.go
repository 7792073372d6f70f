package server

import (
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

// topology is a Server as the conn.Topology of its SQL connections.
type topology Server

var _ conn.Topology = (*topology)(nil)

// Holder implements conn.Topology.
func (s *topology) Holder(k keys.Key) kv.NodeID { return s.router.Holder(k) }

// Trip implements conn.Topology.
func (s *topology) Trip(k keys.Key) (time.Duration, bool) { return s.router.Trip(k) }

// Spread implements conn.Topology.
func (s *topology) Spread(t env.Task, span keys.Span, at hlc.Timestamp) ([]kv.Place, error) {
	places, err := s.router.Spread(t, span, at)
	if err != nil {
		return nil, err
	}
	return places, nil
}

// Distance implements conn.Topology.
func (s *topology) Distance(n kv.NodeID) time.Duration { return s.router.Distance(n) }

// Locality implements conn.Topology.
func (s *topology) Locality(n kv.NodeID) string { return (*Server)(s).localityOf(n).String() }

// localityOf returns the locality of a node, or nil if the node is unknown.
func (s *Server) localityOf(n kv.NodeID) placement.Locality {
	if n == s.cfg.NodeID {
		return s.cfg.Locality
	}
	node := s.peers.known[n].desc
	if node == nil { // it has been silent since before this incarnation
		node, _ = s.gossip.LastNode(n)
	}
	if node == nil {
		return nil
	}
	return node.Locality
}

// Knows implements conn.Topology.
func (s *topology) Knows(n kv.NodeID) bool {
	node, _ := s.gossip.LastNode(n)
	return n == s.cfg.NodeID || node != nil || s.peers.known[n].desc != nil
}

// Places implements conn.Topology.
func (s *topology) Places() []placement.Locality {
	all := []placement.Locality{s.cfg.Locality}
	for _, n := range s.peers.ids {
		if n != s.cfg.NodeID {
			all = append(all, (*Server)(s).localityOf(n))
		}
	}
	return all
}

// Usual implements conn.Topology.
func (s *topology) Usual() placement.Config {
	if s.wanted != nil {
		return s.wanted.Default
	}
	if l, err := placement.ParseLayout(s.cfg.Placement); err == nil {
		return l.Default
	}
	return placement.DefaultConfig()
}
