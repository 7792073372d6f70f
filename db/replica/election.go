package replica

import (
	"math/bits"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/kv"
)

// rearm postpones the next campaign by the election time-out. With draw it chooses a new time-out, since
// two replicas that tied must not tie again. An election takes two round trips with syncs, so slow ones add to it.
func (r *Replica) rearm(draw bool) {
	e := &r.election
	e.elapsed, e.due = 0, false
	if e.timer != 0 {
		r.cfg.Env.Stop(e.timer)
		e.timer = 0
	}
	if draw {
		n := r.cfg.Tunables.ElectionTicks + int(2*r.quorumRoundTrip()/r.cfg.Tunables.Tick)
		e.target = n + 1 + e.rand.IntN(n)
	}
}

// quorumRoundTrip returns the round trip within which half of the other replicas answer.
func (r *Replica) quorumRoundTrip() time.Duration {
	var room [7]time.Duration
	trips := room[:0]
	for _, d := range r.state.Desc.Replicas {
		trips = append(trips, r.cfg.Support.RoundTrip(d.StoreID))
	}
	slices.Sort(trips)
	return trips[len(trips)/2]
}

// tickElection counts one tick without a leader. At the election time-out a free voter campaigns. Any other
// replica wakes the range, with back-off, since its leader may sleep. A random part of a tick separates the
// campaigns of replicas that tick together.
func (r *Replica) tickElection() {
	e := &r.election
	e.elapsed++
	switch {
	case e.due && !r.isBound():
		r.campaign()
	case e.elapsed < e.target || e.timer != 0:
	case !mayHoldLease(r.self) || r.isBound():
		// The count continues, because Silent needs it.
		if e.elapsed%e.target == 0 && isWakeDue(e.elapsed/e.target) {
			r.wakeVoters()
		}
		if !mayHoldLease(r.self) {
			r.campaign()
		}
	default:
		r.campaignAfter(time.Duration(e.rand.Int64N(int64(r.cfg.Tunables.Tick))))
	}
}

func (r *Replica) campaignAfter(d time.Duration) {
	e := &r.election
	r.cfg.Env.Stop(e.timer)
	e.timer = r.cfg.Env.After(d, "election", func() {
		e.timer = 0
		r.campaign()
	})
}

// yieldsToQuickerVoter reports whether r's store is slow, and hears from the store of a voter that is not.
// Without such a voter, all replicas would leave the campaign to each other.
func (r *Replica) yieldsToQuickerVoter() bool {
	health := r.cfg.Support
	isQuick := func(d kv.ReplicaDescriptor) bool {
		return mayHoldLease(d) && !health.Slow(d.StoreID) && health.For(d.StoreID).Epoch != 0
	}
	return health.Slow(r.cfg.StoreID) && slices.ContainsFunc(r.state.Desc.Replicas, isQuick)
}

// campaignSoon campaigns as soon as r may, since it knows that the range has lost its leader. A slow store
// lets a quicker one go first.
func (r *Replica) campaignSoon() {
	if r.yieldsToQuickerVoter() {
		r.rearm(true)
		return
	}
	r.campaign()
}

// campaignIfNew campaigns for a request if r has neither followed nor voted since its start, so that a cluster
// that starts does not wait for an election time-out. The right side of a split leaves that to its leaseholder.
func (r *Replica) campaignIfNew() {
	isNew := r.role == raft.StateFollower && r.leader == 0 && r.bound.term == 0 && !r.election.withdrawn
	if isNew && !r.yieldsToQuickerVoter() && r.state.Lease.Expiration.Less(r.cfg.Clock.Present()) {
		r.campaign()
	}
}

// maxWakeInterval is the most election time-outs between two attempts of a replica to wake its
// range. It bounds how long the replica stays behind after messages were lost without a reconnect.
const maxWakeInterval = 16

// isWakeDue reports whether a replica wakes its range after so many election time-outs without a
// leader. The intervals double, so that a replica that is cut off does not keep an idle range awake.
func isWakeDue(timeouts int) bool {
	return bits.OnesCount(uint(timeouts)) == 1 || timeouts%maxWakeInterval == 0
}

// campaign starts a pre-vote. If r must still abstain, or no quorum supports its store, the campaign is due
// as soon as that changes. A replica without a vote only frees its former followers.
func (r *Replica) campaign() {
	e := &r.election
	if r.role == raft.StateLeader || r.quiesced || r.gone {
		return
	}
	if e.due = false; !r.isFree() || !r.storeHasQuorum() || !mayHoldLease(r.self) {
		e.due = mayHoldLease(r.self)
		if wait := time.Duration(r.lease.served.Wall - r.cfg.Clock.Present().Wall); wait >= 0 {
			r.campaignAfter(wait + time.Millisecond)
		} else if r.isFree() {
			r.freeFollowers()
		}
		return
	}
	e.withdrawn, e.called = false, false
	r.cfg.Env.Probe(probeCampaign)
	r.rearm(true)
	_ = r.rn.Campaign() // it has no error to give for a local message
	r.cfg.Host.Ready(r)
}

// freeFollowers lets the other voters know that r no longer leads, if it may have. They may still hear and
// support its store although it hears none of them. It repeats that once in each election time-out.
func (r *Replica) freeFollowers() {
	e, st := &r.election, r.rn.BasicStatus()
	if mayHaveLed := e.hasLed || st.Vote == uint64(r.self.ReplicaID); !mayHaveLed || r.ticks < e.freeAgain {
		return
	}
	e.freeAgain = r.ticks + r.cfg.Tunables.ElectionTicks
	// The message frees the bindings of all lower terms, however late it arrives. A candidate may still win its term.
	term := st.Term + 1
	if st.RaftState == raft.StateCandidate || st.RaftState == raft.StateLeader {
		term = st.Term
	}
	for _, d := range r.state.Desc.Replicas {
		if d.ReplicaID != r.self.ReplicaID {
			r.address(&raftpb.Message{Type: raftpb.MsgPreVote, From: uint64(r.self.ReplicaID), To: uint64(d.ReplicaID), Term: term})
		}
	}
}

// onlyFrees reports whether a request for votes comes from freeFollowers. It names no log, since its sender
// is not a real candidate, and no rival should withdraw for it.
func onlyFrees(m *raftpb.Message) bool { return m.LogTerm == 0 }

// silentElections is after how many times the time in which others would have elected a
// leader a replica that hears of none is silent.
const silentElections = 4

// Silent reports that r has heard of no leader for long, or of nothing at all.
func (r *Replica) Silent() bool {
	return !r.quiesced && (r.leader == 0 || r.election.elapsed > silentElections*r.cfg.Tunables.ElectionTicks)
}
