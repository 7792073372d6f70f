package replica

import (
	"time"

	"simulacrum/db/kv"
)

// Health is the state of the disk and the node, shared by a store and its replicas. It
// affects only availability and latency.
type Health struct {
	// Stalled is set while the disk completes no sync.
	Stalled bool
	// InDoubt reports whether the disk or the network shows the first signs of a failure. It may be nil.
	InDoubt func() bool
	// LossyLink reports whether the link to a node seems to lose many messages. It may be nil.
	LossyLink func(kv.NodeID) bool
	// Appends is updated by leaders, and reset by the store.
	Appends AppendTimes
}

func (h *Health) inDoubt() bool { return h.Stalled || h.InDoubt != nil && h.InDoubt() }

func (h *Health) isLossy(to kv.NodeID) bool { return h.LossyLink != nil && h.LossyLink(to) }

// AppendTimes compares the log writes of leaders with those of their followers.
type AppendTimes struct {
	All int64
	// Slow counts the writes that took far longer than the followers needed to commit their entries.
	Slow int64
	// Commit is the sum of the followers' times for the slow writes.
	Commit time.Duration
}

// A log write is slow if it takes slowFactor times as long as its commit by the followers, and at
// least minSlowAppend.
const (
	slowFactor    = 3
	minSlowAppend = 2 * time.Millisecond
)

// timeCommit notes which of the unsynced log writes have been committed.
func (r *Replica) timeCommit() {
	for _, w := range r.appends {
		if w.last > r.hard.Commit {
			return
		}
		if w.committed == 0 {
			w.committed = r.cfg.Env.Mono()
		}
	}
}

// add counts a leader's log write that was synced at time now.
func (a *AppendTimes) add(w *appendWork, now time.Duration) {
	a.All++
	if commit := w.committed - w.began; commit > 0 && now-w.began > max(slowFactor*commit, minSlowAppend) {
		a.Slow++
		a.Commit += commit
	}
}
