package server

import (
	"errors"
	"testing"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
	"simulacrum/sim/network"
)

// The tests in this file cover mechanisms in which CockroachDB has published bugs.

// mustSend sends one request through n's router, and fails the test if it returns an error.
func (n *node) mustSend(h kv.Header, q kv.Request) (br *kv.BatchResponse) {
	n.w.tb.Helper()
	n.runClient(func(task env.Task) (err error) {
		br, err = n.db.Batch(task, h, q)
		return err
	})
	return br
}

// mustBegin starts a transaction that n coordinates.
func (n *node) mustBegin() (tx *kv.TxnHandle) {
	n.runClient(func(task env.Task) (err error) {
		tx, err = n.db.Begin(task, kv.TxnOptions{})
		return err
	})
	return tx
}

// n3 refuses snapshots for a minute. Raft sends another one only if it learns of the failure.
func TestFollowerCatchesUpAfterFailedSnapshot(t *testing.T) {
	w := newLagging(t, 2, 0)
	applied := w.node(1).server.Store().Replica(2).State().AppliedIndex
	follower := w.node(3).server.Store().Replica(2)
	w.until(3*time.Minute, "n3 does not catch up", func() bool { return follower.State().AppliedIndex >= applied })
}

// n3 holds the right side's lease, and loses its left replica before that applies the merge.
func TestOrphanOfMergeDoesNotBlockSnapshots(t *testing.T) {
	w := newLagging(t, 3, 0)
	w.node(5).mustSend(kv.Header{}, &kv.AdminMergeRequest{Key: dialogueKey("a")})
	w.until(10*time.Second, "n3 does not learn of the merge", w.node(3).server.Store().Replica(3).Merged)
	changed(w, "a", on(3, kv.RoleNone))
	w.run(time.Minute) // until n3 accepts snapshots again
	changed(w, "a", on(3, kv.RoleVoter))
}

// A partitioned leaseholder evaluates a commit, and a reader aborts the transaction under the next lease.
func TestRejectedCommitResolvesNoIntents(t *testing.T) {
	w := newWorld(t, nil, nil)
	n1, a, m := w.node(1), dialogueKey("a"), dialogueKey("m")
	now := n1.server.clock.Now()
	txn := kv.NewTxn(kv.TxnID{1}, "T1", 5, now, now.Add(maxOffset))
	txn.Key = a
	send := func(n *node, id kv.RangeID, q kv.Request) env.Task {
		return n.proc.Go("client", func(task env.Task) {
			br := n.server.Store().Send(task, &kv.BatchRequest{Header: kv.Header{RangeID: id, Txn: txn}, Requests: []kv.Request{q}})
			if wantErr := q.Method() == kv.EndTxn; (br.Err != nil) != wantErr {
				t.Errorf("%s returned %v", q.Method(), br.Err)
			}
		})
	}
	exists := func(k keys.Key) bool {
		return w.node(5).mustSend(kv.Header{}, &kv.GetRequest{Key: k}).Responses[0].(*kv.GetResponse).Exists
	}
	send(n1, 2, &kv.PutRequest{RequestHeader: kv.RequestHeader{Sequence: 1}, Key: a, Value: []byte("1")})
	send(w.node(2), 3, &kv.PutRequest{RequestHeader: kv.RequestHeader{Sequence: 2}, Key: m, Value: []byte("1")})
	w.run(100 * time.Millisecond)

	cut := w.net.Cut([]string{"n1"}, []string{"n2", "n3"}, network.Drop)
	commit := send(n1, 2, &kv.EndTxnRequest{RequestHeader: kv.RequestHeader{Sequence: 3}, Key: a, Commit: true, LockSpans: []keys.Span{{Key: a}, {Key: m}}})
	w.run(25 * time.Second) // until the lease has expired
	if exists(a) {
		t.Fatal("the transaction committed without a quorum")
	}
	cut.Heal()
	w.until(time.Minute, "the commit does not return", commit.Done)
	w.run(10 * time.Second)
	if exists(m) {
		t.Error("the transaction is aborted, but its write to the other range is committed")
	}
}

// n1 serves a read in the future and transfers the lease to n2, which resigns. The next lease starts below the read.
func TestFutureReadSurvivesTransferAndResignation(t *testing.T) {
	w := newFailoverWorld(t)
	readTS, key := w.readAhead("a"), dialogueKey("a")
	w.node(1).mustSend(kv.Header{}, &kv.TransferLeaseRequest{Key: key, Target: 2})
	second := w.node(2).server.Replica(2)
	w.until(time.Second, "n2 does not lead", second.IsLeader)
	w.node(2).proc.Go("resign", func(env.Task) { second.Resign(second.Desc().Replicas[2]) })
	if written := w.node(3).mustSend(kv.Header{}, &kv.PutRequest{Key: key, Value: []byte("v")}).Timestamp; written.LessEq(readTS) {
		t.Errorf("wrote at %s, but the key was read as absent at %s", written, readTS)
	}
}

// GC removes a value and its tombstone, so that nothing shows that the read is out of date.
func TestRefreshFailsAfterDeletionIsCollected(t *testing.T) {
	w := newWorld(t, nil, nil)
	n, a, m := w.node(4), dialogueKey("a"), dialogueKey("m")
	n.mustSend(kv.Header{}, &kv.PutRequest{Key: a, Value: []byte("1")})
	tx := n.mustBegin()
	n.runClient(func(task env.Task) error {
		_, err := tx.Get(task, a)
		return err
	})
	deleted := n.mustSend(kv.Header{}, &kv.DeleteRequest{Key: a}).Timestamp
	n.mustSend(kv.Header{}, &kv.GCRequest{Key: a, Threshold: deleted})
	n.mustSend(kv.Header{}, &kv.GCRequest{Key: a, Keys: []kv.GCKey{{Key: a, Timestamp: deleted}}})
	n.mustSend(kv.Header{}, &kv.GetRequest{Key: m}) // pushes the write above the deletion
	n.runClient(func(task env.Task) error {
		err := tx.Put(task, m, []byte("1"))
		if err == nil && tx.Commit(task) == nil {
			t.Errorf("committed at %s after reading a value that was deleted at %s", tx.CommitTimestamp(), deleted)
		}
		return err
	})
}

// The locking read meets a newer version and must move up. The read in the other range must move with it.
func TestLockingBatchReadsOneSnapshot(t *testing.T) {
	w := newWorld(t, nil, nil)
	n, a, m := w.node(4), dialogueKey("a"), dialogueKey("m")
	reader := n.mustBegin()
	w.run(2 * maxOffset) // so that the writes are not uncertain
	writer := n.mustBegin()
	n.runClient(func(task env.Task) error {
		return errors.Join(writer.Put(task, a, []byte("1")), writer.Put(task, m, []byte("1")), writer.Commit(task))
	})
	n.runClient(func(task env.Task) error {
		br, err := reader.Batch(task, kv.Header{}, &kv.GetRequest{Key: a}, &kv.GetRequest{Key: m, Locking: kv.Locking{Lock: kv.LockExclusive}})
		if err != nil {
			return err
		}
		if first, second := br.Responses[0].(*kv.GetResponse), br.Responses[1].(*kv.GetResponse); first.Exists != second.Exists {
			t.Errorf("read half of a transaction: a=%q, m=%q", first.Value, second.Value)
		}
		return reader.Commit(task)
	})
}

// heldQueryIntents is a watcher that delays a transaction's own QueryIntent requests until it is released.
type heldQueryIntents struct{ released bool }

func (*heldQueryIntents) sends(_, _ kv.NodeID, _ *kv.BatchRequest) mishap { return noMishap }

func (*heldQueryIntents) answered(_, _ kv.NodeID, _ *kv.BatchRequest, _ *kv.BatchResponse, _ error) {}

func (h *heldQueryIntents) held(ba *kv.BatchRequest) bool {
	return !h.released && ba.Txn != nil && ba.Requests[0].Method() == kv.QueryIntent
}

// Recovery commits a staging transaction and resolves its intents before the coordinator queries them.
func TestParallelCommitRecoveredBeforeQueryIntent(t *testing.T) {
	w := newWorld(t, nil, nil)
	watch := &heldQueryIntents{}
	w.watch = watch
	writer, reader, a, m := w.node(4), w.node(5), dialogueKey("a"), dialogueKey("m")
	tx := writer.mustBegin()
	var commitErr error
	commit := writer.proc.Go("writer", func(task env.Task) {
		commitErr = errors.Join(tx.Put(task, a, []byte("1")), tx.Put(task, m, []byte("1")), tx.Commit(task))
	})
	w.run(300 * time.Millisecond) // until the record is staged
	reader.runClient(func(task env.Task) error {
		return reader.db.TxnWith(task, kv.TxnOptions{Priority: kv.MaxPriority}, func(tx *kv.TxnHandle) error {
			v, err := tx.Get(task, m)
			if err == nil && (string(v.Bytes) != "1" || commit.Done()) {
				return errors.New("recovery did not commit the transaction before its coordinator")
			}
			return err
		})
	})
	watch.released = true
	w.until(time.Minute, "the commit does not return", commit.Done)
	if commitErr != nil {
		t.Errorf("the transaction is committed, but its commit returned: %v", commitErr)
	}
}

func TestSplitInheritsGCThreshold(t *testing.T) {
	n, c := newWorld(t, nil, nil).node(4), dialogueKey("c")
	first := n.mustSend(kv.Header{}, &kv.PutRequest{Key: c, Value: []byte("1")}).Timestamp
	second := n.mustSend(kv.Header{}, &kv.PutRequest{Key: c, Value: []byte("2")}).Timestamp
	n.mustSend(kv.Header{}, &kv.GCRequest{Key: c, Threshold: second})
	n.mustSend(kv.Header{}, &kv.GCRequest{Key: c, Keys: []kv.GCKey{{Key: c, Timestamp: second}}})
	n.mustSend(kv.Header{}, &kv.AdminSplitRequest{Key: c, SplitKey: c})
	n.runClient(func(task env.Task) error {
		if br, err := n.db.Batch(task, kv.Header{Timestamp: first}, &kv.GetRequest{Key: c}); err == nil {
			t.Errorf("the read of a collected version returned %q", br.Responses[0].(*kv.GetResponse).Value)
		}
		return nil
	})
}

// heldRetry is a watcher that delays the writes to a key from refreshed transactions.
type heldRetry struct {
	heldQueryIntents
	key     keys.Key
	readTS  hlc.Timestamp // before the refresh
	holding bool
}

func (h *heldRetry) held(ba *kv.BatchRequest) bool {
	q := ba.Requests[0]
	retry := ba.Txn != nil && h.readTS.Less(ba.Txn.ReadTS) && q.Method().Intents() && q.Span().Key.Equal(h.key)
	h.holding = h.holding || retry
	return retry && !h.released
}

// The first attempt writes m and fails at a. If the retry staged the record, a reader could commit
// the transaction, and the delayed write to m would then conflict with its own value.
func TestRetriedCommitWaitsForItsWrites(t *testing.T) {
	w := newWorld(t, nil, nil)
	writer, reader, a, m := w.node(4), w.node(5), dialogueKey("a"), dialogueKey("m")
	tx := writer.mustBegin()
	reader.mustSend(kv.Header{}, &kv.PutRequest{Key: a, Value: []byte("0")})
	watch := &heldRetry{key: m, readTS: tx.ReadTimestamp()}
	w.watch = watch
	var commitErr error
	commit := writer.proc.Go("writer", func(task env.Task) {
		_, commitErr = tx.Batch(task, kv.Header{}, &kv.PutRequest{Key: a, Value: []byte("1")},
			&kv.ConditionalPutRequest{Key: m, Value: []byte("1")}, &kv.EndTxnRequest{Commit: true})
	})
	w.until(time.Second, "the write is not retried", func() bool { return watch.holding })
	w.run(200 * time.Millisecond)
	reader.runClient(func(task env.Task) error {
		return reader.db.TxnWith(task, kv.TxnOptions{Priority: kv.MaxPriority}, func(tx *kv.TxnHandle) error {
			_, err := tx.Get(task, m)
			return err
		})
	})
	watch.released = true
	w.until(time.Minute, "the commit does not return", commit.Done)
	if commitErr != nil {
		t.Errorf("the commit returned %v, and m is %q", commitErr, reader.mustSend(kv.Header{}, &kv.GetRequest{Key: m}).Responses[0].(*kv.GetResponse).Value)
	}
}
