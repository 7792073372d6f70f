package server

import (
	"testing"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/internal/support"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// ask has n5 read a key, and waits for the answer.
func (w *world) ask(key string) {
	done := false
	n := w.node(5)
	n.proc.Go("ask", func(t env.Task) {
		if _, err := n.db.Get(t, dialogueKey(key)); err != nil {
			panic(err)
		}
		done = true
	})
	w.until(time.Minute, "n5 gets no answer", func() bool { return done })
}

// isolate cuts a node from all others.
func (w *world) isolate(id kv.NodeID) {
	for _, n := range w.nodes {
		if n.id != id {
			w.net.Cut([]string{endpoint(id)}, []string{endpoint(n.id)}, network.Drop)
			w.net.Cut([]string{endpoint(n.id)}, []string{endpoint(id)}, network.Drop)
		}
	}
}

// untilTakenOver runs until n2 or n3 holds the lease of r2, which it returns. It fails the test if n1 still
// holds its own then.
func (w *world) untilTakenOver() (next kv.Lease) {
	w.tb.Helper()
	w.until(time.Minute, "no node takes the lease", func() bool {
		for _, n := range w.nodes[1:replicas] {
			if n.server != nil && n.server.Replica(2).HoldsLease() {
				next = n.server.Replica(2).State().Lease
			}
		}
		return next.Sequence != 0
	})
	if old := w.node(1).server; old != nil && old.Replica(2).HoldsLease() {
		w.tb.Fatalf("n1 still serves under %s", next)
	}
	return next
}

func TestIdleRangeKeepsItsLeaseWithoutWrites(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(10 * time.Second)
	r := w.node(1).server.Replica(2)
	before := r.State().AppliedIndex
	w.run(2 * time.Minute)
	if !r.Quiesced() || !r.HoldsLease() || r.State().AppliedIndex != before {
		t.Errorf("r2 has gone from index %d to %d: %v", before, r.State().AppliedIndex, r)
	}
}

// The holder's clock is behind, so it must stop a maximum offset before its support ends.
func TestLeaseEndsBeforeTakeoverByAnyClock(t *testing.T) {
	const ahead = 190 * time.Millisecond
	w := newWorld(t, defaultTimers, map[kv.NodeID]time.Duration{1: -ahead, 2: ahead, 3: ahead})
	w.run(5 * time.Second)
	w.isolate(1)
	w.untilTakenOver()
}

// n2 forgets its binding, and n3 has not supported n1 for a while.
func TestPromiseSurvivesRestart(t *testing.T) {
	w := newWorld(t, map[string]int64{loudKnob: 1, "lease.duration": int64(8 * time.Second), "clock.bound": int64(time.Second)}, nil)
	w.net.Cut([]string{"n1"}, []string{"n3"}, network.Drop)
	w.run(15 * time.Second)
	w.isolate(1)
	w.node(2).kill()
	w.node(2).boot()
	w.untilTakenOver()
}

func TestBoundFollowerWithholdsItsVote(t *testing.T) {
	w := newFailoverWorld(t)
	before := w.node(1).server.Replica(2).State().Lease
	w.net.Cut([]string{"n1"}, []string{"n3"}, network.Drop)
	w.run(20 * time.Second)
	if r := w.node(1).server.Replica(2); !r.HoldsLease() || r.State().Lease.Sequence != before.Sequence {
		t.Errorf("n1 has lost %s although n2 supports it", before)
	}
}

func TestNextLeaseStartsAboveFutureReads(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	w.isolate(1)
	n := w.node(1)
	var served hlc.Timestamp
	for ahead := time.Duration(0); ahead < 4*time.Second; ahead += 100 * time.Millisecond {
		n.proc.Go("future read", func(task env.Task) {
			at := n.server.clock.Present().Add(ahead)
			ba := &kv.BatchRequest{Header: kv.Header{RangeID: 2, Timestamp: at}, Requests: []kv.Request{&kv.GetRequest{Key: dialogueKey("a")}}}
			if n.server.Replica(2).Send(task, ba).Err == nil {
				served = served.Forward(at)
			}
		})
	}
	if next := w.untilTakenOver(); served.IsEmpty() || !served.Less(next.Start) {
		t.Errorf("n1 has served a read at %s, and the next lease is %s", served, next)
	}
}

func TestRestartedHolderTakesNewLease(t *testing.T) {
	w := newFailoverWorld(t)
	old := w.node(1).server.Replica(2).State().Lease
	w.node(1).kill()
	w.node(1).boot()
	w.ask("a")
	if _, r := w.replica(2); r == nil || r.State().Lease.Sequence == old.Sequence {
		t.Errorf("after the restart: %v", r)
	}
}

// readAhead has n1 serve a read of a key in the future, and returns its timestamp.
func (w *world) readAhead(key string) hlc.Timestamp {
	n := w.node(1)
	at, done := n.server.clock.Present().Add(n.server.clock.MaxOffset()), false
	n.proc.Go("future read", func(task env.Task) {
		ba := &kv.BatchRequest{Header: kv.Header{RangeID: 2, Timestamp: at}, Requests: []kv.Request{&kv.GetRequest{Key: dialogueKey(key)}}}
		done = n.server.Replica(2).Send(task, ba).Err == nil
	})
	w.until(time.Second, "the read is not served", func() bool { return done })
	return at
}

func TestLeaderThatResignsStopsAndOutwaitsItsReads(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	served, r := w.readAhead("a"), w.node(1).server.Replica(2)
	w.node(1).proc.Go("resign", func(env.Task) {
		if to, _ := r.Desc().Replica(2); !r.Resign(to) || r.HoldsLease() {
			t.Error("n1 has not stopped serving")
		}
	})
	if next := w.untilTakenOver(); !served.Less(next.Start) {
		t.Errorf("n1 has served a read at %s, and the next lease is %s", served, next)
	}
}

// The call lets n3 campaign at once, although it may have served reads up to its promises before its restart.
func TestCalledSuccessorOutwaitsItsLastIncarnation(t *testing.T) {
	w := newWorld(t, map[string]int64{loudKnob: 1, "lease.duration": int64(8 * time.Second), "clock.bound": int64(time.Second)}, nil)
	w.run(5 * time.Second)
	w.node(3).kill()
	w.node(3).boot()
	w.until(time.Minute, "n3 does not start", func() bool { return w.node(3).server != nil && w.node(3).server.Replica(2) != nil })
	w.run(500 * time.Millisecond)
	r := w.node(1).server.Replica(2)
	w.node(1).proc.Go("resign", func(env.Task) {
		to, _ := r.Desc().Replica(3)
		r.Resign(to)
	})
	next := w.untilTakenOver()
	if inherited := w.node(3).server.Store().Support().Inherited(); next.Replica.NodeID != 3 || !inherited.Less(next.Start) {
		t.Errorf("n3 may have served until %s, and the next lease is %s", inherited, next)
	}
}

func TestNoResignationForAStoreWhoseSupportHasEnded(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	w.isolate(2)
	w.run(10 * time.Second)
	r := w.node(1).server.Replica(2)
	w.node(1).proc.Go("resign", func(env.Task) {
		if to, _ := r.Desc().Replica(2); r.Resign(to) || !r.HoldsLease() {
			t.Error("n1 has stopped serving for a successor that cannot campaign")
		}
	})
	w.run(time.Millisecond)
}

func TestNoResignationForAReplicaThatLacksEntries(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	w.node(2).disk.Stall()
	w.writeWithin(time.Second, 5, "a")
	r := w.node(1).server.Replica(2)
	w.node(1).proc.Go("resign", func(env.Task) {
		if to, _ := r.Desc().Replica(2); r.ResignIfCaughtUp(to) {
			t.Error("n1 has stopped serving for a successor that cannot win")
		}
		if to, _ := r.Desc().Replica(3); !r.ResignIfCaughtUp(to) {
			t.Error("n1 does not resign for a successor that has its log")
		}
	})
	w.run(time.Millisecond)
}

func TestRightSideOfSplitOutlastsFutureReads(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	served := w.readAhead("g")
	w.until(time.Minute, "r2 does not split", w.sendAt(1, &kv.AdminSplitRequest{Key: dialogueKey("a"), SplitKey: dialogueKey("f")}).Ready)
	if l := w.node(1).server.Replica(4).State().Lease; !served.Less(l.Expiration) {
		t.Errorf("n1 has served a read at %s, and others may replace %s from %s on", served, l, l.Expiration)
	}
}

func TestLeaseIsRevokedBeforeItsTransferCommits(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	w.isolate(1)
	w.sendAt(1, &kv.TransferLeaseRequest{Key: dialogueKey("a"), Target: 2})
	if w.run(100 * time.Millisecond); w.node(1).server.Replica(2).HoldsLease() {
		t.Error("n1 serves although n2 may have the lease")
	}
}

// The heartbeats of the next epochs reach n1 before any Raft message.
func TestPromiseOfLaterEpochDoesNotCount(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	st := w.node(1).server.Store()
	w.node(1).proc.Go("heartbeats", func(env.Task) {
		for id := kv.StoreID(2); id <= replicas; id++ {
			later := st.Support().From(id)
			later.Epoch++
			st.Support().Receive(kv.NodeID(id), &support.Heartbeat{From: id, To: 1, Promise: later})
		}
		if st.Replica(2).HoldsLease() {
			t.Error("n1 serves although its followers may have voted")
		}
	})
	w.run(time.Millisecond)
}

func TestClockStaysAboveAnEndedPromise(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	w.isolate(2)
	w.run(time.Second)
	n := w.node(2)
	promise := n.server.Store().Support().For(1)
	w.until(time.Minute, "the promise does not end", func() bool { return w.sim.ProbeCount(rules.SupportEnded) >= 4 })
	if n.machine.Clock().Step(-time.Second); !promise.Until.Less(n.server.clock.Present()) {
		t.Errorf("the clock is back at %s, within the promise until %s", n.server.clock.Present(), promise.Until)
	}
}
