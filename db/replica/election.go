package replica

import (
	"math/bits"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/kv"
)

// rearm puts off the next campaign by the whole election time-out. It is called
// at each sign of a living leader, when a real vote was granted, and, with draw,
// when role or term changed and after each campaign: the library refuses some
// silently, and two replicas that tied must not tie again.
func (r *Replica) rearm(draw bool) {
	e := &r.election
	e.elapsed = 0
	if e.timer != 0 {
		r.cfg.Env.Stop(e.timer)
		e.timer = 0
	}
	if draw {
		n := r.cfg.Tunables.ElectionTicks
		e.target = n + 1 + e.rand.IntN(n)
	}
}

// tickElection counts one tick without a leader. At the election time-out a voter campaigns, and
// any other replica wakes the voters, with back-off. The time-out exceeds ElectionTicks, since peers
// refuse their votes until then. A random part of a tick separates the campaigns of replicas that
// tick together. If the leader's node is unreachable too, the shortest time-out applies. A former leader
// may wait longer: see deferCampaign.
func (r *Replica) tickElection() {
	e := &r.election
	e.elapsed++
	if e.elapsed > r.cfg.Tunables.ElectionTicks && mayHoldLease(r.self) && r.leaderIsDown() {
		e.target = min(e.target, e.elapsed)
	}
	if e.elapsed < e.target+e.deferred || e.timer != 0 {
		return
	}
	if !mayHoldLease(r.self) {
		// The count continues, because Silent needs it.
		if e.elapsed%e.target == 0 && isWakeDue(e.elapsed/e.target) {
			r.wakeVoters()
		}
		return
	}
	d := time.Duration(e.rand.Int64N(int64(r.cfg.Tunables.Tick)))
	e.timer = r.cfg.Env.After(d, "election", func() {
		e.timer = 0
		r.campaign()
	})
}

// leaderIsDown reports whether r knows a leader, and cannot reach its node.
func (r *Replica) leaderIsDown() bool {
	d, ok := r.peer(r.leader)
	return ok && !r.cfg.Host.Live(d.NodeID)
}

// maxWakeInterval is the most election time-outs between two attempts of a non-voter to wake its
// range. It bounds how long the non-voter stays behind after messages were lost without a reconnect.
const maxWakeInterval = 16

// isWakeDue reports whether a non-voter wakes its range after so many election time-outs without a
// leader. The intervals double, so that a replica that is cut off does not keep an idle range awake.
func isWakeDue(timeouts int) bool {
	return bits.OnesCount(uint(timeouts)) == 1 || timeouts%maxWakeInterval == 0
}

// campaign starts a pre-vote, unless r is the leader or is unable to lead.
func (r *Replica) campaign() {
	if r.role == raft.StateLeader || r.quiesced || r.gone {
		return
	}
	if r.cfg.Health.Stalled {
		return // the others' votes could elect it
	}
	r.election.withdrawn = false
	r.election.deferred = 0
	r.cfg.Env.Probe(probeCampaign)
	r.rearm(true)
	_ = r.rn.Campaign() // it has no error to give for a local message
	r.cfg.Host.Ready(r)
}

// TakeOver has r stand for election at once and without a pre-vote, as if the leader
// had told it to: peers do not hold their belief in that leader against it. It loses
// to whoever has more in the log, like anybody, but the leader's term is over. It
// reports whether r stands.
func (r *Replica) TakeOver() bool {
	if r.role != raft.StateFollower {
		return false
	}
	r.wake(false)
	r.rearm(true)
	// An error would say that the message is not from a member, which r is.
	_ = r.rn.Step(raftpb.Message{Type: raftpb.MsgTimeoutNow, From: uint64(r.self.ReplicaID), To: uint64(r.self.ReplicaID),
		Term: r.rn.BasicStatus().Term})
	r.cfg.Host.Ready(r)
	return r.rn.BasicStatus().RaftState != raft.StateFollower
}

// TransferLeadership has the leader hand over to another voter, once that has all
// of its log; until then it takes no proposals, and after an election time-out it
// gives up. It reports whether r may try.
func (r *Replica) TransferLeadership(to kv.ReplicaDescriptor) bool {
	if p, ok := r.progress(to.ReplicaID); r.role != raft.StateLeader || !ok || p.IsLearner || to.ReplicaID == r.self.ReplicaID {
		return false
	}
	r.wake(true)
	r.rn.TransferLeader(uint64(to.ReplicaID))
	r.cfg.Host.Ready(r)
	return true
}

// silentElections is after how many times the time in which others would have elected a
// leader a replica that hears of none is silent.
const silentElections = 4

// Silent reports that r has heard of no leader for long, or of nothing at all.
func (r *Replica) Silent() bool {
	return !r.quiesced && (r.leader == 0 || r.election.elapsed > silentElections*r.cfg.Tunables.ElectionTicks)
}
