package liveness

import (
	"time"

	"simulacrum/db/hlc"
	"simulacrum/sim/env"
)

// Failing reports whether the node should do without epoch-based leases for now, because a heartbeat
// is overdue or the node has resigned its epoch.
func (l *Liveness) Failing() bool {
	if l.held.epoch > 0 && l.held.epoch == l.resigned.epoch {
		return true
	}
	limit := l.patience()
	if l.beats == 0 {
		limit = l.expiry // the first heartbeat of a cluster waits for an election
	}
	return l.unconfirmed && l.e.Mono()-l.unconfirmedSince >= limit
}

// resignation is an epoch of this node under which it serves nothing more.
type resignation struct {
	epoch int64
	bound hlc.Timestamp // above all that was served under the epoch
}

// mayEnd reports whether the node may end an epoch at time now, although it has not expired.
func (r resignation) mayEnd(epoch int64, now hlc.Timestamp) bool {
	return r.epoch == epoch && r.bound.Less(now)
}

// Resign stops serving under the node's epoch, and schedules the heartbeat that begins the next one.
// Like a restart, it waits only until the clock has passed its bound, and not for the expiration.
func (l *Liveness) Resign() {
	epoch := l.Record(l.self).Epoch
	if l.cfg.ClockBound == nil || epoch <= l.resigned.epoch {
		return
	}
	l.resigned = resignation{epoch: epoch, bound: l.cfg.ClockBound()}
	wait := max(time.Duration(l.resigned.bound.Wall-l.clock.Present().Wall), 0) + time.Millisecond
	l.e.Go("liveness: next epoch", func(t env.Task) {
		if t.Sleep(wait) != nil || l.loop == nil || l.loop.Done() {
			return
		}
		t.SetDeadline(l.e.Mono() + l.patience())
		_ = l.Heartbeat(t) // after an error, the next periodic heartbeat ends the epoch
	})
}
