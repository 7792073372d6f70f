package cluster

import (
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// Replica is what checks can see of a replica of either build. On a node of this build it is a
// *replica.Replica. Otherwise its State has only the descriptor, the lease, the indexes and the live bytes.
type Replica interface {
	RangeID() kv.RangeID
	Self() kv.ReplicaDescriptor
	Desc() *kv.RangeDescriptor
	State() *replica.State
	Pending() int
}

// OldObserver is a Config.Observer that also follows the nodes of Upgrade.Old.
type OldObserver interface {
	OldApplied(r Replica, index uint64, c *replica.Command, why replica.Rejection)
	OldSynced(r Replica, index uint64)
	OldCloses(r Replica, ts hlc.Timestamp)
}

// Running reports whether the node serves. Server is nil while it runs the code of another commit.
func (n *Node) Running() bool { return n.server != nil || n.old != nil }

// OnlineReplicas returns the replicas on those of the node's stores that are online.
func (n *Node) OnlineReplicas() (all []Replica) {
	if n.server != nil {
		n.server.VisitReplicas(func(r *replica.Replica) bool {
			all = append(all, r)
			return true
		})
	}
	for _, r := range n.oldReplicas(anyRange) {
		if r.Online() {
			all = append(all, r)
		}
	}
	return all
}

// ReplicaAt returns the replica of a range on the store that at names, or nil if it is not running.
func (c *Cluster) ReplicaAt(id kv.RangeID, at kv.ReplicaDescriptor) Replica {
	switch n := c.NodeOf(at.NodeID); {
	case n == nil:
	case n.server != nil:
		if r := n.server.ReplicaOn(at.StoreID, id); r != nil {
			return r
		}
	default:
		for _, r := range n.oldReplicas(id) {
			if r.Self().StoreID == at.StoreID && r.Online() {
				return r
			}
		}
	}
	return nil
}

// HasValidLease reports whether a running replica could serve now, by its node's clock.
func (c *Cluster) HasValidLease(r Replica) bool {
	if old, ok := r.(*oldReplica); ok {
		return old.HasValidLease()
	}
	return r.(*replica.Replica).LeaseStatus(c.ServerOf(r.Self().NodeID).Clock().Present()) == replica.LeaseValid
}

// ScanEngine calls fn for each engine key of a span on a replica's store.
func ScanEngine(r Replica, span keys.Span, fn func(key, value []byte)) error {
	if old, ok := r.(*oldReplica); ok {
		return old.Scan(span.Key, span.EndKey, fn)
	}
	it := r.(*replica.Replica).Engine().NewIter(span.Key, span.EndKey)
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		fn(it.Key(), it.Value())
	}
	return it.Err()
}

// ClockWall returns the wall time of the last reading of the node's hybrid clock, or 0 if it is down.
func (n *Node) ClockWall() int64 {
	switch {
	case n.server != nil:
		return n.server.Clock().Last().Wall
	case n.old != nil:
		return n.old.ClockWall()
	}
	return 0
}
