package store

import (
	"testing"
	"time"

	"simulacrum/db/kv"
)

// A router sends a commit to one range, loses the connection, and divides the retry, which stages the record
// and is acknowledged. The first attempt then arrives, and is forwarded.
func TestLateUndividedCommitKeepsStagedTimestamp(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	late := *txn
	undivided := end(2, "k")
	undivided.Prevent1PC = true
	staging := *undivided
	staging.InFlight = []kv.SequencedWrite{{Key: key("k"), Sequence: 1}}
	r.send(kv.Header{}, txn, write(1, "k", "v"), &staging)
	r.want("status", txn.Status, kv.Staging)
	r.run(3500 * time.Millisecond) // the closed timestamp passes the commit
	r.ok(nil, put("other", "v"))
	br := r.send(kv.Header{CanForwardReadTS: true}, &late, write(1, "k", "v"), undivided)
	r.want("first attempt refused", br.Err != nil && br.Err.Kind == kv.TransactionRetry, true)
	record := r.ok(nil, &kv.QueryTxnRequest{Key: txn.Key, Txn: txn.TxnMeta}).Responses[0].(*kv.QueryTxnResponse)
	r.want("status", record.Txn.Status, kv.Staging)
	r.want("staged at", record.Txn.WriteTS, txn.WriteTS)
}

// A late attempt that finds no intent of its own commits in one phase, where the same rule holds.
func TestLateOnePhaseCommitKeepsStagedTimestamp(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	late := *txn
	staging := end(2, "k")
	staging.InFlight = []kv.SequencedWrite{{Key: key("k"), Sequence: 1}}
	r.send(kv.Header{}, txn, staging)
	r.want("status", txn.Status, kv.Staging)
	r.ok(nil, &kv.GetRequest{Key: key("k")}) // the write must be forwarded past this read
	br := r.send(kv.Header{CanForwardReadTS: true}, &late, write(1, "k", "v"), end(2, "k"))
	r.want("first attempt refused", br.Err != nil && br.Err.Kind == kv.TransactionRetry, true)
}
