package store

import (
	"strconv"
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// The target of a transfer misses the log entry, and learns of its lease from a snapshot.
func TestLeaseFromSnapshotProtectsEarlierReads(t *testing.T) {
	r := newRules(t, 3, nil)
	r.run(100 * time.Millisecond)
	next, writer, reader := r.follower(), r.begin(r.now()), r.begin(r.now())
	r.ok(reader, get("k"))
	r.hold = func(_, to kv.NodeID, m *replica.Message) bool { return to == next.id && m.Raft.Type == raftpb.MsgApp }
	r.ok(nil, &kv.TransferLeaseRequest{Key: key("a"), Target: kv.StoreID(next.id)})
	r.at.startSnapshot(next)
	r.until(time.Second, next.store.Replica(1).HoldsLease)
	r.hold, r.at = nil, next
	if r.ok(writer, write(1, "k", "v")); writer.WriteTS.LessEq(reader.ReadTS) {
		t.Errorf("wrote at %s, below the read at %s", writer.WriteTS, reader.ReadTS)
	}
}

// The old leader has cached an uncommitted entry of its own term at the index of the snapshot.
func TestSnapshotOverUncommittedTailAcceptsAppends(t *testing.T) {
	r := newRules(t, 3, nil)
	old := r.at
	r.isolate(old, true)
	for i := range 30 {
		old.send(0, put(strconv.Itoa(i), "v"))
	}
	r.run(8 * time.Second) // until the lease has expired
	r.want("error", r.onOthers(old, put("k", "v")).Err, nil)
	r.at = r.holder()
	leader, follower := r.at.store.Replica(1), old.store.Replica(1)
	r.at.proc.Go("truncate", func(task env.Task) {
		if err := leader.TruncateLog(task); err != nil {
			t.Error(err)
		}
	})
	r.run(time.Second)
	r.isolate(old, false)
	r.until(10*time.Second, func() bool { return r.sim.ProbeCount("replica: snapshot installed, before sync") > 0 })
	r.ok(nil, put("k", "w"))
	applied := leader.State().AppliedIndex
	r.run(2 * time.Second)
	if got := follower.State().AppliedIndex; got < applied {
		t.Errorf("the follower is stuck at index %d of %d", got, applied)
	}
}

// A pusher that is notified of a commit resolves the intent as committed. Here the commit's proposal is
// lost, and its second copy is rejected, because a later command has closed its timestamp.
func TestRejectedCommitIsNotReportedToPushers(t *testing.T) {
	r := newRules(t, 3, map[string]int64{"txn.expiration": int64(30 * time.Second), "closed.lag": int64(500 * time.Millisecond)})
	txn := r.begin(r.now())
	r.ok(txn, write(1, "k", "v"))
	r.ok(txn, r.heartbeat())
	push := r.at.ask(kv.Header{RangeID: 1}, &kv.PushTxnRequest{Key: txn.Key, Pushee: txn.TxnMeta, Type: kv.PushAbort})
	r.run(10 * time.Millisecond)
	dropping := r.at.machine.Buggify(env.BuggifyPrefix+"drop-proposal", 1_000_000)
	var commit *kv.BatchResponse
	r.at.proc.Go("commit", func(task env.Task) {
		commit = r.at.store.Send(task, &kv.BatchRequest{Header: kv.Header{RangeID: 1, Txn: txn}, Requests: []kv.Request{write(2, "l", "v"), end(3, "k", "l")}})
	})
	r.run(600 * time.Millisecond)
	dropping.Heal()
	r.ok(nil, put("m", "v"))
	r.run(5 * time.Second)
	if commit == nil || commit.Err == nil || !commit.Err.Retryable() {
		t.Fatalf("the commit returned %+v, want a retry", commit)
	}
	if push.Ready() {
		br, _ := push.Value()
		t.Errorf("the push of a pending transaction returned %+v", br)
	}
}

// A leader loses its quorum with an increment in its log, and is elected again. It proposes the increment
// once more, and both copies commit.
func TestProposalOfReelectedLeaderAppliesOnce(t *testing.T) {
	r := newRules(t, 3, nil)
	leader := r.at
	r.run(100 * time.Millisecond)
	r.hold = func(from, _ kv.NodeID, m *replica.Message) bool {
		return from != leader.id && m.Raft.Type == raftpb.MsgPreVote
	}
	r.isolate(leader, true)
	response := leader.send(0, inc("n"))
	r.until(20*time.Second, response.Ready) // it has stepped down
	r.isolate(leader, false)
	r.until(20*time.Second, leader.store.Replica(1).HoldsLease)
	r.want("the next increment", r.ok(nil, inc("n")).Responses[0].(*kv.IncrementResponse).Value, int64(2))
}

// The right side's timestamp cache would miss a read that the left side serves after the split.
func TestReadQueuedBehindSplitIsRedirected(t *testing.T) {
	r := newRules(t, 3, nil)
	left := r.at.store.Replica(1)
	var last *kv.BatchResponse
	reader := r.at.proc.Go("reader", func(task env.Task) {
		for task.Sleep(10*time.Microsecond) == nil && left.Desc().ContainsKey(key("x")) {
			last = left.Send(task, &kv.BatchRequest{Header: kv.Header{RangeID: 1}, Requests: []kv.Request{get("x")}})
		}
	})
	r.divide("m", 8)
	r.until(time.Second, reader.Done)
	if last.Err == nil || last.Err.Kind != kv.RangeKeyMismatch {
		t.Errorf("the left side returned %v for a key of the right side, want RangeKeyMismatch", last.Err)
	}
}

// A leaseholder that misses a split gets the right side from a snapshot, with its own lease and without
// its timestamp cache. Reads under that lease may be up to the maximum offset ahead of the clock.
func TestLeaseWithoutCacheProtectsReadsAheadOfClock(t *testing.T) {
	r := newRules(t, 3, nil)
	r.run(time.Second)
	lease := r.loseTimestampCache()
	if floor, _ := r.at.store.Replica(1).CachedRead(keys.Span{Key: key("k")}); floor.Less(lease.Start.Add(maxOffset)) {
		t.Errorf("a lease that starts at %s allows writes above %s", lease.Start, floor)
	}
}

// A transaction that has written to a global table reads further ahead than the maximum offset, also
// on a node that has no replica of that table.
func TestLeaseWithoutCacheProtectsReadsOfGlobalWriters(t *testing.T) {
	r := newRules(t, 1, map[string]int64{"raft.tick": int64(50 * time.Millisecond)})
	r.run(time.Second)
	readAt := r.at.clock.NextBound(maxOffset)
	r.ok(r.begin(readAt), get("k"))
	if lease := r.loseTimestampCache(); !r.at.clock.NextBound(0).Less(readAt) {
		t.Fatalf("%s has begun too late to test anything about %s", lease, readAt)
	}
	if at := r.ok(r.begin(r.at.clock.Now()), put("k", "v")).Txn.WriteTS; at.LessEq(readAt) {
		t.Errorf("a write at %s invalidates the read at %s", at, readAt)
	}
}

// loseTimestampCache reloads the leaseholder's replica, and returns the lease that it then acquires.
func (r *ruleCluster) loseTimestampCache() kv.Lease {
	s := r.at.store
	old := s.Replica(1)
	r.at.proc.Go("reload", func(env.Task) { // as snapshots.create does
		s.drop(old)
		loaded, err := replica.Load(&s.rcfg, old.Desc())
		if err != nil {
			r.t.Error(err)
			return
		}
		s.add(loaded)
	})
	r.run(time.Millisecond)
	r.until(10*time.Second, s.Replica(1).HoldsLease)
	r.ok(nil, get("other"))
	lease := s.Replica(1).State().Lease
	if lease.Sequence == old.State().Lease.Sequence {
		r.t.Fatal("the replica has kept its lease")
	}
	return lease
}
