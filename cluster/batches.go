package cluster

import (
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
)

// BatchObserver is a kvclient.BatchObserver for all gateways.
type BatchObserver func(gateway *Node, ba *kv.BatchRequest, span keys.Span) (done func(*kv.BatchResponse))

// ObserveBatches sets the observer of the nodes that start from now on.
func (c *Cluster) ObserveBatches(observe BatchObserver) { c.observeBatch = observe }

// batchObserver returns the observer of a node's router, or nil.
func (n *Node) batchObserver() kvclient.BatchObserver {
	observe := n.cluster.observeBatch
	if observe == nil {
		return nil
	}
	return func(ba *kv.BatchRequest, span keys.Span) func(*kv.BatchResponse) { return observe(n, ba, span) }
}
