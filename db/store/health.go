package store

import (
	"time"

	"simulacrum/db/replica"
	"simulacrum/db/rules"
	"simulacrum/db/storage"
)

const (
	// StallTimeout is how long one sync may take before its store counts as stalled.
	StallTimeout = 2 * time.Second
	// SlowPeriod is the least time for which a store or a node counts as slow. It keeps leases from
	// moving back and forth.
	SlowPeriod = 30 * time.Second

	// A store is slow if most log writes of its leaders were slow in slowWindows consecutive windows.
	// Windows without such writes do not count.
	slowWindows = 3
	speedWindow = time.Second
)

// diskMonitor detects that the store's disk has stalled, or is far slower than those of its peers.
// An idle disk is measured too, because the node keeps syncing the bound of its clock.
type diskMonitor struct {
	s        *Store
	previous storage.LogTimes // at the last tick

	slow      bool
	nextCheck time.Duration    // Mono
	windows   int              // consecutive slow ones
	peerTime  time.Duration    // that the followers needed for a commit in the last slow window
	checked   storage.LogTimes // at the last check of the speed
}

// Stalled reports whether a sync has taken StallTimeout, and none has been fast since. A stalled
// store refuses requests.
func (s *Store) Stalled() bool { return s.rcfg.Health.Stalled }

// Slow reports whether the store's disk is far slower than those of its peers.
func (s *Store) Slow() bool { return s.disk.slow }

func (m *diskMonitor) init(s *Store) {
	m.s = s
	s.rcfg.Health.InDoubt = m.inDoubt
	s.rcfg.Health.LossyLink = s.cfg.LossyLink
}

// inDoubt implements replica.Health.InDoubt.
func (m *diskMonitor) inDoubt() bool {
	cfg := &m.s.cfg
	return cfg.Engine.LogTimes().Pending >= StallTimeout/4 || cfg.Deaf != nil && cfg.Deaf()
}

func (m *diskMonitor) tick() {
	times := m.s.cfg.Engine.LogTimes()
	m.checkStall(times)
	m.checkSpeed(times)
	m.previous = times
}

// checkStall notifies the replicas when the disk stalls or recovers.
func (m *diskMonitor) checkStall(times storage.LogTimes) {
	// The previous tick must have seen the same sync, since a pause of the process makes any sync long.
	stalled := times.Pending >= StallTimeout && m.previous.Pending > 0 && m.previous.Rounds == times.Rounds
	s := m.s
	if s.Stalled() && times.Last >= StallTimeout/2 {
		return // a disk that completes a sync now and then has not recovered
	}
	if stalled == s.Stalled() {
		return
	}
	s.rcfg.Health.Stalled = stalled
	if stalled {
		s.cfg.Env.Log("store: the disk of s%d has stalled: a sync has been pending for %s", s.ID(), times.Pending)
		s.cfg.Env.Probe(rules.StoreStalled)
	} else {
		s.cfg.Env.Log("store: the disk of s%d syncs again", s.ID())
	}
	for _, r := range s.replicas {
		r.StallChanged()
	}
}

// checkSpeed decides whether the disk is slow, at the end of each window or SlowPeriod.
func (m *diskMonitor) checkSpeed(times storage.LogTimes) {
	now := m.s.cfg.Env.Mono()
	if now < m.nextCheck {
		return
	}
	appends := m.s.rcfg.Health.Appends
	m.s.rcfg.Health.Appends = replica.AppendTimes{}
	switch {
	case m.slow:
		// A slow store leads nothing, so it compares its mean sync with the time that it remembers.
		rounds := time.Duration(times.Rounds - m.checked.Rounds)
		m.slow = times.Total-m.checked.Total >= rounds*m.peerTime
		m.windows = 0
	case 2*appends.Slow > appends.All:
		m.peerTime = appends.Commit / time.Duration(appends.Slow)
		m.windows++
		m.slow = m.windows >= slowWindows
	case appends.All > 0:
		m.windows = 0
	}
	m.checked = times
	m.nextCheck = now + speedWindow
	if m.slow {
		m.nextCheck = now + SlowPeriod
	}
}
