package session

import (
	"errors"
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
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

// The gateway's own time-outs are far longer than the partition.
func TestRollbackOutlastsPartition(t *testing.T) {
	w := newToy(t, 1, map[string]int64{"session.grace": int64(time.Minute), "session.idle": int64(time.Minute)}, 1)
	client, g := w.procs["c1"], w.procs["n1"].gateway
	client.Go("client", func(task env.Task) {
		task.SetDeadline(client.Mono() + 3*time.Second)
		_ = client.db.TxnWith(task, kv.TxnOptions{}, func(tx *kv.TxnHandle) error {
			return errors.Join(tx.Put(task, keys.Key("a"), []byte("v")), task.Sleep(time.Second), tx.Put(task, keys.Key("b"), []byte("v")))
		})
	})
	w.run(500 * time.Millisecond)
	cut := w.net.Cut([]string{"c1"}, []string{"n1"}, network.Drop)
	if w.run(20 * time.Second); g.Open() != 1 {
		t.Fatalf("%d sessions are open during the partition", g.Open())
	}
	cut.Heal()
	if w.run(10 * time.Second); g.Open() != 0 {
		t.Error("the session is still open")
	}
}

// The gateway sends nothing to an idle client, so only the missing pings show that it is cut off.
func TestSessionOfSilentClientEnds(t *testing.T) {
	w := newRaw(t, map[string]int64{"session.grace": int64(2 * time.Second), "session.idle": int64(time.Minute)})
	w.send(put(1))
	g := w.procs["n1"].gateway
	if w.run(20 * time.Second); g.Open() != 1 {
		t.Fatal("the session of a client that only waits has ended")
	}
	w.net.Cut([]string{"c1"}, []string{"n1"}, network.Drop)
	if w.run(8 * time.Second); g.Open() != 0 {
		t.Error("the session keeps its locks")
	}
}
