package store

import (
	"slices"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/placement"
)

// newIdleAllocWorld returns a world in which the periodic scan does not get to any range.
func newIdleAllocWorld(t *testing.T, stores, ranges int) *allocWorld {
	w := newAllocWorld(1, 3, stores, ranges, map[string]int64{"allocator.interval": int64(time.Hour),
		"placement.band.ranges.min": 1, "placement.band.leases.min": 1})
	t.Cleanup(w.s.Close)
	w.run(2 * eventWindow)
	return w
}

func TestDeadStoreQueuesItsRanges(t *testing.T) {
	w := newIdleAllocWorld(t, 6, 4)
	w.stores[2].kill()
	w.run(silentAfter + w.set.DeadAfter + 15*time.Second)
	for _, r := range w.ranges {
		if _, ok := r.desc.Replica(3); ok {
			t.Errorf("%s still has a replica on the dead store", r)
		}
	}
}

func TestLayoutChangeQueuesRanges(t *testing.T) {
	w := newIdleAllocWorld(t, 6, 2)
	var err error
	if w.wanted, err = placement.ParseLayout("num_replicas = 5"); err != nil {
		t.Fatal(err)
	}
	w.run(15 * time.Second)
	for _, r := range w.ranges {
		if len(r.desc.Replicas) != 5 {
			t.Errorf("%s: want five replicas", r)
		}
	}
}

// Events move a range for balance only if it is new.
func TestOnlyNewRangesAreSpread(t *testing.T) {
	for _, balance := range []time.Duration{0, balanceWindow} {
		w := newIdleAllocWorld(t, 3, 12)
		for _, r := range w.ranges {
			r.lease = 1
			w.stores[0].a.events.watchFor(r.desc.RangeID, balance)
		}
		w.run(balanceWindow)
		for store := kv.StoreID(2); store <= 3; store++ {
			if got := slices.ContainsFunc(w.ranges, func(r *allocRange) bool { return r.lease == store }); got != (balance > 0) {
				t.Errorf("balance for %s: s%d has leases: %t", balance, store, got)
			}
		}
	}
}
