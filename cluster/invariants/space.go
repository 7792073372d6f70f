package invariants

import (
	"simulacrum/db/kv"
	"simulacrum/db/store"
)

// replicasWithSpace returns a range's replicas without those whose disks are too full to catch up.
func (w *Watcher) replicasWithSpace(desc *kv.RangeDescriptor) (all []kv.ReplicaDescriptor) {
	var rangeBytes int64
	for _, r := range w.foremost(desc) {
		rangeBytes = r.State().Stats.Total()
	}
	for _, d := range desc.Replicas {
		if !w.lacksSpace(d, rangeBytes) {
			all = append(all, d)
		}
	}
	return all
}

// lacksSpace reports whether a replica's store is running, and has too little space to catch up.
func (w *Watcher) lacksSpace(d kv.ReplicaDescriptor, rangeBytes int64) bool {
	n := w.cluster.NodeOf(d.NodeID)
	if n == nil || n.Server() == nil {
		return false
	}
	disks := n.Disks()
	for i, disk := range disks {
		if kv.StoreOnDisk(d.NodeID, i, len(disks)) != d.StoreID || n.Server().Stores()[i].Failure != nil {
			continue
		}
		// A snapshot must fit beside the reserve and the next flush, and may be written twice.
		reserve := store.NewSpaceReserve(n.Server().Env()).Bytes(disk.Size())
		flush := n.Server().Stores()[i].Store.Engine().MemtableBytes()
		return disk.Size()-disk.Used() < reserve+flush+2*rangeBytes
	}
	return false
}
