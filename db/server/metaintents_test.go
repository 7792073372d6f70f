package server

import (
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/store"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// runTaskOn runs fn as a task of a node. The test fails if fn returns an error, or has not returned
// after five seconds.
func runTaskOn(n *node, what string, fn func(t env.Task) error) {
	n.w.tb.Helper()
	var done env.Promise[struct{}]
	n.proc.Go("test", func(t env.Task) { done.Resolve(struct{}{}, fn(t)) })
	n.w.until(5*time.Second, what+" does not finish", done.Ready)
	if _, err := done.Value(); err != nil {
		n.w.tb.Fatalf("%s: %v", what, err)
	}
}

// beginWithIntents starts a transaction on a node, and leaves it open with an intent on each key.
// The intents repeat the committed values. The transaction record is at the first key.
func beginWithIntents(n *node, locked ...keys.Key) (tx *kv.TxnHandle) {
	n.w.tb.Helper()
	runTaskOn(n, "writing intents", func(t env.Task) (err error) {
		if tx, err = n.db.Begin(t, kv.TxnOptions{}); err != nil {
			return err
		}
		for _, k := range locked {
			v, err := tx.Get(t, k)
			if err != nil {
				return err
			}
			if err := tx.Put(t, k, v.Bytes); err != nil {
				return err
			}
		}
		return nil
	})
	n.w.run(100 * time.Millisecond) // the writes are pipelined
	return tx
}

// newStaleReplica returns a world in which n3 can read the meta range, but gets no messages from the
// leader of r2. Replica GC looks only at suspects, and only readers resolve the intents that a
// finished transaction has in other ranges, as if its cleanup had been lost in a crash.
func newStaleReplica(t *testing.T) (*world, *store.Store) {
	w := newWorld(t, map[string]int64{"replicagc.interval": int64(24 * time.Hour), "txn.cleanup.delay": int64(time.Hour),
		"raft.election.ticks": 12}, nil) // n3 would learn of its removal when it campaigns
	w.lease(1, 2)
	w.lease(2, 1)
	w.net.Cut([]string{endpoint(1)}, []string{endpoint(3)}, network.Drop)
	return w, w.node(3).server.Store()
}

// splitHalfResolved splits r2 and resolves only the meta record of the right side. A lookup of the
// left side that ignores intents then returns the right side. So does a scan of several meta ranges
// during which the split commits.
func splitHalfResolved(w *world) {
	w.tb.Helper()
	at := dialogueKey("c")
	for _, q := range []kv.Request{&kv.AdminSplitRequest{Key: at, SplitKey: at}, &kv.GetRequest{Key: keys.Meta2Key(dialogueKey("m"))}} {
		if err := asked(w, q); err != nil {
			w.tb.Fatal(err)
		}
	}
	n, span := w.node(5), keys.Span{Key: keys.Meta2Key(at), EndKey: keys.Meta2End}
	var rows []kv.KeyValue
	runTaskOn(n, "scanning the meta range", func(t env.Task) error {
		br, err := n.db.Batch(t, kv.Header{MaxKeys: 1, WaitPolicy: kv.WaitCommitted}, &kv.ScanRequest{Key: span.Key, EndKey: span.EndKey})
		if err == nil {
			rows, _ = kv.ScanResult(br.Responses[0])
		}
		return err
	})
	if d, err := kv.ParseDescriptor(rows[0].Value); err != nil || !d.StartKey.Equal(at) {
		w.tb.Fatalf("the first committed meta record is %v (error %v), want the right side", d, err)
	}
}

// Replica GC resolves an abandoned intent that hides the meta record of a removed replica's range.
func TestReplicaGCResolvesAbandonedMetaIntent(t *testing.T) {
	w, s := newStaleReplica(t)
	changed(w, "a", on(3, kv.RoleNone))
	splitHalfResolved(w)
	r := s.Replica(2)
	if r == nil {
		t.Fatal("n3 removed its replica before the split")
	}
	s.Suspect(r)
	w.until(5*time.Second, "n3 does not delete its removed replica", r.Gone)
}

// If a lookup returns only the right side of a split, replica GC must not conclude that the left side
// was merged away.
func TestReplicaGCIgnoresDescriptorOfOtherKeys(t *testing.T) {
	w, s := newStaleReplica(t)
	splitHalfResolved(w)
	r := s.Replica(2)
	if r.Desc().Generation != 1 {
		t.Fatalf("n3 has applied the split: %s", r.Desc())
	}
	s.Suspect(r)
	if w.run(time.Second); r.Gone() {
		t.Fatal("n3 deleted a replica that is still a member of r2")
	}
	var left *kv.GetResponse
	n := w.node(5)
	runTaskOn(n, "reading the meta record", func(t env.Task) error {
		br, err := n.db.Batch(t, kv.Header{WaitPolicy: kv.WaitCommitted}, &kv.GetRequest{Key: keys.Meta2Key(dialogueKey("c"))})
		if err == nil {
			left = br.Responses[0].(*kv.GetResponse)
		}
		return err
	})
	if !left.Exists {
		t.Error("replica GC did not resolve the meta record of the left side")
	}
}

// Replica GC does not wait for the intents of an open merge. The merge may itself be waiting for a
// replica whose snapshot is refused until the removed replica is gone.
func TestReplicaGCDoesNotWaitForMerge(t *testing.T) {
	w, s := newStaleReplica(t)
	changed(w, "a", on(3, kv.RoleNone))
	meta := keys.Meta2Key(dialogueKey("m"))
	if err := asked(w, &kv.GetRequest{Key: meta}); err != nil { // resolves the intent of the removal
		t.Fatal(err)
	}
	merge := beginWithIntents(w.node(4), keys.RangeDescriptorKey(keys.ClientStart), meta)
	r := s.Replica(2)
	if r == nil {
		t.Fatal("n3 removed its replica before the merge began")
	}
	s.Suspect(r)
	w.until(time.Second, "n3 does not delete its removed replica", r.Gone)

	// For a replica of a range that was merged away, GC also reads the left neighbour's descriptor.
	n := w.node(2)
	runTaskOn(n, "AwaitsMerge", func(task env.Task) error {
		if awaits, err := n.server.Store().AwaitsMerge(task, n.server.Store().Replica(3)); awaits || err != nil {
			t.Errorf("AwaitsMerge returned %t, %v", awaits, err)
		}
		return nil
	})
	runTaskOn(w.node(4), "the transaction that held the intents", merge.Commit)
}

// The frozen right side of an aborted merge looks itself up in the meta range before it thaws. It
// must not wait for an intent there, whose transaction record may be in the frozen range.
func TestFrozenRangeDoesNotWaitForMetaIntent(t *testing.T) {
	w := newWorld(t, nil, nil)
	n, right := w.node(4), w.descs[2]
	change := beginWithIntents(n, dialogueKey("x"), keys.Meta2Key(right.EndKey))
	merge := beginWithIntents(n, dialogueKey("a"))
	runTaskOn(n, "the aborted merge", func(t env.Task) error {
		defer merge.Rollback(t)
		if _, err := merge.Del(t, keys.RangeDescriptorKey(right.StartKey)); err != nil {
			return err
		}
		_, err := n.db.Batch(t, kv.Header{}, &kv.SubsumeRequest{Right: *right, Txn: merge.Txn().TxnMeta})
		return err
	})
	w.until(10*time.Second, "r3 does not look up the outcome", func() bool { return w.sim.ProbeCount(rules.MergeOutcomeLookedUp) > 0 })
	runTaskOn(n, "the transaction with its record in the frozen range", change.Commit)
}

// A merge refreshes its reads while its right side is frozen. It must not ask about a lock whose
// transaction record is in that range.
func TestRefreshOfMergeDoesNotWaitForFrozenRange(t *testing.T) {
	w := newWorld(t, nil, nil)
	n, left, right := w.node(4), w.descs[1], w.descs[2]
	locked := keys.Meta2Key(right.EndKey)
	beginWithIntents(n, dialogueKey("x"), locked)
	merge := beginWithIntents(n, keys.RangeDescriptorKey(left.StartKey))
	runTaskOn(n, "the merge", func(task env.Task) error {
		if _, err := merge.Del(task, keys.RangeDescriptorKey(right.StartKey)); err != nil {
			return err
		}
		if _, err := n.db.Batch(task, kv.Header{}, &kv.SubsumeRequest{Right: *right, Txn: merge.Txn().TxnMeta}); err != nil {
			return err
		}
		_, err := n.db.Batch(task, kv.Header{Txn: merge.Txn()}, &kv.RefreshRequest{Key: locked, RefreshFrom: merge.Txn().MinTS})
		if err == nil || kv.AsError(err).Kind != kv.LockConflict {
			t.Errorf("the refresh returned %v, want a lock conflict", err)
		}
		return nil
	})
}
