package store

import (
	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// Rare but legal paths that faults can force.
const (
	buggifySkipCleanup env.Probe = env.BuggifyPrefix + "skip-cleanup"
	buggifyAbortMerge  env.Probe = env.BuggifyPrefix + "abort-merge"
	buggifyMergeLarge  env.Probe = env.BuggifyPrefix + "merge-large-ranges"
	buggifyAbortChange env.Probe = env.BuggifyPrefix + "abort-replica-change"
)

// HookProbes returns the probes of this package's forced paths.
func HookProbes() []env.Probe {
	return []env.Probe{buggifySkipCleanup, buggifyAbortMerge, buggifyMergeLarge, buggifyAbortChange}
}

// intercept reports whether a fault has taken a Raft message away. A fault may concern only one range.
func (s *Store) intercept(b *RaftBatch, m *replica.Message) bool {
	kind, previous := m.Kind(), env.SetRange(s.cfg.Env, int64(m.RangeID))
	taken := env.Intercepts(s.cfg.Env, kind)
	if env.SetRange(s.cfg.Env, previous); !taken {
		return false
	}
	alone := newRaftBatch(b.From, []replica.Message{*m})
	env.Postpone(s.cfg.Env, kind, func() {
		s.cfg.Env.After(0, "store: held message", func() { s.HandleRaft(alone) }) // so that a store that has failed gets none
	})
	return true
}
