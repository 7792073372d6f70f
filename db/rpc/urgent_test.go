package rpc

import (
	"testing"
	"time"

	"simulacrum/sim/env"
)

func TestUrgentRequestsKeepTheUsualConnectionOpen(t *testing.T) {
	w := newWorld(t, 1, nil)
	a := w.start("a")
	w.start("b").serve()
	kind := *echoKind
	kind.Urgent = func(m env.Message) bool { return m.(text) == "urgent" }
	var took time.Duration
	a.Go("calls", func(task env.Task) {
		for end := a.Mono() + 2*a.node.idle; a.Mono() < end; _ = task.Sleep(a.node.idle / 4) {
			if _, err := a.node.Call(task, "b", &kind, text("urgent"), 0); err != nil {
				t.Error(err)
			}
		}
		start := a.Mono()
		if _, err := a.node.Call(task, "b", &kind, text("ordinary"), 0); err != nil {
			t.Error(err)
		}
		took = a.Mono() - start
	})
	w.run(3 * a.node.idle)
	if dials := a.node.Stats().Dials; took == 0 || took > 3*w.delay || dials != 2 {
		t.Errorf("the ordinary request took %v after %d dials, want one round trip of %v and 2 dials", took, dials, 2*w.delay)
	}
}
