package replica

import (
	"cmp"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/rules"
)

// Random time-outs separate only the campaigns that they start. The survivors of a range campaign
// as soon as their support for its leader ends. Each would grant the other's pre-vote, vote for itself,
// and then wait for an election time-out. So rivals are ranked, and the lower one withdraws.

// noteRival handles another replica's request for votes during r's own campaign. It runs before Raft
// sees the request.
func (r *Replica) noteRival(m *raftpb.Message) {
	st := r.rn.BasicStatus()
	isVote := m.Type == raftpb.MsgVote
	switch {
	case st.RaftState == raft.StatePreCandidate && !isVote && m.Term > st.Term && !r.outranks(m):
		// Messages keep their order, so the rival's request arrives before its grant. A rival that has not
		// won after one withdrawal may be unable to, although r could.
		if e := &r.election; !e.hasWithdrawn {
			e.withdrawn, e.hasWithdrawn = true, true
			r.cfg.Env.Probe(rules.CampaignWithdrawn)
		}
	case st.RaftState == raft.StateCandidate && isVote && m.Term == st.Term && r.outranks(m):
		// With five voters, both can pass the pre-vote before they hear of each other. Unless one
		// of them wins, the higher one tries again early.
		e := &r.election
		e.elapsed = max(e.elapsed, e.target-r.cfg.Tunables.HeartbeatTicks-1)
	case !isVote && m.Term > st.Term && r.compareLog(m) > 0 && st.RaftState != raft.StateCandidate:
		r.campaign() // the rival cannot have r's vote, and its own may be all that r lacks
	}
}

// compareLog returns a positive number if r has a newer log than the sender of a request for votes,
// and 0 if the logs are equal.
func (r *Replica) compareLog(m *raftpb.Message) int {
	return cmp.Or(cmp.Compare(r.log.last.term, m.LogTerm), cmp.Compare(r.log.last.index, m.Index))
}

// outranks reports whether r has a newer log than the sender of a request for votes, or an equal
// log and a lower ID.
func (r *Replica) outranks(m *raftpb.Message) bool {
	return cmp.Or(r.compareLog(m), cmp.Compare(m.From, uint64(r.self.ReplicaID))) > 0
}

// campaignIfDeposed campaigns if a later term has ended r's term, and r has neither voted nor seen a leader
// in it. The candidate of that term may lack entries and be unable to win. If r has lost its vote instead,
// the campaign frees its followers.
func (r *Replica) campaignIfDeposed(previousTerm uint64) {
	if st := r.rn.BasicStatus(); st.Term > previousTerm && st.Lead == raft.None && st.Vote == raft.None || !mayHoldLease(r.self) {
		r.campaignSoon()
	}
}

// calledElection marks the requests for votes of a campaign that MsgTimeoutNow has started. Raft does not
// export it.
const calledElection = "CampaignTransfer"

func isCalledElection(m *raftpb.Message) bool { return string(m.Context) == calledElection }
