package store

import (
	"slices"

	"simulacrum/db/kv"
)

// wakeForReturned wakes the ranges that may have left a node behind when they went
// to sleep, once it is back.
func (s *Store) wakeForReturned() {
	for i := 0; i < len(s.down); {
		n := s.down[i]
		if !s.cfg.Transport.Live(n) {
			i++
			continue
		}
		s.down = slices.Delete(s.down, i, i+1)
		s.cfg.Env.Probe(probeNodeBack)
		s.WakeFor(n)
	}
}

// WakeFor wakes the ranges that have something to do now that a node is live again.
func (s *Store) WakeFor(n kv.NodeID) {
	for _, r := range s.replicas {
		r.WakeFor(n)
	}
}

// Reconnected has the ranges that are awake send again what may not have arrived at a node,
// because the connection to it broke.
func (s *Store) Reconnected(n kv.NodeID) {
	if s.stopped {
		return
	}
	for _, r := range s.awake {
		r.Reconnected(n)
	}
}
