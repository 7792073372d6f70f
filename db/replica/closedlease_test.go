package replica

import (
	"testing"

	"simulacrum/db/hlc"
)

// A range that closes future timestamps stops at the end of its support, although the lease
// is still valid. The next leaseholder may not have heard the promise, and could write below it.
func TestClosingAheadStopsAtLeaseEnd(t *testing.T) {
	// The range tries to close 150 ahead of the clock.
	r, d := holding()
	r.cfg.Tunables.ClosedLead = 100
	r.CloseAhead(true)
	for _, step := range []struct {
		now        int64
		expiration hlc.Timestamp
		want       hlc.Timestamp
	}{
		{1799, wall(2000), wall(1949)},
		{1900, wall(2000), wall(1949)}, // 2050 is after the expiration
		{1900, wall(3000), wall(2050)}, // the support was extended
	} {
		d.now, r.supporters.until = step.now, step.expiration
		if !r.HoldsLease() {
			t.Fatalf("at %d: the lease until %s is not valid", step.now, step.expiration)
		}
		if got := r.close(); got != step.want {
			t.Errorf("at %d, with a lease until %s: closed to %s, want %s", step.now, step.expiration, got, step.want)
		}
	}
}

// A revoked lease closes nothing, also when it is about to end. The next holder knows only what was
// closed when the transfer was proposed.
func TestRevokedLeaseClosesNothingInStasis(t *testing.T) {
	r, d := holding()
	r.followed(2)
	if r.TellClosed(); len(d.said) != 1 {
		t.Fatalf("a valid lease sent %d updates, want 1", len(d.said))
	}
	closed := r.closing.promised
	r.lease.revoked, d.now = r.state.Lease.Sequence, 1975
	if r.TellClosed(); len(d.said) != 1 || r.closing.promised != closed {
		t.Errorf("closed from %s to %s, and sent %d updates", closed, r.closing.promised, len(d.said)-1)
	}
}

// An update that waits for commands after a split is about the left side only. The right side may
// have accepted writes below its timestamp.
func TestSplitDropsDeferredClosedUpdate(t *testing.T) {
	r, _ := holding()
	r.hear(ClosedUpdate{Sequence: 3, LeaseIndex: 20, TS: wall(500)})
	r.hear(ClosedUpdate{Sequence: 3, LeaseIndex: 22, TS: wall(800)})
	if r.closing.early.TS != wall(800) {
		t.Fatal("the update was not deferred")
	}
	right, _ := holding()
	right.closing, right.state.LeaseAppliedIndex = r.closing.divide(), 22
	if got := right.Closed(); got != wall(500) {
		t.Errorf("the right side is closed to %s, want %s", got, wall(500))
	}
}
