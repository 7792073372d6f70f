package replica

import (
	"errors"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// A replica is unavailable if its store has stalled, or if it has the lease and no quorum. It then
// lets no request wait, because a gateway tries other replicas only after it has an answer.

var errUnavailable = errors.New("the replica has a stalled disk or no quorum")

// availability is what a replica needs to notice that it is unavailable, and to release requests.
type availability struct {
	leaderless int         // consecutive ticks without a known leader
	leaseless  int         // ticks for which r has led and waited for a lease, less those with a timely one
	commit     commitWatch // of an entry that r has appended as the leader
	lossy      bool        // r is abdicating because of lossy links
	parked     []env.Task  // of the requests that wait in the replica
}

// unavailable reports whether r cannot complete writes.
func (r *Replica) unavailable() bool { return r.cfg.Health.Stalled || r.lostQuorum() }

// lostQuorum reports whether r has the last lease, and has had no leader for an election time-out.
func (r *Replica) lostQuorum() bool {
	return r.availability.leaderless >= r.cfg.Tunables.ElectionTicks && r.ownsLease() && r.rn.BasicStatus().Lead == raft.None
}

// tickAvailability releases the requests and the leadership of a replica that cannot serve.
func (r *Replica) tickAvailability() {
	a := &r.availability
	a.leaderless++
	if r.rn.BasicStatus().Lead != raft.None {
		a.leaderless = 0
		r.election.deferred = 0
	} else if r.role == raft.StateLeader {
		// Raft has just stepped down, after an election time-out without a quorum.
		a.leaderless = r.cfg.Tunables.ElectionTicks
		r.deferCampaign()
	}
	r.countLeaseless()
	r.abdicateIfLossy()
	if r.isAbdicating() {
		r.callElection()
	}
	if !r.unavailable() {
		return
	}
	r.releaseRequests()
	r.stepDownIfStalled()
	if r.lostQuorum() && r.state.Lease.Epoch > 0 && r.HoldsLease() {
		// If the other replicas have a leader, it contests the epoch.
		r.cfg.refreshRecord(r.cfg.NodeID)
	}
}

// StallChanged notifies r that Health.Stalled has changed. Quiesced replicas need the call too.
func (r *Replica) StallChanged() {
	defer r.exit(r.enter())
	switch {
	case r.cfg.Health.Stalled:
		r.releaseRequests()
		r.stepDownIfStalled()
	case r.role == raft.StateLeader:
		// A transfer to the leader aborts the pending one, which would block proposals.
		r.rn.TransferLeader(uint64(r.self.ReplicaID))
	}
}

// stepDownIfStalled relinquishes the leadership of a stalled store. Raft never does so by itself, because
// heartbeats need no disk.
func (r *Replica) stepDownIfStalled() {
	if r.cfg.Health.Stalled && r.role == raft.StateLeader {
		r.stepDown()
	}
}

// countLeaseless counts how much longer r has waited for leases than it has held timely ones. Its links
// may be good enough for heartbeats, while each lease commits too late.
func (r *Replica) countLeaseless() {
	a := &r.availability
	if a.leaseless == 0 && r.lease.request == nil {
		return
	}
	switch held := r.HoldsLease(); {
	case r.role != raft.StateLeader || held && r.idle():
		a.leaseless = 0
	case held && r.leaseIsTimely():
		a.leaseless = max(a.leaseless-1, 0) // one quick commit does not show that the links have recovered
	case !held && r.lease.request != nil && !r.isAbdicating():
		a.leaseless++
	}
}

// leaseIsTimely reports whether r's lease is epoch-based, or has over half of its duration left.
func (r *Replica) leaseIsTimely() bool {
	l := &r.state.Lease
	return l.Epoch > 0 || r.cfg.Clock.Present().Add(r.cfg.Tunables.LeaseDuration/2).Less(l.Expiration)
}

// isAbdicating reports whether r has failed for too long to get a lease, or to commit over lossy links.
// It then stops its heartbeats and appends, and calls an election: its links may be too bad for a transfer.
func (r *Replica) isAbdicating() bool {
	set := r.cfg.Tunables
	return r.availability.lossy || r.availability.leaseless > max(set.ElectionTicks, int(set.LeaseDuration/set.Tick))
}

// endAbdication resets the reasons to abdicate. r may be elected again before its next tick, because
// only it has all entries. It must then get the time to send them.
func (r *Replica) endAbdication() {
	a := &r.availability
	a.leaseless = 0
	a.commit = commitWatch{}
	a.lossy = false
}

// stepDown transfers the leadership to a voter with the longest log.
func (r *Replica) stepDown() {
	r.wake(true)
	if r.rn.BasicStatus().LeadTransferee != raft.None {
		return
	}
	if to, ok := r.successor(); ok {
		r.TransferLeadership(to)
	}
}

// callElection asks a voter with the longest log to campaign at once. Unlike a transfer, it does not
// wait until that voter has caught up. Silence alone is not enough, since old messages that
// arrive late would restart the followers' election time-outs.
func (r *Replica) callElection() {
	if to, ok := r.successor(); ok {
		r.address(&raftpb.Message{Type: raftpb.MsgTimeoutNow, From: uint64(r.self.ReplicaID), To: uint64(to.ReplicaID), Term: r.term})
	}
}

// successor returns another live voter with the longest log. It draws one of several, because
// that voter may have failed too, and the next attempt should not always repeat this one.
func (r *Replica) successor() (kv.ReplicaDescriptor, bool) {
	var best []kv.ReplicaDescriptor
	var longest uint64
	for _, d := range r.state.Desc.Replicas {
		p, ok := r.progress(d.ReplicaID)
		isOtherVoter := ok && d.ReplicaID != r.self.ReplicaID && mayHoldLease(d)
		if !isOtherVoter || p.Match < longest || !r.cfg.Host.Live(d.NodeID) {
			continue
		}
		if p.Match > longest {
			best, longest = nil, p.Match
		}
		best = append(best, d)
	}
	if len(best) == 0 {
		return kv.ReplicaDescriptor{}, false
	}
	return best[r.election.rand.IntN(len(best))], true
}

func (r *Replica) releaseRequests() {
	for _, t := range r.availability.parked {
		t.Wake()
	}
}

// sendOrRefuse serves a batch, but refuses it if it would have to wait in an unavailable replica.
// A write that was already proposed gets an ambiguous result.
func (r *Replica) sendOrRefuse(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	if r.unavailable() && !ba.ReadsOnly() {
		return r.refuse()
	}
	task := &requestTask{Task: t, r: r}
	br := r.serve(task, ba)
	if task.released && br.Err != nil && br.Err.Kind == kv.Timeout {
		return r.refuse()
	}
	return br
}

func (r *Replica) refuse() *kv.BatchResponse {
	if r.lostQuorum() {
		r.cfg.Env.Probe(rules.RefusedWithoutQuorum)
	}
	return kv.ErrorResponse(r.notLeaseholder())
}

// requestTask is the task of a request, whose waits end when the replica is unavailable. Cancel
// would not do: the task may be the gateway's, which continues with another replica.
type requestTask struct {
	env.Task
	r        *Replica
	released bool
}

// Park implements env.Task. Callers park again after a spurious wake-up, and get the error then.
func (t *requestTask) Park(label string, d time.Duration) error {
	if t.released || t.r.unavailable() {
		t.released = true
		return t.Err()
	}
	a := &t.r.availability
	a.parked = append(a.parked, t.Task)
	err := t.Task.Park(label, d)
	i := slices.Index(a.parked, t.Task)
	a.parked = slices.Delete(a.parked, i, i+1)
	return err
}

// Err implements env.Task.
func (t *requestTask) Err() error {
	if err := t.Task.Err(); err != nil || !t.released {
		return err
	}
	return errUnavailable
}
