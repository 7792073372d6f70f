package replica

import (
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"simulacrum/db/kv"
)

// A follower that lags is brought forward by the log or, where that does not reach back so
// far, by a snapshot. Which of the two it will be is decided when the log is truncated, by
// what has to be sent: a log that outweighs the range is not kept for anybody.

// logServes reports, at the leader, that the log brings a follower forward at no higher
// cost than a snapshot: what it has not been sent yet weighs no more than the range. What
// was sent to somebody silent may be lost. A snapshot is a transfer that has to wait for its
// turn and the replacement of a whole state, so that for less than LogStaleBytes it is
// never worth it. A learner is on its way to a vote: what follows its snapshot must be there
// when that arrives. For who is down the log waits up to a bound. For who
// is being brought forward there is none, or a busy range would send one snapshot after the other.
func (r *Replica) logServes(d kv.ReplicaDescriptor, p *tracker.Progress) bool {
	if t := r.cfg.Tunables; r.log.bytes >= t.LogBytes*t.LogKeepFactor && !r.isSupportedBy(d) {
		return false
	}
	if d.Type == kv.Learner {
		return true
	}
	has := p.Next - 1
	if !r.isSupportedBy(d) && p.Match > 0 {
		has = p.Match
	}
	if has < r.log.truncated.index {
		return false // it gets a snapshot in any case
	}
	return r.log.bytesAbove(has) <= max(r.state.Stats.Total(), r.cfg.Tunables.LogStaleBytes)
}

// noteCatchUp looks at the entries that a follower is sent: if they had been committed
// without it, it is catching up by the log.
func (r *Replica) noteCatchUp(m *raftpb.Message) {
	if len(m.Entries) == 0 {
		return
	}
	last := m.Entries[len(m.Entries)-1].Index
	lags := last <= m.Commit && last > r.log.last.index
	if lags && !r.lagged {
		r.cfg.Env.Probe(ProbeLogCatchUp)
	}
	r.lagged = last <= m.Commit
}
