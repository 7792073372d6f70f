package server

import (
	"testing"
	"time"

	"simulacrum/db/replica"
	"simulacrum/db/rules"
)

// A restarted node has forgotten the reads under its earlier lease. It must not use that lease, even
// if its clock was set back so far that the lease seems to have been requested after the restart.
func TestOldLeaseUnusableAfterClockSetBack(t *testing.T) {
	w := newWorld(t, nil, nil)
	n := w.node(1)
	w.ask("a")
	old := n.server.Store().Replica(2).State().Lease
	n.kill()
	n.machine.Clock().Step(time.Duration(old.ProposedTS.Wall-n.proc.Wall()) - 4*maxOffset)
	n.boot()
	w.until(time.Minute, "n1 does not start", func() bool { return n.server != nil })

	r := n.server.Store().Replica(2)
	if got := r.State().Lease; got.Sequence != old.Sequence {
		t.Fatalf("the lease is %s, want the one from before the restart", got)
	}
	if got := r.LeaseStatus(n.server.clock.Present()); got != replica.LeaseProscribed {
		t.Errorf("the lease from before the restart is %s, want %s", got, replica.LeaseProscribed)
	}
	w.wantProbes(rules.WaitedForClockBound)
}
