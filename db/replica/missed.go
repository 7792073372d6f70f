package replica

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/sim/env"
)

// missedChange is the state of the forced path miss-range-change. The replica loses Raft messages so
// that it learns of a split, a merge or a change of replicas from a snapshot, and not from the log.
// Without the path this takes a partition and a log truncation around that one entry.
type missedChange struct {
	index uint64 // the log index of the missed entry, or 0
	until int    // the tick at which the replica stops waiting for a snapshot
	// request asks the leader for a snapshot. It is sent again until one contains the entry.
	request *Message
}

// snapshotRequestsPerTick keeps the time without a quorum short if a second replica fails.
const snapshotRequestsPerTick = 10

// changesRange reports whether an entry holds a split, a merge or a change of replicas.
func changesRange(e raftpb.Entry) bool {
	kind := entryKind(&e)
	return changesConf(e) || kind == KindSplit || kind == KindMerge
}

// buggifyMiss lets a fault make r miss the first of the entries that changes the range.
func (r *Replica) buggifyMiss(entries []raftpb.Entry) {
	i := slices.IndexFunc(entries, changesRange)
	if i >= 0 && !r.missesChange() && env.Buggify(r.cfg.Env, buggifyMissChange) {
		r.missed = missedChange{index: entries[i].Index, until: r.ticks + r.cfg.Tunables.ElectionTicks/2}
	}
}

func (r *Replica) missesChange() bool {
	return r.state.AppliedIndex < r.missed.index && r.ticks < r.missed.until
}

// dropsToMiss reports whether r drops a message in order to miss a change.
func (r *Replica) dropsToMiss(m *Message) bool {
	if m.Raft.Type == raftpb.MsgApp {
		r.buggifyMiss(m.Raft.Entries)
	}
	if !r.missesChange() {
		return false
	}
	switch m.Raft.Type {
	case raftpb.MsgApp:
		request, first := Absent(m), r.missed.request == nil
		if r.missed.request = &request; first {
			r.requestMissedLater()
		}
		return true
	case raftpb.MsgAppResp:
		if !r.IsLeader() || m.Raft.Term != r.term || m.Raft.Reject || m.Raft.Index < r.missed.index {
			return false
		}
		// The proposer misses its own change only if another leader commits it.
		r.address(&raftpb.Message{Type: raftpb.MsgTimeoutNow, From: m.Raft.To, To: m.Raft.From, Term: r.term})
		return true
	}
	return false
}

func (r *Replica) requestMissedLater() {
	r.cfg.Env.After(r.cfg.Tunables.Tick/snapshotRequestsPerTick, "request a snapshot", func() {
		if !r.gone && r.missesChange() && r.missed.request != nil {
			r.cfg.Host.SendMessage(*r.missed.request)
			r.requestMissedLater()
		}
	})
}
