package server

import (
	"strings"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/codec"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/replica"
	"simulacrum/db/rules"
	"simulacrum/db/store"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// changed is a world in which the replicas of the range that holds k have been changed.
func changed(w *world, k string, changes ...kv.ReplicaChange) {
	w.tb.Helper()
	var end error
	done := false
	n := w.node(5)
	n.proc.Go("change", func(t env.Task) {
		_, end = n.db.Batch(t, kv.Header{}, &kv.AdminChangeReplicasRequest{Key: dialogueKey(k), Changes: changes})
		done = true
	})
	w.until(time.Minute, "a change does not end", func() bool { return done })
	if end != nil {
		w.tb.Fatal(end)
	}
}

func on(n kv.NodeID, to kv.ReplicaRole) kv.ReplicaChange {
	return kv.ReplicaChange{NodeID: n, StoreID: kv.StoreID(n), To: to}
}

// snapshotOf is the state of a range as one message, for a replica that is in it.
func snapshotOf(t *testing.T, n *node, id kv.RangeID, to kv.StoreID) *store.SnapshotChunk {
	r := n.server.Store().Replica(id)
	d, ok := r.Desc().Replica(to)
	if !ok {
		t.Fatalf("s%d is not in %s", to, r.Desc())
	}
	rd := r.NewSnapshot(d)
	defer rd.Close()
	data, last, err := rd.Next(1 << 20)
	if err != nil || !last {
		t.Fatal(err, last)
	}
	return &store.SnapshotChunk{ID: 1 << 40, Header: rd.SnapshotHeader, Data: data, Last: true}
}

// A replica that was removed stays so: a snapshot for it that was long on its way is
// refused, and so are messages; only one with a higher identity may come. What it held is
// gone, but for the tombstone.
func TestRemovedStaysRemoved(t *testing.T) {
	w := newWorld(t, map[string]int64{"replicagc.interval": int64(time.Second)}, nil)
	late := snapshotOf(t, w.node(1), 2, 3)
	changed(w, "a", on(4, kv.RoleVoter), on(3, kv.RoleNone))
	s := w.node(3).server.Store()
	w.until(time.Minute, "n3 keeps its replica", func() bool { return s.Replica(2) == nil })
	for _, sp := range []keys.Span{keys.RangeIDReplicatedSpan(2), keys.RangeIDUnreplicatedSpan(2), replica.ReplicatedSpans(late.Header.Desc)[2]} {
		it := w.node(3).server.Engine().NewIter(sp.Key, sp.EndKey)
		for ok := it.First(); ok; ok = it.Next() {
			if !keys.Key(it.Key()).Equal(keys.TombstoneKey(2)) {
				t.Errorf("n3 still has %s", keys.Key(it.Key()))
			}
		}
		it.Close()
	}
	if reply := s.HandleSnapshot(nil, late); reply.Accepted || !strings.Contains(reply.Reason, "was removed") {
		t.Errorf("the late snapshot is answered with %+v", reply)
	}
	s.HandleRaft(&store.RaftBatch{From: 1, Messages: []replica.Message{{RangeID: 2, From: late.Header.From, To: late.Header.To,
		Raft: raftpb.Message{Type: raftpb.MsgHeartbeat, From: 1, To: 3, Term: 99}}}})
	w.run(time.Second)
	if r := s.Replica(2); r != nil {
		t.Errorf("n3 has %s again", r)
	}
	if n := w.sim.ProbeCount("store: message to a replica that was removed"); n == 0 {
		t.Error("the message to the removed replica was answered")
	}
	changed(w, "a", on(3, kv.RoleVoter))
	if r := s.Replica(2); r == nil || r.Self().ReplicaID <= 3 {
		t.Errorf("n3 does not come back: %v", r)
	}
}

// A store that finds its replica removed, and another one added here since, lets that come.
func TestSuccessorMayCome(t *testing.T) {
	w := newWorld(t, map[string]int64{"replicagc.interval": int64(time.Hour)}, nil)
	w.lease(1, 2) // n3 asks the index before the leader of r2 reaches it
	w.lease(2, 1)
	cut := w.net.Cut([]string{endpoint(1)}, []string{endpoint(3)}, network.Drop)
	changed(w, "a", on(3, kv.RoleNone))
	n, back := w.node(5), false
	n.proc.Go("change", func(t env.Task) {
		_, err := n.db.Batch(t, kv.Header{}, &kv.AdminChangeReplicasRequest{Key: dialogueKey("a"), Changes: []kv.ReplicaChange{on(3, kv.RoleVoter)}})
		back = err == nil
	})
	w.until(time.Minute, "n3 is not to come back", func() bool {
		_, ok := w.node(1).server.Store().Replica(2).Desc().Replica(3)
		return ok
	})
	s := w.node(3).server.Store()
	s.Suspect(s.Replica(2))
	w.until(time.Minute, "n3 keeps its replica", func() bool { return s.Replica(2) == nil })
	cut.Heal()
	w.until(time.Minute, "n3 does not come back", func() bool { return back })
}

// A quiesced leader is cut off while its range removes it. Its replica goes when its keys are needed.
func TestRemovedInItsSleep(t *testing.T) {
	w := newWorld(t, map[string]int64{"replicagc.interval": int64(time.Second), "raft.quiesce.ticks": 6, "lease.duration": int64(2 * time.Second)}, nil)
	old := w.node(1).server.Store().Replica(2)
	w.until(time.Minute, "r2 does not go to sleep", old.Quiesced)
	others := []string{endpoint(2), endpoint(3), endpoint(4), endpoint(5)}
	cuts := []network.Effect{w.net.Cut([]string{endpoint(1)}, others, network.Drop), w.net.Cut(others, []string{endpoint(1)}, network.Drop)}
	w.run(10 * time.Second)
	changed(w, "a", on(1, kv.RoleNone))
	w.run(10 * time.Second) // what was sent to n1 is given up
	for _, c := range cuts {
		c.Heal()
	}
	w.run(10 * time.Second)
	at := dialogueKey("c")
	if err := asked(w, &kv.AdminSplitRequest{Key: at, SplitKey: at}); err != nil {
		t.Fatal(err)
	}
	changed(w, "c", on(1, kv.RoleVoter))
	if !old.Gone() {
		t.Errorf("n1 keeps %s", old)
	}
}

// A request that waits for a lock at a replica fails with RangeNotFound when the replica is removed.
func TestRemovalEndsWaitingRequest(t *testing.T) {
	w := newWorld(t, nil, nil)
	n, key := w.node(1), dialogueKey("a")
	r := n.server.Store().Replica(2)
	var br *kv.BatchResponse
	n.proc.Go("client", func(task env.Task) {
		tx, err := n.db.Begin(task, kv.TxnOptions{})
		if err == nil {
			err = tx.Put(task, key, []byte("1"))
		}
		if err != nil {
			t.Error(err)
		}
		br = r.Send(task, &kv.BatchRequest{Header: kv.Header{RangeID: 2}, Requests: []kv.Request{&kv.GetRequest{Key: key}}})
	})
	if w.run(time.Second); br != nil {
		t.Fatalf("the read did not wait for the lock: %v", br.Err)
	}
	r.Remove(9)
	w.until(time.Second, "the read still waits", func() bool { return br != nil })
	if br.Err == nil || br.Err.Kind != kv.RangeNotFound {
		t.Errorf("got %v, want %s", br.Err, kv.RangeNotFound)
	}
}

// A request to a replica that was removed fails with RangeNotFound.
func TestRemovedAnswers(t *testing.T) {
	w := newWorld(t, nil, nil)
	n := w.node(3)
	r := n.server.Store().Replica(2)
	changed(w, "a", on(3, kv.RoleNone))
	if !r.Gone() {
		r.Remove(9)
	}
	ask := func(send func(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse) kv.ErrorKind {
		var br *kv.BatchResponse
		n.proc.Go("ask", func(t env.Task) {
			br = send(t, &kv.BatchRequest{Header: kv.Header{RangeID: 2}, Requests: []kv.Request{&kv.GetRequest{Key: dialogueKey("a")}}})
		})
		w.until(time.Minute, "no answer", func() bool { return br != nil })
		if br.Err == nil {
			return 0
		}
		return br.Err.Kind
	}
	if kind := ask(n.server.Store().Send); kind != kv.RangeNotFound {
		t.Errorf("the store answers %s", kind)
	}
	if kind := ask(r.Send); kind != kv.RangeNotFound {
		t.Errorf("the replica answers %s", kind)
	}
}

// A change of configuration in the log is written together with the commit index: a
// replica that has it knows, after a restart too, that the change before it has happened.
func TestConfChangeWithCommit(t *testing.T) {
	w := newWorld(t, nil, nil)
	changed(w, "a", on(4, kv.RoleNonVoter))
	first := w.node(1).server.Store().Replica(2).State().AppliedIndex
	changed(w, "a", on(5, kv.RoleNonVoter))
	w.run(time.Second)
	for _, id := range []kv.NodeID{1, 2, 3} {
		v, _, err := w.node(id).server.Engine().Get(keys.HardStateKey(2))
		if err != nil {
			t.Fatal(err)
		}
		rd := codec.MakeReader(v)
		if _, _, commit := rd.Uvarint(), rd.Uvarint(), rd.Uvarint(); commit < first {
			t.Errorf("n%d has commit %d on disk, and the entry of a change that was made when %d had applied", id, commit, first)
		}
	}
	w.wantProbes(rules.CommitIndexLogged)
}

// A copy that does not vote goes when the one in its place has arrived, and stays if that never
// comes: it may be the only one in its region.
func TestNonVoterWaitsForTheNext(t *testing.T) {
	w := newWorld(t, nil, nil)
	changed(w, "a", on(4, kv.RoleNonVoter))
	w.node(5).kill()
	var failed error
	w.node(1).proc.Go("change", func(t env.Task) {
		_, err := w.node(1).db.Batch(t, kv.Header{}, &kv.AdminChangeReplicasRequest{Key: dialogueKey("a"),
			Changes: []kv.ReplicaChange{on(5, kv.RoleNonVoter), on(4, kv.RoleNone)}})
		failed = err
	})
	w.until(time.Minute, "no answer", func() bool { return failed != nil })
	if d := w.node(1).server.Store().Replica(2).Desc(); len(d.Replicas) != 4 || d.Replicas[3].NodeID != 4 {
		t.Errorf("%s after %v", d, failed)
	}
	w.node(5).boot()
	w.until(time.Minute, "n5 does not start", func() bool { return w.node(5).server != nil })
	changed(w, "a", on(5, kv.RoleNonVoter), on(4, kv.RoleNone))
	if d := w.node(1).server.Store().Replica(2).Desc(); len(d.Replicas) != 4 || d.Replicas[3].NodeID != 5 {
		t.Errorf("%s in the end", d)
	}
}

// The right side of a split that this store has not applied yet may have removed its
// replica here, and added another. The split then does not begin the one that was removed.
func TestStillborn(t *testing.T) {
	w := newWorld(t, map[string]int64{"replicagc.interval": int64(time.Second)}, nil)
	w.lease(1, 1) // the index is not on the other side
	cut := w.net.Cut([]string{endpoint(1), endpoint(2)}, []string{endpoint(3)}, network.Drop)
	split := false
	n := w.node(5)
	n.proc.Go("split", func(t env.Task) {
		_, err := n.db.Batch(t, kv.Header{}, &kv.AdminSplitRequest{Key: dialogueKey("c"), SplitKey: dialogueKey("c")})
		split = err == nil
	})
	w.until(time.Minute, "no split", func() bool { return split })
	right := w.node(1).server.Store().Replica(4)
	if right == nil {
		t.Fatal("r4 has not begun")
	}
	changed(w, "c", on(3, kv.RoleNone))
	to := kv.ReplicaDescriptor{NodeID: 3, StoreID: 3, ReplicaID: right.Desc().NextReplicaID, Type: kv.Learner}
	w.node(3).server.Store().HandleRaft(&store.RaftBatch{From: 1, Messages: []replica.Message{{RangeID: 4, From: right.Self(), To: to,
		Raft: raftpb.Message{Type: raftpb.MsgHeartbeat, From: 1, To: uint64(to.ReplicaID), Term: 99}}}})
	cut.Heal()
	w.until(time.Minute, "n3 does not apply the split", func() bool {
		return w.node(3).server.Store().Replica(2).Desc().EndKey.Equal(dialogueKey("c"))
	})
	if r := w.node(3).server.Store().Replica(4); r != nil {
		t.Errorf("the split has begun %s", r)
	}
	changed(w, "c", on(3, kv.RoleVoter))
	if r := w.node(3).server.Store().Replica(4); r == nil || r.Self().ReplicaID < to.ReplicaID {
		t.Errorf("n3 has %v of the right side", r)
	}
	w.wantProbes("replica: split without a right side, which was removed before")
}

// A restarted node finds the first range after it has left all of its initial nodes. Only gossip
// has its location, and a long time to live of the sentinel must not delay that.
func TestFirstRangeIsFound(t *testing.T) {
	w := newWorld(t, map[string]int64{loudKnob: 1, "replicagc.interval": int64(time.Second), "gossip.sentinel_ttl": int64(2 * time.Minute)}, nil)
	done := false
	n := w.node(5)
	n.proc.Go("change", func(t env.Task) {
		q := &kv.AdminChangeReplicasRequest{Key: keys.Meta2, Changes: []kv.ReplicaChange{on(4, kv.RoleVoter), on(5, kv.RoleVoter),
			on(1, kv.RoleNone), on(2, kv.RoleNone), on(3, kv.RoleNone)}}
		for !done {
			_, err := n.db.Batch(t, kv.Header{}, q)
			done = err == nil
		}
	})
	w.until(time.Minute, "the first range does not move", func() bool { return done })
	for _, n := range w.nodes[:replicas] {
		w.until(time.Minute, "a node keeps its replica", func() bool { return n.server.Store().Replica(1) == nil })
	}
	changed(w, "a", on(4, kv.RoleVoter)) // syncs what n3 has done, too
	w.run(time.Second)
	w.node(3).kill()
	w.node(3).boot()
	w.until(time.Minute, "n3 does not start", func() bool { return w.node(3).server != nil })
	w.run(10 * time.Second) // a peer tells
	found := false
	w.node(3).proc.Go("look", func(t env.Task) {
		_, err := w.node(3).db.Get(t, dialogueKey("a"))
		found = err == nil
	})
	w.until(5*time.Second, "n3 finds nothing", func() bool { return found })
}

// A lock that a dead coordinator has left on the index does not keep a replica in its place
// that was removed: to whoever reads past locks the index shows what was before.
func TestRemovedThoughTheIndexIsLocked(t *testing.T) {
	w := newWorld(t, map[string]int64{"replicagc.interval": int64(2 * time.Second)}, nil)
	w.lease(1, 2) // the index is not where the coordinator is
	w.lease(2, 1)
	cut := w.net.Cut([]string{endpoint(1), endpoint(2)}, []string{endpoint(3)}, network.Drop)
	n := w.node(5)
	n.proc.Go("change", func(t env.Task) {
		_, _ = n.db.Batch(t, kv.Header{}, &kv.AdminChangeReplicasRequest{Key: dialogueKey("a"), Changes: []kv.ReplicaChange{on(3, kv.RoleNone)}})
	})
	w.until(time.Minute, "n3 is not removed", func() bool {
		_, ok := w.node(1).server.Store().Replica(2).Desc().Replica(3)
		return !ok
	})
	w.node(1).kill()
	meta := keys.Meta2Key(dialogueKey("m"))
	if _, err := mvcc.Get(w.node(2).server.Engine(), meta, hlc.Max, mvcc.ReadOptions{}); err == nil {
		t.Fatalf("the coordinator left no intent at %s", meta)
	}
	cut.Heal()
	w.node(1).boot()
	w.until(time.Minute, "n3 keeps its replica", func() bool { return w.node(3).server.Store().Replica(2) == nil })
}

// What a change has left behind in the index is resolved before the range there changes again,
// though the new change writes other entries.
func TestIndexIsClearedBeforeAChange(t *testing.T) {
	w := newWorld(t, loud, nil)
	left := keys.Meta2Key(dialogueKey("c"))
	row := func() (there bool) {
		done := false
		w.node(5).server.env.Go("test", func(task env.Task) {
			br, err := w.node(5).db.Batch(task, kv.Header{WaitPolicy: kv.WaitProvisional}, &kv.GetRequest{Key: left})
			if err != nil {
				t.Error(err)
			} else {
				there = br.Responses[0].(*kv.GetResponse).Exists
			}
			done = true
		})
		w.until(time.Minute, "no answer", func() bool { return done })
		return there
	}
	w.node(4).server.env.Go("test", func(task env.Task) {
		_ = w.node(4).db.Txn(task, func(tx *kv.TxnHandle) error {
			if err := tx.Put(task, left, []byte("half a change")); err != nil {
				t.Error(err)
			}
			return task.Sleep(time.Hour)
		})
	})
	w.run(5 * time.Second)
	w.node(4).kill()
	w.run(10 * time.Second)
	if !row() {
		t.Fatal("nothing was left behind")
	}
	w.node(1).server.env.Go("test", func(task env.Task) {
		k := dialogueKey("f")
		if _, err := w.node(1).db.Batch(task, kv.Header{}, &kv.AdminSplitRequest{Key: k, SplitKey: k}); err != nil {
			t.Error(err)
		}
	})
	w.run(10 * time.Second)
	if row() {
		t.Error("what was left behind is still there after a split")
	}
}

// A removed replica is deleted long before the periodic scan reaches it. The leader notifies it of
// the removal; if it is down then, its former peers do so when it asks for their votes.
func TestRemovedReplicaIsNotified(t *testing.T) {
	for _, down := range []bool{false, true} {
		w := newWorld(t, map[string]int64{"replicagc.interval": int64(24 * time.Hour)}, nil)
		w.lease(1, 1) // the index stays available without n3
		n := w.node(3)
		if down {
			n.kill()
		}
		changed(w, "a", on(3, kv.RoleNone))
		if down {
			w.run(10 * time.Second) // until the leader's notification is dropped
			n.boot()
		}
		w.until(20*time.Second, "n3 does not delete its replica", func() bool { return n.server != nil && n.server.Store().Replica(2) == nil })
	}
}

// A voter is not removed if the remaining ones have no quorum, even if one of them has only just
// stopped answering and still counts as live.
func TestRemovalKeepsQuorum(t *testing.T) {
	w := newWorld(t, nil, nil)
	w.lease(1, 1)
	w.lease(2, 1)
	w.run(time.Second)
	w.node(3).kill()
	var br *kv.BatchResponse
	n := w.node(1)
	n.proc.Go("change", func(task env.Task) {
		// A router would retry the refusal until it times out, and hide the reason.
		br = n.server.Store().Send(task, &kv.BatchRequest{Header: kv.Header{RangeID: 2},
			Requests: []kv.Request{&kv.AdminChangeReplicasRequest{Key: dialogueKey("a"), Changes: []kv.ReplicaChange{on(2, kv.RoleNone)}}}})
	})
	w.until(time.Minute, "the change does not end", func() bool { return br != nil })
	if br.Err == nil || !strings.Contains(br.Err.Error(), "future voters") {
		t.Errorf("got %v, want a failure to reach a majority of the future voters", br.Err)
	}
	if desc := n.server.Store().Replica(2).Desc(); desc.Generation != 1 {
		t.Errorf("the range has changed to %s", desc)
	}
}
