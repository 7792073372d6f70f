package replica

import (
	"cmp"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/rules"
)

// Random time-outs separate only the campaigns that they start. The survivors of a quiesced range
// campaign as soon as a request wakes them. Each would grant the other's pre-vote, vote for itself,
// and then wait for an election time-out. So rivals are ranked, and the lower one withdraws.

// noteRival handles another replica's request for votes during r's own campaign, or while that is
// deferred. It runs before Raft sees the request. With lossy links, r keeps deferring its campaign.
func (r *Replica) noteRival(m *raftpb.Message) {
	st := r.rn.BasicStatus()
	isVote := m.Type == raftpb.MsgVote
	switch {
	case st.RaftState == raft.StatePreCandidate && !isVote && m.Term > st.Term && !r.outranks(m):
		// Messages keep their order, so the rival's request arrives before its grant.
		r.election.withdrawn = true
		r.cfg.Env.Probe(rules.CampaignWithdrawn)
	case st.RaftState == raft.StateCandidate && isVote && m.Term == st.Term && r.outranks(m):
		// With five voters, both can pass the pre-vote before they hear of each other. Unless one
		// of them wins, the higher one tries again early.
		e := &r.election
		e.elapsed = max(e.elapsed, e.target-r.cfg.Tunables.HeartbeatTicks-1)
	case r.compareLog(m) > 0 && !r.hasLossyLinks():
		r.election.deferred = 0 // the rival cannot have r's vote, and may need it
	}
}

// deferCampaign lets the others campaign first, after r has lost its quorum as the leader. Its links may
// be good enough to win an election again, and still too bad to lead.
func (r *Replica) deferCampaign() { r.election.deferred = 2 * r.cfg.Tunables.ElectionTicks }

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

// campaignIfDeposed campaigns at once if a later term has ended r's term, and r has neither voted nor
// seen a leader in it. The candidate of that term may lack entries and be unable to win.
// If the term does have a leader, its followers ignore the pre-vote. With lossy links, r waits instead.
func (r *Replica) campaignIfDeposed(previousTerm uint64) {
	switch st := r.rn.BasicStatus(); {
	case st.Term <= previousTerm || st.Lead != raft.None || st.Vote != raft.None:
	case r.hasLossyLinks():
		r.deferCampaign()
	default:
		r.campaign()
	}
}

// isCalledElection reports whether a request for votes comes from a campaign that MsgTimeoutNow has
// started. Raft does not export the name of this context.
func isCalledElection(m *raftpb.Message) bool { return string(m.Context) == "CampaignTransfer" }
