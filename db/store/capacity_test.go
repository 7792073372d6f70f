package store

import (
	"testing"
	"time"

	"simulacrum/sim"
)

// The allocator balances by these figures. Only the leaseholder reports requests, but every replica
// reports writes.
func TestCapacityReportsLoad(t *testing.T) {
	c := newCluster(t, 3, sim.Config{Seed: 1, Knobs: map[string]int64{"allocator.load.window": int64(2 * time.Second)}})
	for range 200 {
		c.do(put("a", "v"))
		c.run(20 * time.Millisecond)
	}
	for _, n := range c.nodes {
		got, holds := n.store.Capacity(), n == c.holder()
		if got.Ranges != 1 || got.Load.Writes == 0 || got.Leases > 0 != holds || got.Load.Requests > 0 != holds {
			t.Errorf("n%d, leaseholder %t: %+v", n.id, holds, got)
		}
	}
}
