package store

import (
	"testing"
	"time"

	"simulacrum/db/kv"
)

func TestForwardedCommitChecksConditionAgain(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.ok(nil, put("k", "first"))
	insert := &kv.ConditionalPutRequest{RequestHeader: numbered(1), Key: key("k"), Value: []byte("second")}
	r.send(kv.Header{CanForwardReadTS: true}, txn, insert, end(2, "k"))
	r.want("value", r.read(nil, "k"), "first")
}

func TestRefreshSeesVersionBelowRewrittenIntent(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	from := txn.ReadTS
	r.read(txn, "k")
	r.ok(nil, put("k", "concurrent"))
	txn.WriteTS = r.now()
	r.ok(txn, write(1, "k", "first"))
	r.ok(txn, write(2, "k", "second"))
	txn.Refreshed(txn.WriteTS)
	if r.send(kv.Header{}, txn, &kv.RefreshRequest{Key: key("k"), RefreshFrom: from}).Err == nil {
		t.Error("the refresh missed the concurrent write")
	}
}

func TestWriteAfterRollbackOfFirstVersion(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.ok(txn, write(1, "k", "first"))
	txn.IgnoredSeqs = []kv.SeqRange{{Start: 1, End: 1}}
	r.ok(txn, write(2, "k", "second"))
	r.ok(txn, end(3, "k"))
	r.want("value", r.read(nil, "k"), "second")
}

func TestSkipLockedSeesReplicatedLock(t *testing.T) {
	r := newRules(t, 3, nil)
	r.ok(nil, put("k", "v"))
	holder := r.begin(r.now())
	r.ok(holder, r.heartbeat()) // without a record, the transfer would abort it
	r.ok(holder, &kv.GetRequest{Key: key("k"), Locking: kv.Locking{Lock: kv.LockExclusive, Durability: kv.Replicated}})
	r.transfer(r.follower()) // its lock table is empty
	lock := &kv.GetRequest{Key: key("k"), Locking: kv.Locking{Lock: kv.LockExclusive, Durability: kv.Unreplicated}}
	br := r.send(kv.Header{WaitPolicy: kv.WaitSkip}, r.begin(r.now()), lock)
	if br.Err != nil || br.Responses[0].(*kv.GetResponse).Exists {
		t.Errorf("the locked key was not skipped; error: %v", br.Err)
	}
}

func TestSecondStagingRequiresRefresh(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.stage(txn, "k")
	txn.Restart(txn.Priority, r.now())
	r.read(txn, "a")
	r.ok(nil, put("a", "concurrent"))
	commit := end(3, "a", "k")
	commit.InFlight = []kv.SequencedWrite{{Key: key("k"), Sequence: 1}}
	r.read(nil, "a") // forwards the next write
	r.refused(kv.TransactionRetry, txn, write(2, "a", "lost update"), commit)
}

func TestAbandonedIntentOfLaterEpochIsRemoved(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.stage(txn, "k")
	txn.Restart(txn.Priority, r.now())
	r.ok(txn, write(1, "k", "abandoned"))
	r.run(10 * time.Second)
	r.do(put("first", "1")) // renews the lease
	r.want("value", r.read(nil, "k"), "")
}

func TestAbandonedIntentAboveStagingRecordIsRemoved(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.stage(txn, "k")
	r.read(nil, "k") // forwards the write
	r.ok(txn, write(1, "k", "abandoned"))
	r.run(10 * time.Second)
	r.do(put("first", "1")) // renews the lease
	r.want("value", r.read(nil, "k"), "")
}

func TestFailedInitPutProtectsItsRead(t *testing.T) {
	r := newRules(t, 1, nil)
	r.ok(nil, put("k", "old"))
	writer, reader := r.begin(r.now()), r.begin(r.now())
	r.refused(kv.ConditionFailed, reader, &kv.InitPutRequest{RequestHeader: numbered(1), Key: key("k"), Value: []byte("new")})
	r.ok(writer, write(1, "k", "new"))
	r.want("written above the read", reader.ReadTS.Less(writer.WriteTS), true)
}

func TestOnePhaseCommitAfterHeartbeatIsNotReplayed(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.ok(txn, r.heartbeat())
	replay := *txn
	r.ok(txn, write(1, "k", "first"), end(2, "k"))
	r.ok(nil, put("k", "second"))
	r.send(kv.Header{CanForwardReadTS: true}, &replay, write(1, "k", "first"), end(2, "k"))
	r.want("value", r.read(nil, "k"), "second")
}

func TestClearRangeKeepsImplicitCommit(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.ok(txn, write(1, "k", "v"), write(2, "x", "v"))
	commit := end(3, "k", "x")
	commit.InFlight = []kv.SequencedWrite{{Key: key("k"), Sequence: 1}, {Key: key("x"), Sequence: 2}}
	r.ok(txn, commit)
	r.run(10 * time.Second) // the coordinator is gone
	r.do(put("first", "1")) // renews the lease
	r.ok(nil, &kv.GCRequest{Key: key("w"), EndKey: key("y"), Threshold: txn.WriteTS})
	r.send(kv.Header{}, nil, &kv.ClearRangeRequest{Key: key("w"), EndKey: key("y")})
	r.want("value outside of the cleared span", r.read(nil, "k"), "v")
}
