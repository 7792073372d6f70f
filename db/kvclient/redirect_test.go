package kvclient

import (
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

// movedLease loses the response of n1, and redirects from n2 to n3, which refuses the replay.
type movedLease struct{ desc *kv.RangeDescriptor }

func (movedLease) Distance(to kv.NodeID) time.Duration { return time.Duration(to) }

func (m movedLease) Send(_ env.Task, to kv.NodeID, _ *kv.BatchRequest, _ time.Duration) (*kv.BatchResponse, error) {
	switch to {
	case 1:
		return nil, &rpc.Error{Peer: "n1", Sent: true, Cause: env.ErrReset}
	case 2:
		err := kv.Errorf(kv.NotLeaseholder, "")
		err.Descs, err.Lease = []*kv.RangeDescriptor{m.desc}, &kv.Lease{Sequence: 2, Replica: m.desc.Replicas[2]}
		return kv.ErrorResponse(err), nil
	}
	return kv.ErrorResponse(kv.AbortedError(kv.AbortNoRecord, "")), nil
}

func TestCommitStaysAmbiguousAfterRedirectToNewReplica(t *testing.T) {
	f := newToy(t, 1, []time.Duration{0}, nil)
	g := f.gateways[0]
	desc := kv.RangeDescriptor{RangeID: 2, StartKey: keys.Key("a"), EndKey: keys.Key("z"), Generation: 2, NextReplicaID: 4,
		Replicas: []kv.ReplicaDescriptor{{NodeID: 1, StoreID: 1, ReplicaID: 1}, {NodeID: 2, StoreID: 2, ReplicaID: 2}, {NodeID: 3, StoreID: 3, ReplicaID: 3}}}
	stale := desc
	stale.Generation, stale.Replicas = 1, desc.Replicas[:2]
	r := NewRouter(g.p, movedLease{&desc}, Config{Self: 4})
	r.insert(&stale)
	var err *kv.Error
	g.p.Go("client", func(task env.Task) {
		txn := kv.NewTxn(kv.TxnID{1}, "", 5, g.clock.Now(), g.clock.Now())
		txn.Key = keys.Key("b")
		err = r.Send(task, &kv.BatchRequest{Header: kv.Header{Txn: txn}, Requests: []kv.Request{&kv.EndTxnRequest{Key: txn.Key, Commit: true}}}).Err
	})
	f.s.RunUntil(f.s.Now().Add(time.Second))
	if err == nil || !err.Ambiguous() {
		t.Errorf("got %v, want an ambiguous result; findings: %v", err, f.s.Findings())
	}
}
