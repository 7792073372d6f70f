package session

import (
	"testing"
	"time"

	"simulacrum/db/rpc"
	"simulacrum/sim/network"
)

// A client gives a session up during a partition, and its rollback is lost. It returns with
// another session, which must not keep the first one and its locks alive.
func TestAbandonedSessionEndsWhileClientUsesAnother(t *testing.T) {
	w := newRaw(t, map[string]int64{"session.grace": int64(2 * time.Second)})
	w.send(put(1))
	w.run(time.Second)
	g := w.procs["n1"].gateway
	abandoned := g.sessions[key{"c1", w.id}]

	w.net.Reset([]string{"c1"}, []string{"n1"})
	w.run(time.Second)
	w.id.Number++
	w.send(put(1))
	w.run(1500 * time.Millisecond)
	if abandoned.ended == "" || w.s.ProbeCount(ProbeClientSilent) != 1 {
		t.Errorf("the abandoned session ended with %q, want a rollback for the broken connection", abandoned.ended)
	}
	done := w.send(commit(2))
	w.run(time.Second)
	w.expect("commit of the other session", done, accepted)
}

// A partition holds the first step of a session, and behind it the end of the connection. A busy
// gateway receives both before it executes the step.
func TestSessionBegunAfterItsConnectionClosedEnds(t *testing.T) {
	w := newRaw(t, map[string]int64{"session.grace": int64(2 * time.Second)})
	w.send(request{Action: actRollback}) // opens the connection
	w.run(time.Second)
	cut := w.net.Cut([]string{"c1"}, []string{"n1"}, network.Hold)
	w.send(put(1))
	for w.s.ProbeCount(rpc.ProbePingTimeout) == 0 {
		w.run(time.Millisecond)
	}
	gateway := w.procs["n1"].Machine()
	gateway.Pause()
	cut.Heal()
	w.run(10 * time.Millisecond)
	gateway.Resume()
	w.run(time.Second)
	g := w.procs["n1"].gateway
	if g.Open() != 1 {
		t.Fatal("the late step has not begun a session")
	}
	w.run(1500 * time.Millisecond)
	if g.Open() != 0 {
		t.Error("the session is still open after the grace period")
	}
}
