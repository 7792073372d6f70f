package store

import (
	"testing"
	"time"

	"simulacrum/sim"
)

// A follower cannot propose a command, so no log entry will reject it and release its latches.
func TestWriteProposedAfterLeaseHasMovedIsRefused(t *testing.T) {
	r := newRules(t, 3, nil)
	r.ok(nil, put("x", "1"))
	var hold *sim.Hold
	r.sim.OnWait(func(_ *sim.Proc, point string) {
		if hold == nil && point == "client/evaluated, before proposing" {
			hold = r.sim.HoldTask()
		}
	})
	old := r.at.store.Replica(1)
	response := r.at.send(0, put("x", "2"))
	r.until(time.Second, func() bool { return hold != nil })
	r.isolate(r.at, true)
	r.onOthers(r.at, put("y", "1"))
	r.isolate(r.at, false)
	r.until(5*time.Second, func() bool { return old.State().Lease.Replica != old.Self() })

	hold.Heal()
	r.until(time.Second, response.Ready)
	if br, _ := response.Value(); br.Err == nil || !br.Err.Refused() {
		t.Errorf("got %v, want a refusal", br)
	}
	r.want("latches", old.Requests().Latches().Len(), 0)
}
