package storage

import (
	"strings"
	"testing"

	"simulacrum/sim"
	"simulacrum/sim/env"
)

func TestFlushThatWakesAfterCloseFails(t *testing.T) {
	w := newWorld(t, 1, nil)
	var e *Engine
	w.run(func(task env.Task) { e = w.open(task) })
	var b Batch
	b.Put([]byte("k"), []byte("v"))
	e.Commit(&b, true, nil)

	var hold *sim.Hold
	var flushErr error
	flush := w.e.Go("flush", func(task env.Task) {
		hold = w.s.HoldTask()
		flushErr = e.Flush(task)
	})
	for hold == nil && w.s.Step() {
	}
	w.run(func(task env.Task) {
		if err := e.Close(task); err != nil {
			t.Error(err)
		}
	})
	hold.Heal()
	for !flush.Done() && w.s.Step() {
	}
	w.check()
	if flushErr == nil || !strings.Contains(flushErr.Error(), "closed while") {
		t.Errorf("Flush returned %v, want an error about the closed engine", flushErr)
	}
}
