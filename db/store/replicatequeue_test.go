package store

import (
	"testing"
	"time"
)

func TestRepairIsNotStarvedByAnotherQueue(t *testing.T) {
	w := newAllocWorld(1, 3, 6, 1, nil)
	defer w.s.Close()
	r := w.ranges[0]
	// Another queue holds the range around each tick of each store.
	for _, s := range w.stores {
		var hold func()
		hold = func() {
			if s.a.take(r.desc.RangeID) {
				s.p.After(100*time.Millisecond, "test: release", func() { s.a.giveBack(r.desc.RangeID) })
			}
			s.p.After(500*time.Millisecond, "test: hold", hold)
		}
		s.p.After(450*time.Millisecond, "test: hold", hold)
	}
	w.run(time.Second)
	leaving := r.desc.Replicas[1].StoreID
	w.stores[leaving-1].live.Decommissioning = true
	w.run(time.Minute)
	if _, stays := r.desc.Replica(leaving); stays {
		t.Errorf("s%d still has its replica:\n%s", leaving, w)
	}
}
