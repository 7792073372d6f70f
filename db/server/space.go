package server

import (
	"simulacrum/db/gossip"
	"simulacrum/db/kv"
	"simulacrum/db/store"
)

// Fullness implements store.ClusterView.
func (v *clusterView) Fullness(id kv.StoreID) store.Fullness {
	d, ok := v.stores.known[id]
	if !ok {
		return store.HasSpace
	}
	return v.stores.reserve.Fullness(d.Capacity.Capacity, d.Capacity.Available)
}

// Offline implements store.ClusterView.
func (v *clusterView) Offline(id kv.StoreID) bool {
	d, ok := v.stores.known[id]
	return ok && isOffline(d.StoreDescriptor)
}

// PublishCapacity implements store.ClusterView.
func (v *clusterView) PublishCapacity(id kv.StoreID) {
	if v.gossip == nil || v.stopping {
		return
	}
	for _, d := range v.disks {
		if d.id == id {
			(*Server)(v).publishStore(d, d.capacity())
		}
	}
}

// usableCapacity returns the bytes that a store can hold without its reserve, or 0 if that is unknown.
// The allocator's limits are shares of it, so that a store sheds replicas before it refuses writes.
func (st *stores) usableCapacity(c *gossip.StoreCapacity) int64 {
	if c.Capacity == 0 {
		return 0
	}
	return max(c.Room()-st.reserve.Bytes(c.Capacity), c.Used, 1)
}

// NearlyFull reports whether a store of the node has reached the reserve of its disk.
func (h Health) NearlyFull() (found bool) {
	h.s.eachStore(func(st *store.Store) { found = found || st.Fullness() > store.HasSpace })
	return found
}
