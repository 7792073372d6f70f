package server

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/db/rules"
	"simulacrum/internal/host/soak"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// leaseMoves is a world in which the lease of r2 moves while its replicas are changed. Nobody
// finishes the change but those who make it.
type leaseMoves struct {
	*world
	holds bool // commits are kept from being sent
	loses bool // nobody is told that the range has become joint, or how it is
}

func newLeaseMoves(t *testing.T) *leaseMoves { return newSleepyMoves(t, 1<<30, 0) }

// newSleepyMoves is newLeaseMoves with ranges that go to sleep.
func newSleepyMoves(t *testing.T, ticks, epochs int64) *leaseMoves {
	w := &leaseMoves{world: newWorld(t, map[string]int64{"lease.duration": int64(5 * time.Second), "raft.quiesce.ticks": ticks, loudKnob: epochs}, nil)}
	w.watch = w
	return w
}

// sends, held and answered implement watcher.
func (w *leaseMoves) sends(_, _ kv.NodeID, ba *kv.BatchRequest) mishap {
	if !w.loses {
		return noMishap
	}
	switch q := ba.Requests[0].(type) {
	case *kv.GetRequest:
		return loseAnswer
	case *kv.EndTxnRequest:
		if q.Trigger != nil && q.Trigger.Change != nil && q.Trigger.Change.Desc.Joint() {
			return loseAnswer
		}
	}
	return noMishap
}

func (w *leaseMoves) held(ba *kv.BatchRequest) bool {
	return w.holds && ba.Requests[0].Method() == kv.EndTxn
}

func (w *leaseMoves) answered(_, _ kv.NodeID, _ *kv.BatchRequest, _ *kv.BatchResponse, _ error) {}

func (w *leaseMoves) at(n kv.NodeID) *replica.Replica { return w.node(n).server.Store().Replica(2) }

// change begins a change of r2.
func (w *leaseMoves) change(leaseTo kv.StoreID, changes ...kv.ReplicaChange) {
	n := w.node(5)
	n.proc.Go("change", func(t env.Task) {
		_, _ = n.db.Batch(t, kv.Header{}, &kv.AdminChangeReplicasRequest{Key: dialogueKey("a"), Changes: changes, LeaseTo: leaseTo})
	})
}

// move has n1 hand the lease over, and does not wait for that.
func (w *leaseMoves) move(to kv.StoreID) {
	w.node(1).proc.Go("move", func(t env.Task) { _, _ = w.at(1).TransferLease(t, to) })
}

// finished waits until r2 has the replicas that it is to have, and no others.
func (w *leaseMoves) finished(want string) {
	w.tb.Helper()
	w.until(30*time.Second, "the change is not finished", func() bool { return formatReplicas(w.at(2).Desc()) == want })
}

// cutOff cuts n1 off from others.
func (w *leaseMoves) cutOff(from ...string) (heal func()) {
	n1 := []string{endpoint(1)}
	out, in := w.net.Cut(n1, from, network.Drop), w.net.Cut(from, n1, network.Drop)
	return func() {
		out.Heal()
		in.Heal()
	}
}

// If somebody else moves the lease of a replica that leaves, its next holder does the rest.
func TestLeaseIsTakenFromWhoLeaves(t *testing.T) {
	w := newLeaseMoves(t)
	w.node(3).kill()
	w.run(15 * time.Second)
	w.change(3, on(4, kv.RoleVoter), on(1, kv.RoleNone)) // n3 is waited for
	w.until(time.Minute, "n1 does not leave", func() bool { return w.at(1).Desc().Joint() })
	w.run(time.Second)
	w.move(2)
	w.finished("n2:2 n3:3 n4:4")
}

// If the lease of a replica that leaves runs out, and somebody else leads, he is asked to take
// it: nobody else may want anything.
func TestLeaseOfWhoLeavesRunsOut(t *testing.T) {
	soak.Slow(t)
	w := newLeaseMoves(t)
	w.change(0, on(4, kv.RoleVoter), on(1, kv.RoleNone))
	w.until(time.Minute, "n1 does not leave", func() bool { return w.at(1).Desc().Joint() })
	heal := w.cutOff(endpoint(2), endpoint(3), endpoint(4))
	w.until(time.Minute, "nobody else leads", func() bool { return w.at(2).IsLeader() || w.at(3).IsLeader() || w.at(4).IsLeader() })
	w.run(5 * time.Second)
	heal()
	w.finished("n2:2 n3:3 n4:4")
}

// leaving is a world in which n3 is about to be removed from r2: that is evaluated, and its
// commit is held.
func leaving(t *testing.T) *leaseMoves {
	w := newLeaseMoves(t)
	w.holds = true
	w.change(0, on(3, kv.RoleNone))
	w.run(time.Second)
	return w
}

// A replica may get the lease before it is decided that it leaves. It gives it back, since it
// has no vote after that.
func TestLeaseGoesToWhoLeaves(t *testing.T) {
	w := leaving(t)
	w.move(3)
	w.until(time.Minute, "n3 does not get the lease", w.at(3).HoldsLease)
	w.holds = false
	w.finished("n1:1 n2:2")
}

// A transfer waits for requests in flight. One of them may take the vote of the replica that
// was to get the lease.
func TestNoLeaseForWhoLeaves(t *testing.T) {
	w := leaving(t)
	before := w.at(1).State().Lease.Sequence
	heal2, heal3 := w.cutOff(endpoint(2)), w.cutOff(endpoint(3))
	w.holds = false
	w.run(100 * time.Millisecond)
	w.move(3)
	w.run(100 * time.Millisecond)
	heal3() // it has all that is committed, and could take the lease at once
	w.run(time.Second)
	heal2()
	w.finished("n1:1 n2:2")
	if now := w.at(1).State().Lease; now.Sequence != before {
		t.Errorf("the lease has moved: %s", now)
	}
	w.wantProbes(rules.TransferToNonVoterRefused)
}

// Who changes replicas dies when the range is joint, and nobody asks for another change. Whoever
// tends the range next finishes this one.
func TestLeftJoint(t *testing.T) {
	soak.Slow(t)
	for epochs := range int64(2) {
		w := newSleepyMoves(t, 4, epochs)
		w.change(0, on(4, kv.RoleVoter), on(3, kv.RoleNone))
		w.until(time.Minute, "r2 is not joint", func() bool { return w.at(1).Desc().Joint() })
		w.node(1).kill()
		w.finished("n1:1 n2:2 n4:4")
	}
}

// A range may be divided while it has a learner, which the right side has then as well. Nobody
// gives it a vote there.
func TestLearnerOfTheRightSide(t *testing.T) {
	w := newSleepyMoves(t, 4, 0)
	w.node(4).kill() // the learner waits for the state
	w.change(0, on(4, kv.RoleVoter))
	w.until(time.Minute, "r2 has no learner", func() bool { return len(w.at(1).Desc().Replicas) == 4 })
	at := dialogueKey("c")
	if err := asked(w.world, &kv.AdminSplitRequest{Key: at, SplitKey: at}); err != nil {
		t.Fatal(err)
	}
	if d := w.node(1).server.Store().Replica(4).Desc(); len(d.Replicas) != 4 {
		t.Fatalf("%s did not inherit the learner", d)
	}
	w.until(30*time.Second, "r4 keeps the learner", func() bool {
		r := w.node(1).server.Store().Replica(4)
		return r != nil && len(r.Desc().Replicas) == 3
	})
}

// A change whose maker could not find out that it has become joint, neither by the commit nor by
// reading, for ten seconds each, is finished and not taken back: at once, by who made it.
func TestJointUnawares(t *testing.T) {
	soak.Slow(t)
	w := newLeaseMoves(t)
	w.loses = true
	began := w.sim.Now()
	w.change(0, on(4, kv.RoleVoter), on(3, kv.RoleNone))
	w.until(10*time.Second, "r2 is not joint", func() bool { return w.at(1).Desc().Joint() })
	w.until(2*time.Minute, "the change is not finished", func() bool { return formatReplicas(w.at(2).Desc()) == "n1:1 n2:2 n4:4" })
	if took := w.sim.Now().Sub(began); took < 20*time.Second || took > 22*time.Second {
		t.Errorf("finished after %s", took)
	}
}
