package server

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
)

// A range is about to move to a node when that is decommissioned, at every stage of that.
// Either the node is left alone, or the move is seen and waited for: nobody ends as a member
// while a range counts on it.
func TestDecommissionDuringMove(t *testing.T) {
	soak.Slow(t)
	refused, seen := 0, 0
	for delay := time.Duration(0); delay < 100*time.Millisecond; delay += 5 * time.Millisecond {
		w := newWorld(t, map[string]int64{loudKnob: 1}, nil)
		n, over, left := w.node(1), 0, false
		var moved error
		n.proc.Go("decommission", func(task env.Task) {
			task.SetDeadline(n.proc.Mono() + 10*time.Second) // nobody moves the replica away again
			left = n.server.Decommission(task, 5) == nil
			over++
		})
		w.run(delay)
		n.proc.Go("move", func(task env.Task) {
			_, moved = n.db.Batch(task, kv.Header{}, &kv.AdminChangeReplicasRequest{Key: dialogueKey("a"), Changes: []kv.ReplicaChange{on(5, kv.RoleVoter), on(3, kv.RoleNone)}})
			over++
		})
		w.until(time.Minute, "no end", func() bool { return over == 2 })
		_, has := w.node(1).server.Store().Replica(2).Desc().Replica(5)
		if left && has {
			t.Errorf("after %s: n5 is decommissioned, and has a replica", delay)
		}
		if left == has || has == (moved != nil) {
			t.Errorf("after %s: decommissioned %v, replica %v, move: %v", delay, left, has, moved)
		}
		if has {
			seen++
		} else {
			refused++
		}
	}
	t.Logf("%d moves were refused, %d seen", refused, seen)
	if refused == 0 || seen == 0 {
		t.Errorf("%d moves were refused, %d seen", refused, seen)
	}
}
