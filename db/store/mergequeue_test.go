package store

import (
	"testing"
	"time"

	"simulacrum/sim"
	"simulacrum/sim/disk"
)

// A small range whose right neighbour has no replica on the store can be merged only after replicas
// have moved, so it is queued only if the allocator is on.
func TestMergeWithDistantNeighbourNeedsAllocator(t *testing.T) {
	c := newClusterOf(t, 1, sim.Config{Seed: 1}, disk.Config{}, "m")
	c.do(put("a", "v"))
	n := c.node(1)
	n.proc.Schedule(0, "remove", func() { n.store.Replica(2).Remove(2) })
	c.until(time.Second, func() bool { return n.store.Replica(2) == nil })
	q := &n.store.merges
	q.minBytes = 1 << 20
	for _, q.aligns = range []bool{false, true} {
		if queued := q.need(1) > 0; queued != q.aligns {
			t.Errorf("allocator on: %t, queued: %t", q.aligns, queued)
		}
	}
}
