package store

import (
	"testing"
)

// Only the left side's leaseholder knows what was read before the split.
func TestRightSideOfSplitStaysLeased(t *testing.T) {
	r := newRules(t, 3, nil)
	r.divide("m", 8)
	if r.follower().store.Replica(8).Unleased() {
		t.Error("a follower may acquire the right side's lease")
	}
}
