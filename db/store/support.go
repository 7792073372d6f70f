package store

import (
	"time"

	"simulacrum/db/internal/support"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// supportHost is a store as the host of its support.Tracker.
type supportHost Store

// SupportTimes returns the time between two heartbeats of a store, and how long its promises last.
func SupportTimes(leaseDuration, closedLead, maxOffset time.Duration) (interval, duration time.Duration) {
	interval = leaseDuration / 4
	// The last maximum offset of a promise is of no use, and a range with global reads serves further ahead.
	return interval, leaseDuration + maxOffset + max(closedLead-interval, 0)
}

func (s *Store) openSupport() (err error) {
	cfg := support.Config{Env: s.cfg.Env, Engine: s.cfg.Engine, Clock: s.cfg.Clock, Host: (*supportHost)(s), Store: s.cfg.StoreID,
		Incarnation: s.incarnated, Served: s.cfg.Served}
	cfg.Interval, cfg.Duration = SupportTimes(s.rcfg.Tunables.LeaseDuration, s.rcfg.Tunables.ClosedLead, s.cfg.Clock.MaxOffset())
	s.support, err = support.Open(cfg)
	s.rcfg.Support = s.support
	return err
}

// Support returns the promises between this store and others, and their health.
func (s *Store) Support() *support.Tracker { return s.support }

// renewPeers keeps up the heartbeats to the stores with which this one shares a range.
func (s *Store) renewPeers() {
	if now := s.cfg.Env.Mono(); now >= s.needAgain {
		s.needAgain = now + support.NeedFor/3
		for _, r := range s.replicas {
			s.support.Need(r.Desc().Replicas)
		}
	}
}

// SendHeartbeat implements support.Host.
func (s *supportHost) SendHeartbeat(to kv.NodeID, h support.Heartbeat) {
	s.cfg.Env.Charge(env.ClassMessage, 1)
	s.cfg.Transport.SendRaft(to, &RaftBatch{From: s.cfg.NodeID, Heartbeats: []support.Heartbeat{h}})
}

// SupportChanged implements support.Host.
func (s *supportHost) SupportChanged(id kv.StoreID) {
	for _, r := range s.replicas {
		r.SupportChanged(id)
	}
}

// HealthChanged implements support.Host.
func (s *supportHost) HealthChanged(id kv.StoreID) {
	if id != s.cfg.StoreID {
		return
	}
	if s.cfg.Cluster != nil {
		s.cfg.Cluster.PublishCapacity(id)
	}
	(*Store)(s).shedLeases()
}

// Distance implements support.Host.
func (s *supportHost) Distance(n kv.NodeID) time.Duration {
	if s.cfg.Distance == nil {
		return 0
	}
	return s.cfg.Distance(n)
}

// Silent implements support.Host.
func (s *supportHost) Silent(n kv.NodeID) bool { return s.cfg.Silent != nil && s.cfg.Silent(n) }

// Backlogged implements support.Host.
func (s *supportHost) Backlogged(n kv.NodeID) bool {
	return s.cfg.Backlogged != nil && s.cfg.Backlogged(n)
}
