package replica

import (
	"fmt"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// A target has this long to catch up with what was committed when it was chosen.
const (
	catchUpLimit = time.Second
	catchUpPause = 10 * time.Millisecond
)

// transferable returns an error if a replica could not serve soon after it got the lease. It must be
// live and have the log up to index, since no follower of a busy range is ever level with the leader.
func (r *Replica) transferable(to kv.ReplicaDescriptor, index uint64) (lags bool, why error) {
	if !to.Type.VotesIn(1) {
		r.cfg.Env.Probe(rules.TransferToNonVoterRefused)
		return false, fmt.Errorf("%s is not a voter", to)
	}
	if r.role != raft.StateLeader {
		return false, fmt.Errorf("not the leader, who alone knows how far %s is", to)
	}
	p, ok := r.progress(to.ReplicaID)
	switch {
	case !ok:
		return false, fmt.Errorf("%s is not in the group", to)
	case p.State != tracker.StateReplicate || p.Match < index:
		r.cfg.Env.Probe(rules.TransferTargetLags)
		return true, fmt.Errorf("%s lags: %s at %d, committed was %d", to, p.State, p.Match, index)
	case !r.cfg.Host.Live(to.NodeID): // in an idle range, the progress outlasts the node
		return false, fmt.Errorf("the node of %s is not live", to)
	}
	return false, nil
}

// awaitTarget waits until the lease can go to a replica, if that can be expected.
func (r *Replica) awaitTarget(t env.Task, to kv.ReplicaDescriptor, index uint64) error {
	limit := r.cfg.Env.Mono() + catchUpLimit
	for {
		lags, why := r.transferable(to, index)
		if !lags || r.cfg.Env.Mono() >= limit || t.Sleep(catchUpPause) != nil {
			return why
		}
	}
}

// TransferLease transfers the lease to the range's replica on the target store. Once the transfer has
// been proposed, r no longer uses its lease, even if the result is an error or is ambiguous.
func (r *Replica) TransferLease(t env.Task, target kv.StoreID) (kv.Lease, *kv.Error) {
	defer r.exit(r.enter())
	to, ok := r.state.Desc.Replica(target)
	if !ok {
		return kv.Lease{}, r.errorf(kv.BadRequest, "s%d has no replica", target)
	}
	if err := r.awaitLease(t, hlc.Timestamp{}); err != nil {
		return kv.Lease{}, err
	}
	if to.ReplicaID == r.self.ReplicaID {
		return r.state.Lease, nil
	}
	defer r.DrainCounters(t)()
	committed := r.hard.Commit
	if err := r.awaitTarget(t, to, committed); err != nil {
		return kv.Lease{}, r.errorf(kv.NodeUnavailable, "%s", err)
	}
	// Requests in flight drain: what they evaluated is applied, what they read is
	// below the new lease's start. Those that come wait and find the lease gone.
	guard, werr := r.requests.Latches().Acquire(t, r.allKeys())
	if werr != nil {
		return kv.Lease{}, r.errorf(kv.Timeout, "waiting for requests to drain: %s", werr)
	}
	for p := r.lease.request; p != nil && werr == nil; p = r.lease.request {
		_, werr = p.wait(t, "lease request") // the transfer request may have started a lease extension
	}
	prev := r.state.Lease
	start := r.cfg.Clock.Now()
	to, _ = r.state.Desc.Replica(target) // its vote may have been taken from it meanwhile
	_, err := r.transferable(to, committed)
	if werr != nil {
		err = fmt.Errorf("waiting for the lease to be prolonged: %w", werr)
	} else if status := r.LeaseStatus(start); status != LeaseValid {
		err = fmt.Errorf("the lease is %s", status)
	}
	if err != nil {
		r.requests.Latches().Release(guard)
		return kv.Lease{}, r.errorf(kv.NodeUnavailable, "%s", err)
	}
	next, err := r.leaseFor(to, start)
	if err != nil {
		r.requests.Latches().Release(guard)
		return kv.Lease{}, r.errorf(kv.NodeUnavailable, "%s", err)
	}
	r.lease.revoked = prev.Sequence
	r.lease.transferTerm = r.term
	r.cfg.Env.Probe(probeLeaseRevoked)
	c := Command{Kind: KindLease, LeaseSequence: prev.Sequence, Closed: r.closing.promised, Lease: LeaseChange{
		Next: next, PrevSequence: prev.Sequence, PrevProposed: prev.ProposedTS, Transfer: true,
		Reads: r.readSummary(start),
	}}
	r.wake(true)
	p := r.propose(&c, &proposal{guard: guard})
	why, werr := p.wait(t, "lease transfer")
	if werr != nil {
		return kv.Lease{}, r.errorf(kv.Ambiguous, "lease transfer: %s", werr)
	}
	if why != Applied {
		return kv.Lease{}, r.errorf(kv.NodeUnavailable, "lease transfer rejected: %s", why)
	}
	r.cfg.Env.Probe(probeLeaseTransferred)
	return next, nil
}
