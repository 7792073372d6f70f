package store

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// Only the left side's leaseholder knows what was read before the split, and no follower is bound to it on the right.
func TestRightSideOfSplitStaysLeased(t *testing.T) {
	r := newRules(t, 3, nil)
	read := r.begin(r.later(time.Second))
	r.ok(read, get("n"))
	r.divide("m", 8)
	if l := r.follower().store.Replica(8).State().Lease; l.Expiration.LessEq(read.ReadTS) {
		t.Errorf("a follower may replace %s below the read at %s", l, read.ReadTS)
	}
}

// The request has passed the check of its key on arrival, and the split applies while it waits for the lease.
func TestAdminRequestIsRefusedAfterSplitMovedItsKey(t *testing.T) {
	r := newRules(t, 3, nil)
	n := r.holder()
	left := n.store.Replica(1)
	ba := &kv.BatchRequest{Requests: []kv.Request{&kv.RangeStatsRequest{Key: key("n")}}}
	if err := left.Check(ba); err != nil {
		t.Fatal(err)
	}
	r.divide("m", 8)
	var err *kv.Error
	n.proc.Go("admin", func(task env.Task) { _, err = n.store.admin(task, left, ba) })
	if r.run(time.Second); err == nil || err.Kind != kv.RangeKeyMismatch {
		t.Errorf("got the error %v, want a mismatch of range and key", err)
	}
}
