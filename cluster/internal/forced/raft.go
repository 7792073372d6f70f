package forced

import (
	"cmp"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// raftInterceptors implements replica.Interceptors.
type raftInterceptors struct{ sender *sender }

func (all raftInterceptors) ForReplica(r replica.Intercepted) replica.Interceptor {
	return &raftInterceptor{replica: r, sender: all.sender}
}

// raftInterceptor forces the paths miss-range-change and extra-snapshot on one replica.
type raftInterceptor struct {
	replica       replica.Intercepted
	missed        missedChange
	sender        *sender
	leaseSequence int64 // at the last call of Applied
}

// missedChange is the state of miss-range-change. The replica loses Raft messages so that it learns
// of a split, a merge or a change of replicas from a snapshot, and not from the log. Without the path
// this takes a partition and a log truncation around that one entry.
type missedChange struct {
	index uint64 // the log index of the missed entry, or 0
	until int    // the tick at which the replica stops waiting for a snapshot
	// request asks the leader for a snapshot. It is sent again until one contains the entry.
	request *replica.Message
	// handOverBy is the tick until which the replica, as the leader, may try to hand over. It is 0 before it begins.
	handOverBy int
}

// snapshotRequestsPerTick keeps the time without a quorum short if a second replica fails.
const snapshotRequestsPerTick = 10

// Appended lets the leader miss a change that it has proposed. Followers decide in Receive.
func (x *raftInterceptor) Appended(entries []raftpb.Entry) {
	if x.replica.IsLeader() {
		x.maybeMiss(entries)
	}
}

// Receive drops the messages from which the replica would learn of a missed change.
func (x *raftInterceptor) Receive(m *replica.Message) (deliver bool) {
	if m.Raft.Type == raftpb.MsgApp {
		x.maybeMiss(m.Raft.Entries)
	}
	if !x.isMissing() {
		return true
	}
	switch m.Raft.Type {
	case raftpb.MsgApp:
		if x.missed.request == nil {
			x.requestSnapshotLater()
		}
		// A leader sends a snapshot to a replica that reports itself as absent.
		x.missed.request = new(replica.Absent(m))
		return false
	case raftpb.MsgAppResp:
		_, term := x.replica.Leader()
		if !x.replica.IsLeader() || m.Raft.Term != term || m.Raft.Reject || m.Raft.Index < x.missed.index {
			return true
		}
		// The proposer misses its own change only if another leader commits it.
		// It cannot hand over before its reads are in the past, so the time for the snapshot starts again,
		// but not for long: a leader that cannot hand over would drop acknowledgements for ever.
		now, election := x.replica.Ticks(), x.replica.Config().Tunables.ElectionTicks
		if x.missed.handOverBy = cmp.Or(x.missed.handOverBy, now+election); now < x.missed.handOverBy {
			x.missed.until = now + election/2
		}
		x.replica.Resign(m.From)
		return false
	}
	return true
}

// maybeMiss lets a fault make the replica miss the first of the entries that changes the range.
func (x *raftInterceptor) maybeMiss(entries []raftpb.Entry) {
	i := slices.IndexFunc(entries, replica.ChangesRange)
	if i < 0 || x.isMissing() {
		return
	}
	cfg := x.replica.Config()
	if env.Buggify(cfg.Env, replica.BuggifyMissChange) {
		x.missed = missedChange{index: entries[i].Index, until: x.replica.Ticks() + cfg.Tunables.ElectionTicks/2}
	}
}

// isMissing reports whether the replica still waits for a snapshot with the missed entry.
func (x *raftInterceptor) isMissing() bool {
	return x.replica.State().AppliedIndex < x.missed.index && x.replica.Ticks() < x.missed.until
}

func (x *raftInterceptor) requestSnapshotLater() {
	cfg := x.replica.Config()
	cfg.Env.After(cfg.Tunables.Tick/snapshotRequestsPerTick, "request a snapshot", func() {
		if !x.replica.Gone() && x.isMissing() && x.missed.request != nil {
			cfg.Host.SendMessage(*x.missed.request)
			x.requestSnapshotLater()
		}
	})
}

// Applied releases the late requests that wait for a new lease. It also lets a fault send a snapshot that
// no follower needs. That happens by itself when a snapshot waits for its turn while the follower catches up.
func (x *raftInterceptor) Applied() {
	r := x.replica
	if lease := &r.State().Lease; lease.Sequence != x.leaseSequence {
		x.leaseSequence = lease.Sequence
		if lease.Replica.ReplicaID == r.Self().ReplicaID {
			x.sender.leaseAcquired(r.RangeID(), lease.Replica.NodeID)
		}
	}
	if !r.IsLeader() || !env.Buggify(r.Config().Env, replica.BuggifyExtraSnapshot) {
		return
	}
	for _, d := range r.Desc().Replicas {
		if d.ReplicaID != r.Self().ReplicaID {
			r.Config().Host.SendSnapshot(r.Replica, d)
		}
	}
}
