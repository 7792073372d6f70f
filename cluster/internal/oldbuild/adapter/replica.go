package adapter

import (
	"simulacrum/cluster/internal/oldbuild"
	"simulacrum/db/codec"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// nodeReplica implements oldbuild.Replica.
type nodeReplica struct {
	node *node
	r    *replica.Replica
}

func (x nodeReplica) RangeID() int64 { return int64(x.r.RangeID()) }
func (x nodeReplica) Pending() int   { return x.r.Pending() }

func (x nodeReplica) Online() bool { return x.node.ReplicaOn(x.r.Self().StoreID, x.r.RangeID()) == x.r }

func (x nodeReplica) State() oldbuild.State {
	s := x.r.State()
	return oldbuild.State{
		Self: x.r.Self().Encode(nil), Desc: s.Desc.Encode(nil), Lease: s.Lease.Encode(nil),
		AppliedIndex: s.AppliedIndex, LeaseAppliedIndex: s.LeaseAppliedIndex, LiveBytes: s.Stats.LiveBytes,
	}
}

func (x nodeReplica) HasValidLease() bool {
	return x.r.LeaseStatus(x.node.Clock().Present()) == replica.LeaseValid
}

func (x nodeReplica) Scan(lo, hi []byte, fn func(key, value []byte)) error {
	it := x.r.Engine().NewIter(lo, hi)
	defer it.Close()
	for ok := it.First(); ok; ok = it.Next() {
		fn(it.Key(), it.Value())
	}
	return it.Err()
}

func (x nodeReplica) TransferLease(t env.Task, to int32) bool {
	_, err := x.r.TransferLease(t, kv.StoreID(to))
	return err == nil
}

func (x nodeReplica) Split(t env.Task) bool {
	_, err := x.node.StoreOf(x.r.RangeID()).Split(t, x.r, nil)
	return err == nil
}

func (x nodeReplica) TruncateLog(t env.Task) bool { return x.r.TruncateLog(t) == nil }

func (x nodeReplica) Send(t env.Task, batch []byte) error {
	r := codec.NewReader(batch)
	ba := kv.DecodeBatchRequest(r)
	if err := r.Done(); err != nil {
		return err
	}
	if br := x.node.StoreOf(x.r.RangeID()).Send(t, ba); br.Err != nil {
		return br.Err
	}
	return nil
}
