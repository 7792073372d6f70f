package server

import (
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/liveness"
	"simulacrum/db/sql/conn"
	"simulacrum/sim/env"
)

// Gateways implements conn.Topology. It reads the records, because gossip may lack a node
// that has just joined.
func (s *topology) Gateways(t env.Task) (all []conn.Gateway, err error) {
	if epoch, _ := s.liveness.Self(); epoch == 0 { // a node serves before its first heartbeat, and must list itself
		if err := s.liveness.Heartbeat(t); err != nil {
			return nil, err
		}
	}
	if err := s.liveness.ReadAll(t); err != nil {
		return nil, err
	}
	for _, r := range s.liveness.Records() {
		if r.Epoch > 0 && r.Membership != liveness.Decommissioned {
			all = append(all, conn.Gateway{Node: r.NodeID, Epoch: r.Epoch, Expiration: r.Expiration})
		}
	}
	return all, nil
}

// Address implements conn.Topology.
func (s *topology) Address(n kv.NodeID) string { return s.peers.address(n) }

// InheritedExpiration implements conn.Topology.
func (s *topology) InheritedExpiration() (hlc.Timestamp, bool) {
	return s.liveness.InheritedExpiration()
}
