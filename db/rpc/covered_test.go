package rpc

import (
	"testing"
	"time"

	"simulacrum/sim/env"
)

// coveredPair returns a node whose default and raft connections to "b" are idle and covered.
func coveredPair(t *testing.T) (*world, *testEnv) {
	w := newWorld(t, 1, nil)
	a := w.start("a")
	w.start("b").serve().node.HandleOneway(noteKind, func(string, env.Message) {})
	a.call("b", echoKind, "x", time.Second)
	a.node.Send("b", noteKind, text("x"))
	w.run(5 * time.Second)
	for _, class := range []Class{Default, Raft} {
		if c := a.connTo(class); c == nil || !c.covered {
			t.Fatalf("the idle %s connection is not covered", class)
		}
	}
	return w, a
}

func (e *testEnv) connTo(class Class) *conn { return e.node.peer("b").links[class].conn }

// detectionBound is the default ping interval and ping time-out, plus a round trip.
const detectionBound = 3*time.Second + 10*time.Millisecond

func TestIdleConnectionsSharePings(t *testing.T) {
	w, a := coveredPair(t)
	before := w.s.Events()
	w.run(20 * time.Second)
	// One timer, one ping and one pong a second, for three connections.
	if n := w.s.Events() - before; n > 3*21 {
		t.Errorf("%d events in 20 s", n)
	}
	if !a.node.Healthy("b") || len(a.node.RemoteOffsets()) != 1 {
		t.Error("the peer is not healthy, or its clock is not measured")
	}
}

func TestSilentPeerClosesCoveredConnections(t *testing.T) {
	w, a := coveredPair(t)
	idle, used := a.connTo(Raft), a.connTo(Default)
	w.cut["a>b"], w.cut["b>a"] = true, true
	w.run(1500 * time.Millisecond)
	o := a.call("b", echoKind, "x", 0) // must not restart the time-out
	w.run(detectionBound - 1500*time.Millisecond)
	o.want(t, "call to a silent peer", true, ErrPingTimeout)
	if !idle.over || !used.over {
		t.Errorf("closed: idle connection %v, used connection %v", idle.over, used.over)
	}
}

// A connection that loses a frame is detected by its own pings, although the system connection works.
func TestHalfOpenBesideHealthySystemConnection(t *testing.T) {
	w, a := coveredPair(t)
	raft, calls := a.connTo(Raft), a.connTo(Default)
	raft.conn.(*end).silent, calls.conn.(*end).silent = true, true
	a.node.Send("b", noteKind, text("x"))
	a.call("b", echoKind, "x", 100*time.Millisecond) // abandoned before the next tick
	w.run(detectionBound)
	if !raft.over || !calls.over || !a.node.Healthy("b") {
		t.Errorf("closed: raft %v, default %v; healthy %v", raft.over, calls.over, a.node.Healthy("b"))
	}
}

// After a restart of the peer, a new system connection must not cover connections to the old
// incarnation.
func TestNewSystemConnectionCoversNoOlderOne(t *testing.T) {
	w, a := coveredPair(t)
	a.call("b", echoKind, "x", time.Second) // leaves the connection confirmed, with a timer
	w.run(100 * time.Millisecond)
	raft, calls := a.connTo(Raft), a.connTo(Default)
	raft.conn.(*end).silent, calls.conn.(*end).silent = true, true
	a.connTo(System).close(env.ErrReset)
	a.node.Connect("b")
	w.run(detectionBound)
	if !raft.over || !calls.over || !a.node.Healthy("b") {
		t.Errorf("closed: raft %v, default %v; healthy %v", raft.over, calls.over, a.node.Healthy("b"))
	}
}

func TestClientKeepsOneConnection(t *testing.T) {
	w := newWorld(t, 1, nil)
	a := w.start("a")
	a.node = New(a, nil)
	w.start("b").serve()
	for range 20 {
		a.call("b", echoKind, "x", time.Second)
		w.run(500 * time.Millisecond)
	}
	c := a.connTo(Default)
	if dials := a.node.Stats().Dials; dials != 1 || c.pingID != 1 || !a.node.Healthy("b") {
		t.Errorf("%d dials, %d pings, healthy %v; want one dial and its first ping", dials, c.pingID, a.node.Healthy("b"))
	}
	a.node.Release("b")
	w.run((releaseWithin + 2) * time.Second)
	if !c.over || a.node.Failing("b") {
		t.Errorf("after Release: closed %v, failing %v", c.over, a.node.Failing("b"))
	}
	a.call("b", echoKind, "x", time.Second)
	w.run(5 * time.Second)
	c = a.connTo(Default)
	w.cut["a>b"], w.cut["b>a"] = true, true
	w.run(detectionBound)
	if !c.over || !a.node.Failing("b") {
		t.Errorf("silent gateway: closed %v, failing %v", c.over, a.node.Failing("b"))
	}
}

// Frames of a stream replace pings only if they travel in both directions.
func TestStreamTrafficReplacesPings(t *testing.T) {
	for _, echo := range []bool{true, false} {
		w := newWorld(t, 1, nil)
		a, b := w.start("a"), w.start("b").serve()
		b.node.HandleStreams(lostKind, func(t env.Task, _ string, s *Stream, _ env.Message) {
			for t.Sleep(300*time.Millisecond) == nil && s.Send(t, text("x")) == nil {
			}
		})
		var failure error
		a.Go("reader", func(t env.Task) {
			var s *Stream
			for s, failure = a.node.Open("b", lostKind, text("x")); failure == nil; {
				if _, failure = s.Recv(t); failure == nil && echo {
					failure = s.Send(t, text("y"))
				}
			}
		})
		w.run(20 * time.Second)
		if failure != nil {
			t.Fatalf("echo %v: %v", echo, failure)
		}
		if pings := a.connTo(Default).pingID; (pings == 1) != echo {
			t.Errorf("echo %v: %d pings", echo, pings)
		}
	}
}
