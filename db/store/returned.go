package store

import (
	"simulacrum/db/kv"
)

// Reconnected resends the heartbeats and Raft messages that a broken connection to a node may have lost.
func (s *Store) Reconnected(n kv.NodeID) {
	if s.stopped {
		return
	}
	s.support.Reconnected(n)
	for _, r := range s.awake {
		r.Reconnected(n)
	}
}
