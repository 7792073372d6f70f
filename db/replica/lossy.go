package replica

import (
	"time"

	"go.etcd.io/raft/v3"
)

// Over lossy links, enough heartbeats arrive to keep a node's leaderships and leases, while its writes
// wait for retransmissions. Such a node relinquishes both. That needs signs of loss on the links, since
// slow commits alone may come from bulk data or from the followers' disks.

// lossyCommitLimit is how long a leader with lossy links waits for the commit of an entry.
const lossyCommitLimit = time.Second

// commitWatch measures how long one entry of a leader has been uncommitted.
type commitWatch struct {
	index uint64
	ticks int
}

// hasLossyLinks reports whether the voters to which r has lossy links make a quorum without it.
func (r *Replica) hasLossyLinks() bool {
	var voters, lossy int
	for _, d := range r.state.Desc.Replicas {
		if !mayHoldLease(d) {
			continue
		}
		voters++
		if d.ReplicaID != r.self.ReplicaID && r.cfg.Health.isLossy(d.NodeID) {
			lossy++
		}
	}
	return 2*lossy > voters
}

// abdicateIfLossy relinquishes the leadership and the epoch if a commit is late and r has lossy links.
func (r *Replica) abdicateIfLossy() {
	a := &r.availability
	if r.role != raft.StateLeader {
		return
	}
	if a.commit.index <= r.hard.Commit {
		a.commit = commitWatch{index: r.lastIndex()}
		return
	}
	a.commit.ticks++
	isLate := time.Duration(a.commit.ticks)*r.cfg.Tunables.Tick >= lossyCommitLimit
	if isLate && !a.lossy && r.hasLossyLinks() {
		a.lossy = true
		r.resignEpoch()
	}
}

// resignEpoch ends the node's epoch if r's lease depends on it. A transfer of the lease would need a commit.
func (r *Replica) resignEpoch() {
	if r.cfg.Epochs == nil || !r.ownsLease() || r.state.Lease.Epoch == 0 {
		return
	}
	if epoch, _ := r.cfg.Epochs.Self(); epoch == r.state.Lease.Epoch {
		r.cfg.Epochs.Resign()
	}
}

// holderIsLossy reports whether the link to the leaseholder is lossy. It returns false if r has
// transferred the lease in this term, so that a false sign of loss cannot stall a transfer.
func (r *Replica) holderIsLossy() bool {
	return r.lease.transferTerm != r.term && r.cfg.Health.isLossy(r.state.Lease.Replica.NodeID)
}
