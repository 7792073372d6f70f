package store

import (
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
	"simulacrum/sim/env"
)

// The tests in this file cover mechanisms in which CockroachDB has published bugs.

// The next leader commits an increment, and its proposer catches up by a snapshot. A redirect to the
// new leaseholder would make the client increment twice.
func TestProposalInSnapshotWithNewLeaseIsAmbiguous(t *testing.T) {
	r := newRules(t, 3, nil)
	proposer := r.at
	r.run(100 * time.Millisecond)
	r.hold = func(_, _ kv.NodeID, m *replica.Message) bool { return m.Raft.Type == raftpb.MsgAppResp }
	response := proposer.send(0, inc("n"))
	r.run(50 * time.Millisecond)
	r.isolate(proposer, true)
	proposer.machine.Pause() // or it would notice that it has no quorum, and answer before the snapshot
	r.hold = nil
	r.run(8 * time.Second) // until the lease has expired
	if br := r.onOthers(proposer, inc("n")); br.Err != nil || br.Responses[0].(*kv.IncrementResponse).Value != 2 {
		t.Fatalf("the first increment was not committed: %+v", br)
	}
	next := r.holder()
	next.proc.Go("truncate", func(task env.Task) {
		if err := next.store.Replica(1).TruncateLog(task); err != nil {
			t.Error(err)
		}
	})
	r.run(time.Second)
	r.isolate(proposer, false)
	proposer.machine.Resume()
	r.run(5 * time.Second) // the response may precede the snapshot; watch.NeverApplies checks what follows it
	if br, _ := response.Value(); br.Err == nil || !br.Err.Ambiguous() {
		t.Errorf("an increment that has applied returned %v, want an ambiguous result", br.Err)
	}
}

// The merged range may write just above the freeze, so followers must not serve reads there.
func TestNoFollowerReadAboveSubsumption(t *testing.T) {
	r := newRules(t, 3, shortLag)
	right := r.at.store.Replica(1).Desc()
	merge := r.begin(r.now())
	merge.Key = keys.RangeDescriptorKey(right.StartKey)
	r.ok(merge, &kv.DeleteRequest{RequestHeader: numbered(1), Key: merge.Key})
	freeze := r.ok(nil, &kv.SubsumeRequest{Right: *right, Txn: merge.TxnMeta}).Responses[0].(*kv.SubsumeResponse).FreezeStart
	readTS := freeze.Add(100 * time.Millisecond)
	for range 2 { // the first read subscribes the follower to closed timestamps
		r.run(time.Second)
		response := r.follower().ask(kv.Header{RangeID: 1, Timestamp: readTS}, get("k"))
		r.until(time.Second, response.Ready)
		if br, _ := response.Value(); br.Err == nil {
			t.Fatalf("a follower served a read at %s, but the merged range may write above %s", readTS, freeze)
		}
	}
}

func TestReverseScanIsUncertain(t *testing.T) {
	r := newRules(t, 1, nil)
	r.committed(r.now(), "k", "v")
	lagging := r.begin(r.later(-100 * time.Millisecond))
	r.refused(kv.Uncertainty, lagging, &kv.ReverseScanRequest{Key: key("j"), EndKey: key("l")})
}

// The coordinator restarts without having learned the timestamp of its last write.
func TestReadBelowIntentOfEarlierEpoch(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.run(2 * maxOffset)
	r.committed(r.now(), "k", "later")
	first := *txn
	first.Refreshed(r.now())
	r.ok(&first, write(1, "k", "own"))
	txn.Epoch++
	r.want("value at the read timestamp", r.read(txn, "k"), "")
}

// A pusher resolves the intent with a record from before the transaction's restart.
func TestRollbackOfEarlierEpochKeepsWrite(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	stale := &kv.ResolveIntentRequest{Key: key("k")}
	stale.Txn, stale.Status, stale.IgnoredSeqs = txn.TxnMeta, kv.Pending, []kv.SeqRange{{Start: 2, End: 2}}
	txn.Epoch++
	r.ok(txn, write(1, "k", "first"))
	r.ok(txn, write(2, "k", "second"))
	r.ok(nil, stale)
	r.ok(txn, end(3, "k"))
	r.want("committed value", r.read(nil, "k"), "second")
}

// The scan returns b and resumes at d, so it has seen that c is absent.
func TestLimitedScanProtectsGapBeforeResumeSpan(t *testing.T) {
	r := newRules(t, 1, nil)
	r.committed(r.now(), "b", "v")
	r.committed(r.now(), "d", "v")
	writer, reader := r.begin(r.now()), r.begin(r.now())
	br := r.send(kv.Header{MaxKeys: 1}, reader, &kv.ScanRequest{Key: key("b"), EndKey: key("e")})
	r.want("resume span", kv.ResumeOf(br.Responses[0]), span("d", "e"))
	if r.ok(writer, write(1, "c", "v")); writer.WriteTS.LessEq(reader.ReadTS) {
		t.Errorf("wrote at %s, below the scan at %s", writer.WriteTS, reader.ReadTS)
	}
}

func TestForwardedOnePhaseCommitKeepsDeadline(t *testing.T) {
	r := newRules(t, 1, nil)
	txn, commit := r.begin(r.now()), end(2, "k")
	commit.Deadline = r.now()
	r.read(nil, "k") // pushes the write beyond the deadline
	br := r.send(kv.Header{CanForwardReadTS: true}, txn, write(1, "k", "v"), commit)
	if br.Err == nil || br.Err.RetryReason() != kv.RetryDeadline {
		t.Errorf("the commit at %s with deadline %s returned %v", txn.WriteTS, commit.Deadline, br.Err)
	}
}

func TestForwardedCommitRepeatsReadsOfItsBatch(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.ok(txn, write(1, "a", "v"))
	r.run(2 * maxOffset) // so that the next write is not uncertain
	r.committed(r.now(), "k", "v")
	r.pushee(pushTo(txn, r.now()))
	br := r.send(kv.Header{CanForwardReadTS: true}, txn, get("k"), end(2, "a"))
	if br.Err != nil {
		t.Fatal(br.Err)
	}
	r.want("value at the commit timestamp", string(br.Responses[0].(*kv.GetResponse).Value), "v")
}
