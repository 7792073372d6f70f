package store

import (
	"testing"
	"time"

	"simulacrum/db/kv"
)

// A delayed copy of a request is evaluated at the timestamp that a new write would get. The
// coordinator never learns of that timestamp, so nothing may depend on it.

// writeLate sends a write that was never answered before, and whose intent lands above txn's timestamp.
// It returns the intent's metadata.
func (r *ruleCluster) writeLate(txn kv.Txn, k string) kv.TxnMeta {
	r.t.Helper()
	sent := txn.WriteTS
	r.read(nil, k)
	r.ok(&txn, write(2, k, "rolled back"))
	r.want("forwarded", sent.Less(txn.WriteTS), true)
	return txn.TxnMeta
}

func TestLateLockDoesNotAbortImplicitCommit(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.ok(txn, write(1, "k", "acknowledged"))
	r.stage(txn, "k")
	r.writeLate(*txn, "x")
	r.run(10 * time.Second)
	r.do(put("first", "1")) // renews the lease
	r.ok(nil, put("x", "pusher"))
	r.want("value", r.read(nil, "k"), "acknowledged")
}

func TestLateLockDoesNotCountAsPush(t *testing.T) {
	for _, hasRecord := range []bool{false, true} {
		r := newRules(t, 1, nil)
		txn := r.begin(r.now())
		if hasRecord {
			r.ok(txn, r.heartbeat())
		}
		readAt := r.now()
		txn.MinTS = readAt.Add(time.Millisecond) // a transaction may have timestamps from before its start
		lock := r.writeLate(*txn, "x")
		// The wait queue would pass this answer on to the readers of the transaction's other keys.
		push := &kv.PushTxnRequest{Key: txn.Key, Pushee: lock, Type: kv.PushTimestamp, PushTo: readAt.Next()}
		if br := r.send(kv.Header{WaitPolicy: kv.WaitError}, nil, push); br.Err == nil {
			t.Errorf("record %t: the push has succeeded, although the transaction can still commit below the read", hasRecord)
		}
	}
}

func TestCopyOfParallelCommitKeepsItsTimestamp(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	late := *txn
	commit := end(2, "k")
	commit.Prevent1PC, commit.InFlight = true, []kv.SequencedWrite{{Key: key("k"), Sequence: 1}}
	r.send(kv.Header{CanForwardReadTS: true}, txn, write(1, "k", "v"), commit)
	r.want("status", txn.Status, kv.Staging)
	r.run(3500 * time.Millisecond) // the closed timestamp passes the commit
	r.ok(nil, put("other", "v"))
	br := r.send(kv.Header{CanForwardReadTS: true}, &late, write(1, "k", "v"), commit)
	r.want("copy forwarded", br.Err == nil && txn.WriteTS.Less(late.WriteTS), true)
	record := r.ok(nil, &kv.QueryTxnRequest{Key: txn.Key, Txn: txn.TxnMeta}).Responses[0].(*kv.QueryTxnResponse)
	r.want("staged at", record.Txn.WriteTS, txn.WriteTS)
}
