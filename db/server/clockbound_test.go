package server

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// A node that comes back by a clock that was set back, further than clocks may ever differ,
// serves nothing before that clock has passed all that the node served before.
func TestClockSetBackWhileDown(t *testing.T) {
	w := newWorld(t, nil, nil)
	n := w.node(1)
	w.ask("a")
	served := n.server.clock.Present()
	n.kill()
	n.machine.Clock().Step(-4 * time.Second)
	n.boot()
	w.until(20*time.Second, "n1 does not start", func() bool { return n.server != nil })
	if now := n.server.clock.Present(); now.Less(served) {
		t.Errorf("n1 is back at %s, and has served at %s", now, served)
	}
}

// Nothing is served beyond the bound that the disk has, and again when it has the next one.
func TestNothingServedBeyondBound(t *testing.T) {
	w := newWorld(t, nil, nil)
	w.ask("a")
	n := w.node(1)
	r := n.server.Store().Replica(2)
	n.machine.Clock().Step(1500 * time.Millisecond)
	if !r.HoldsLease() || n.server.clock.Bounded(n.server.clock.Present()) {
		t.Fatal("n1 has no lease, or the bound is further ahead than it says")
	}
	asked, done := w.sim.Now(), false
	n.proc.Go("ask", func(task env.Task) {
		br := r.Send(task, &kv.BatchRequest{Header: kv.Header{RangeID: 2}, Requests: []kv.Request{&kv.GetRequest{Key: dialogueKey("a")}}})
		if br.Err != nil || !n.server.clock.Bounded(br.Timestamp) {
			t.Errorf("served at %s: %v", br.Timestamp, br.Err)
		}
		done = true
	})
	w.until(20*time.Second, "it is not served", func() bool { return done })
	if w.sim.Now() == asked {
		t.Error("served at once")
	}
}

// Who states a time that no clock can have reached is told so, and does not wait for it.
func TestFarFutureIsRefused(t *testing.T) {
	w := newWorld(t, nil, nil)
	n := w.node(1)
	var end *kv.Error
	began := w.sim.Now()
	n.proc.Go("read", func(t env.Task) {
		at := n.server.clock.Now().Add(time.Hour)
		_, err := n.db.Batch(t, kv.Header{Timestamp: at}, &kv.GetRequest{Key: dialogueKey("a")})
		end = kv.AsError(err)
	})
	w.until(time.Minute, "no answer", func() bool { return end != nil })
	if took := w.sim.Now().Sub(began); end.Kind != kv.TimestampTooFarAhead || took > time.Second {
		t.Errorf("%v after %s", end, took)
	}
}
