package replica

import (
	"simulacrum/db/hlc"
)

// An epoch-based lease needs the liveness range. While a node's heartbeats fail, its ranges that are
// in use change to expiration-based leases, which need only their own quorum.
//
// A range changes back only when it needs a new lease anyway, usually after it has been idle. A new
// lease aborts the transactions that have no record yet, and an extension does not.
//
// Other replicas judge only the newest lease. Two rules make the change safe:
//
//   - The holder revokes the old lease before it proposes the new one. It may never learn that the
//     new one has applied and ended.
//   - The new lease ends no earlier than the old one, under which future timestamps may have been read.

// heartbeatsFail reports whether the node cannot keep up its epoch at present.
func (c *Config) heartbeatsFail() bool {
	return c.Epochs != nil && c.Epochs.Failing()
}

// ownsLease reports whether the applied lease names r, whatever its status.
func (r *Replica) ownsLease() bool { return r.state.Lease.Replica.ReplicaID == r.self.ReplicaID }

// wantsEpochLease reports whether a lease that r requests at time now is epoch-based.
func (r *Replica) wantsEpochLease(now hlc.Timestamp) bool {
	if !r.usesEpochs() || r.cfg.heartbeatsFail() {
		return false
	}
	end := r.state.Lease.Expiration
	if end.Less(now) {
		return true
	}
	epoch, expiration := r.cfg.Epochs.Self()
	return r.cfg.Epochs.HoldsEpoch(epoch, now) && end.LessEq(expiration)
}

// mustLeaveEpoch reports whether r should replace its epoch-based lease by an expiration-based one.
func (r *Replica) mustLeaveEpoch() bool { return r.state.Lease.Epoch > 0 && r.cfg.heartbeatsFail() }

// ownLeaseEnd returns a timestamp above all that r can have served under the applied lease.
func (r *Replica) ownLeaseEnd() hlc.Timestamp {
	if r.ownsLease() && r.state.Lease.Epoch > 0 {
		return r.cfg.Epochs.Record(r.cfg.NodeID).Expiration
	}
	return r.state.Lease.Expiration
}

// needsLiveness reports whether the next step towards a lease with this status is an epochStep.
func (r *Replica) needsLiveness(status LeaseStatus) bool {
	switch status {
	case LeaseLapsed, LeaseUnknown:
		return true
	case LeaseValid, LeaseStasis:
		return r.state.Lease.Epoch > 0 && !r.mustLeaveEpoch()
	}
	return r.wantsEpochLease(r.cfg.Clock.Present())
}

// onlyHolderCanProceed reports whether the lease belongs to an epoch of another node that r cannot
// end. Its holder can still replace it, once it is the leader.
func (r *Replica) onlyHolderCanProceed(status LeaseStatus) bool {
	return (status == LeaseLapsed || status == LeaseUnknown) && r.cfg.heartbeatsFail()
}
