package store

import (
	"testing"
	"time"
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
