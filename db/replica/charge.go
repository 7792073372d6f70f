package replica

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	"simulacrum/db/kv"
)

// Charge says whether it is for a replica to see to where the range's replicas and lease
// are. At most one replica has a charge, but for those that cannot know of each other.
type Charge uint8

// The charges.
const (
	NoCharge Charge = iota // another's
	Vacant                 // nobody has the lease, and this replica may get it
	InCharge               // it has the lease, and leads: it knows how far the others are
)

// Charge returns r's charge.
func (r *Replica) Charge() Charge {
	switch status := r.LeaseStatus(r.cfg.Clock.Present()); {
	case status == LeaseValid:
		return InCharge
	case r.role == raft.StateLeader && r.lease.successor == 0, r.role != raft.StateLeader && !r.isBound():
		return Vacant
	}
	return NoCharge
}

// Tends reports whether r is responsible for the range's size and its entry in the meta ranges.
func (r *Replica) Tends() bool { return r.HoldsLease() || r.IsLeader() && r.Unleased() }

// Behind returns the stores whose replicas a leader cannot rely on for a quorum: they need a snapshot, lack
// more entries than are usually in flight, or do not support it.
func (r *Replica) Behind() (behind []kv.StoreID) {
	for _, d := range r.state.Desc.Replicas {
		if d.ReplicaID == r.self.ReplicaID {
			continue
		}
		p, ok := r.progress(d.ReplicaID)
		if !ok || p.State != tracker.StateReplicate || !r.isSupportedBy(d) || p.Match+uint64(r.cfg.Tunables.MaxInflight) < r.hard.Commit {
			behind = append(behind, d.StoreID)
		}
	}
	return behind
}
