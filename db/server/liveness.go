package server

import (
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/liveness"
	"simulacrum/sim/env"
)

// startLiveness starts the node's heartbeats. It does not wait for the first one,
// because the liveness range may need this node.
func (s *Server) startLiveness() {
	s.liveness = liveness.New(liveness.Config{
		Env: s.env, Clock: s.clock, DB: s.db, NodeID: s.cfg.NodeID, Gossip: s.gossip, Decommissioned: s.decommissioned,
	})
	s.liveness.Start()
}

// epochs is a server in its role as lease.Epochs.
type epochs Server

// Self implements lease.Epochs.
func (s *epochs) Self() (kv.NodeID, int64, hlc.Timestamp) {
	epoch, expiration := s.liveness.Self()
	return s.cfg.NodeID, epoch, expiration
}

// End implements lease.Epochs. If a request fails, the epoch counts as not ended and the caller retries.
func (s *epochs) End(t env.Task, node kv.NodeID, epoch int64) (hlc.Timestamp, bool) {
	status, seen := s.liveness.Epoch(node, epoch, s.clock.Present())
	switch status {
	case liveness.EpochUnknown:
		_, _ = s.liveness.Read(t, node)
	case liveness.EpochExpired:
		_, _ = s.liveness.IncrementEpoch(t, seen)
	}
	return s.liveness.EpochEnd(node, epoch)
}
