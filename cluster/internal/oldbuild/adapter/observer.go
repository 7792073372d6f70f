package adapter

import (
	"simulacrum/cluster/internal/oldbuild"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/sql/conn"
)

// observer encodes a node's events for an oldbuild.Observer.
type observer struct {
	node *node
	to   oldbuild.Observer
}

var _ replica.StateObserver = observer{}

func (o observer) Applied(r *replica.Replica, index uint64, c *replica.Command, why replica.Rejection) {
	o.to.Applied(nodeReplica{o.node, r}, index, c.Encode(nil), uint8(why))
}

func (o observer) Synced(r *replica.Replica, index uint64) {
	o.to.Synced(nodeReplica{o.node, r}, index)
}

func (o observer) Closes(r *replica.Replica, ts hlc.Timestamp) {
	o.to.Closes(nodeReplica{o.node, r}, ts.Encode(nil))
}

func (o observer) Connected(node, client string) conn.Follower {
	if ends := o.to.Connected(node, client); ends != nil {
		return follower(ends)
	}
	return nil
}

// follower reports the batches that end transactions.
type follower func(batch, txn []byte)

func (f follower) Begin() kv.TxnObserver { return f }

func (f follower) Sends(ba *kv.BatchRequest, txn *kv.Txn) {
	if ba.EndTxn() != nil {
		f(ba.Encode(nil), txn.Encode(nil))
	}
}

// The other events are for checks that skip old nodes.

func (observer) LeaseApplied(*replica.Replica, kv.Lease, kv.Lease)               {}
func (observer) LeaderChanged(*replica.Replica, uint64, kv.ReplicaID)            {}
func (observer) Promised(*replica.Replica, uint64, kv.ReplicaID)                 {}
func (observer) Served(*replica.Replica, keys.Span, hlc.Timestamp, int64)        {}
func (observer) Read(*replica.Replica, keys.Span, hlc.Timestamp, *kv.Txn)        {}
func (observer) SnapshotApplied(*replica.Replica, uint64)                        {}
func (observer) SplitApplied(_, _ *replica.Replica)                              {}
func (observer) MergeApplied(_, _ *replica.Replica)                              {}
func (observer) Committed(*replica.Replica, uint64)                              {}
func (observer) KnowsClosed(*replica.Replica, hlc.Timestamp)                     {}
func (observer) Settled(*replica.Replica)                                        {}
func (follower) Answered(*kv.BatchRequest, *kv.BatchResponse, *kv.Txn, int32)    {}
func (follower) Commit(bool, []conn.Statement) bool                              { return false }
func (follower) End([]conn.Statement)                                            {}
func (follower) Read(keys.Key, *kv.GetResponse, hlc.Timestamp, []conn.Statement) {}
func (follower) Answer(int64)                                                    {}
