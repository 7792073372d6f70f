package replica

import (
	"io"
	"log"
	"math/rand/v2"
	"testing"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/kv"
)

// campaigning returns replica 1 of 3 as a pre-candidate in term 4, in which it has voted for a replica.
func campaigning(t *testing.T, vote uint64) (*Replica, *desk) {
	r, d := holding()
	r.role, r.cfg.Tunables.ElectionTicks = raft.StatePreCandidate, 4
	stored := raft.NewMemoryStorage()
	_ = stored.ApplySnapshot(raftpb.Snapshot{Metadata: raftpb.SnapshotMetadata{Index: 1, Term: 1, ConfState: raftpb.ConfState{Voters: []uint64{1, 2, 3}}}})
	_ = stored.SetHardState(raftpb.HardState{Term: 4, Vote: vote, Commit: 1})
	rn, err := raft.NewRawNode(&raft.Config{ID: 1, ElectionTick: 4, HeartbeatTick: 1, Storage: stored, MaxInflightMsgs: 1, PreVote: true,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}})
	if err != nil {
		t.Fatal(err)
	}
	r.rn = rn
	_ = rn.Campaign()
	return r, d
}

func TestCandidateDoesNotFreeTheTermThatItMayWin(t *testing.T) {
	r, d := campaigning(t, 1)
	for _, from := range []uint64{2, 3} {
		_ = r.rn.Step(raftpb.Message{Type: raftpb.MsgPreVoteResp, From: from, To: 1, Term: 5})
	}
	r.freeFollowers()
	if st := r.rn.BasicStatus(); st.RaftState != raft.StateCandidate || len(d.said) != 2 || d.said[0].Raft.Term != st.Term {
		t.Errorf("as %v in term %d, it has sent %+v", st.RaftState, st.Term, d.said)
	}
}

func TestFormerLeaderFreesFollowersAfterVotingForAnother(t *testing.T) {
	r, d := campaigning(t, 2)
	r.election.hasLed = true
	if r.freeFollowers(); len(d.said) != 2 || d.said[0].Raft.Term != 5 {
		t.Errorf("it has sent %+v, want two messages for the terms below 5", d.said)
	}
}

func TestOnlyOneCampaignIsWithdrawn(t *testing.T) {
	r, _ := campaigning(t, 2)
	for _, want := range []bool{true, false} {
		r.election.withdrawn = false // as at the start of a campaign
		r.noteRival(&raftpb.Message{Type: raftpb.MsgPreVote, From: 2, Term: 5, LogTerm: 4, Index: 9})
		if r.election.withdrawn != want {
			t.Errorf("withdrawn is %t, want %t", !want, want)
		}
	}
}

func TestNoResignationForADemotedVoter(t *testing.T) {
	r, _ := holding()
	// On the leader's own store, it needs no promise to count as a supporter.
	r.state.Desc.Replicas[1].Type, r.cfg.StoreID = kv.VoterDemoting, r.state.Desc.Replicas[1].StoreID
	if r.Resign(r.state.Desc.Replicas[1]) {
		t.Error("the leader has stopped serving for a successor that is about to lose its vote")
	}
}

// The message arrives after the promise has ended, and before the store's timer notices that.
func TestLateMessageKeepsTheLapsedBinding(t *testing.T) {
	r, _ := campaigning(t, 2)
	leader := r.state.Desc.Replicas[1]
	r.bound = binding{leader, 4, 7}
	if r.bind(leader, 4) || r.isBound() || r.bound.epoch != 7 {
		t.Errorf("the binding is %+v, so no election follows the end of the support", r.bound)
	}
	if r.bind(leader, 5) || r.bound.epoch != 0 {
		t.Errorf("the binding %+v names an epoch of an earlier term", r.bound)
	}
}

// A rival may have withdrawn for the campaign, and both would otherwise wait for an election time-out.
func TestCampaignThatALateHeartbeatEndsIsRepeated(t *testing.T) {
	r, _ := campaigning(t, 2)
	r.election.rand, r.cfg.Tunables.Tick = rand.New(rand.NewPCG(1, 2)), time.Second
	_ = r.rn.Step(raftpb.Message{Type: raftpb.MsgHeartbeat, From: 2, To: 1, Term: 4})
	if r.noteRole(); r.role != raft.StateFollower || !r.election.due {
		t.Errorf("as %v, a campaign is due: %t", r.role, r.election.due)
	}
}
