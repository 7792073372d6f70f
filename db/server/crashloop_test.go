package server

import (
	"testing"
	"time"

	"simulacrum/sim/env"
)

// The leader's node lives long enough for a heartbeat each time, but never until it may free its followers.
func TestCrashLoopFailsOver(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	n, supporter := w.node(1), w.node(2).server.Store().Support()
	if !n.server.Replica(2).IsLeader() {
		t.Fatal("n1 does not lead r2")
	}
	heard := 0
	w.sim.Go("crash loop", func(task env.Task) {
		for {
			before := supporter.From(1).Epoch
			n.kill()
			n.boot()
			for range 100 {
				_ = task.Sleep(10 * time.Millisecond)
				if supporter.From(1).Epoch != before {
					heard++
					break
				}
			}
		}
	})
	w.run(time.Millisecond)
	w.writeWithin(failoverLimit, 5, "a")
	if heard == 0 {
		t.Error("n2 has heard no new incarnation of n1")
	}
}

// A leader that is elected on such a promise would lose its lease again a moment later.
func TestRestartedStoreGetsOnlyNewPromises(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	n := w.node(1)
	old := n.server.Store().Support().From(2).Epoch
	n.kill()
	n.boot()
	w.until(failoverLimit, "n1 gets no promise", func() bool { return n.server != nil && n.server.Store().Support().From(2).Epoch != 0 })
	if got := n.server.Store().Support().From(2).Epoch; got <= old {
		t.Errorf("the first promise has the epoch %x, and the one before the crash had %x", got, old)
	}
}
