package replica

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"simulacrum/db/kv"
	"simulacrum/db/rules"
)

// Reconnected resends the entries, vote requests and wake-ups that were lost when the connection to a
// node broke. Raft would notice lost entries only at its next heartbeat, and a lost vote never, so a
// range would make no progress if connections broke about as often as it sends heartbeats.
//
// A message that did arrive does no harm when it comes again: a follower acknowledges
// what it has, and a voter repeats its vote.
func (r *Replica) Reconnected(n kv.NodeID) {
	if r.gone || r.quiesced {
		return
	}
	for _, d := range r.state.Desc.Replicas {
		if d.NodeID != n || d.ReplicaID == r.self.ReplicaID {
			continue
		}
		switch r.rn.BasicStatus().RaftState {
		case raft.StateFollower:
			isBackingOff := r.election.elapsed >= r.election.target
			if isBackingOff && d.Type.Votes() {
				r.sendWake(d)
			}
		case raft.StateLeader:
			r.appendAgain(d.ReplicaID)
		case raft.StatePreCandidate:
			r.askAgain(d.ReplicaID, raftpb.MsgPreVote, 1)
		case raft.StateCandidate:
			r.askAgain(d.ReplicaID, raftpb.MsgVote, 0)
		}
	}
}

// appendAgain sends a follower the entries after the last one that it has acknowledged,
// none if it has all. Raft continues from its answer.
func (r *Replica) appendAgain(to kv.ReplicaID) {
	p, ok := r.progress(to)
	if !ok || p.State == tracker.StateSnapshot {
		return
	}
	term, err := r.log.Term(p.Match)
	if err != nil {
		return // truncated: the answer to the next heartbeat leads to a snapshot
	}
	var entries []raftpb.Entry
	if p.Match < r.log.last.index {
		if entries, err = r.log.Entries(p.Match+1, r.log.last.index+1, uint64(r.cfg.Tunables.MaxMessageBytes)); err != nil {
			return
		}
	}
	if len(entries) > 0 {
		r.cfg.Env.Probe(rules.ResentAfterReconnect)
	}
	r.rn.ReportUnreachable(uint64(to))
	st := r.rn.BasicStatus()
	r.address(&raftpb.Message{Type: raftpb.MsgApp, From: st.ID, To: uint64(to), Term: st.Term,
		Index: p.Match, LogTerm: term, Entries: entries, Commit: st.Commit})
}

// askAgain repeats a request for a vote in the term that is so many ahead.
func (r *Replica) askAgain(to kv.ReplicaID, kind raftpb.MessageType, ahead uint64) {
	p, ok := r.progress(to)
	if !ok || p.IsLearner {
		return
	}
	st := r.rn.BasicStatus()
	r.cfg.Env.Probe(rules.ResentAfterReconnect)
	m := &raftpb.Message{Type: kind, From: st.ID, To: uint64(to), Term: st.Term + ahead, Index: r.log.last.index, LogTerm: r.log.last.term}
	if r.election.called && kind == raftpb.MsgVote {
		m.Context = []byte(calledElection)
	}
	r.address(m)
}
