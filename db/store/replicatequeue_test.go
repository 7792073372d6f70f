package store

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim"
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

func TestOnlyFailureOfTargetDelaysRepair(t *testing.T) {
	split := kv.Errorf(kv.ConditionFailed, "the range has split")
	refused := kv.Errorf(kv.NodeUnavailable, "the snapshot was refused")
	for _, c := range []struct {
		err    *kv.Error
		delays bool
	}{
		{split, false},
		{kv.AmbiguousError(split, "a step was made"), false},
		{kv.Errorf(kv.NotLeaseholder, "the lease has moved"), false},
		{refused, true},
		{kv.AmbiguousError(refused, "a step was made"), true},
	} {
		w := newAllocWorld(1, 1, 4, 1, nil) // only one store can take a replica
		r := w.ranges[0]
		var attempts []sim.Time
		r.failChange = func() *kv.Error {
			attempts = append(attempts, w.s.Now())
			if len(attempts) == 1 {
				return c.err
			}
			return nil
		}
		w.stores[r.desc.Replicas[1].StoreID-1].live.Decommissioning = true
		w.run(time.Minute)
		w.s.Close()
		if len(attempts) != 2 {
			t.Fatalf("%v: attempts at %v, want two", c.err, attempts)
		}
		if pause := time.Duration(attempts[1] - attempts[0]); (pause >= refusedFor) != c.delays {
			t.Errorf("%v: the next attempt came after %v", c.err, pause)
		}
	}
}
