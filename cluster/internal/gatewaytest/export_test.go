package gatewaytest

import (
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// The tests with real stores are external, because the package cluster imports this one.

// Refusal returns the model's error for a batch, on a node that has the given replicas.
func Refusal(id kv.NodeID, replicas []*replica.Replica, ba *kv.BatchRequest) *kv.Error {
	l, n := &layout{}, &node{id: id}
	for _, r := range replicas {
		n.replicas = append(n.replicas, r.Desc())
		l.ranges = append(l.ranges, &modelRange{desc: r.Desc(), lease: r.State().Lease})
	}
	return l.refusal(n, ba)
}
