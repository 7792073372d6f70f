package server

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// The other replicas of the right side are gone when n3 restarts, so it cannot catch up again.
func TestPowerLossBeforeMergeCommit(t *testing.T) {
	w := newWorld(t, nil, nil)
	w.lease(1, 1)
	w.lease(2, 1)
	w.lease(3, 1)
	n := w.node(3)
	w.node(1).proc.Go("merge", func(task env.Task) {
		if _, err := w.node(1).db.Batch(task, kv.Header{}, &kv.AdminMergeRequest{Key: dialogueKey("a")}); err != nil {
			t.Error(err)
		}
	})
	w.until(time.Minute, "the right side does not catch up", func() bool {
		return w.sim.ProbeCount("store: replicas of a right side caught up, before the merge commits") > 0
	})
	n.machine.Kill("power loss")
	n.disk.PowerLoss()
	w.until(time.Minute, "the merge does not commit", func() bool { return w.node(2).server.Store().Replica(3) == nil })
	n.boot()
	w.until(time.Minute, "n3 does not apply the merge", func() bool {
		return !n.proc.Alive() || n.server != nil && n.server.Store().Replica(3) == nil
	})
	if !n.proc.Alive() {
		t.Errorf("n3 exited: %s", n.proc.Reason())
	}
}

// If the merge committed while n3 had no left side, replica GC would remove the right side there.
// A left side that starts from an earlier snapshot could then not apply the merge.
func TestLateSnapshotOfLeftSideOfMerge(t *testing.T) {
	w := newLagging(t, 2, 0)
	at, n := dialogueKey("c"), w.node(3)
	if err := asked(w, &kv.AdminSplitRequest{Key: at, SplitKey: at}); err != nil {
		t.Fatal(err)
	}
	w.run(time.Second)
	late, s := snapshotOf(t, w.node(1), 4, 3), n.server.Store()
	_ = asked(w, &kv.AdminMergeRequest{Key: at}) // TestMergeWaitsForTheLeftSide checks the error
	w.until(3*time.Minute, "n3 does not catch up", func() bool { return s.Replica(3) == nil || s.Replica(4) != nil })
	s.HandleSnapshot(nil, late)
	if w.run(5 * time.Second); !n.proc.Alive() {
		t.Errorf("n3 exited: %s", n.proc.Reason())
	}
}
