package store

import (
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

func TestForcedWritesLandAheadOfClock(t *testing.T) {
	r := newRules(t, 1, nil)
	r.run(time.Second)
	r.at.machine.Buggify(replica.BuggifyFutureWrite, 1_000_000)
	var within, beyond int
	for _, k := range "abcdefghijkl" {
		now := r.at.clock.Now()
		at := r.ok(r.begin(now), put(string(k), "v")).Txn.WriteTS
		switch {
		case now.Add(maxOffset).Less(at):
			beyond++
		case now.Add(maxOffset / 100).Less(at):
			within++
		default:
			t.Errorf("at %s, a transaction writes at %s", now, at)
		}
	}
	if within == 0 || beyond == 0 {
		t.Errorf("%d writes are within the maximum offset and %d beyond it, want some of each", within, beyond)
	}
}

func TestRollbackAfterForgottenCommitStaysInDoubt(t *testing.T) {
	r := newRules(t, 1, nil)
	r.run(2 * time.Second)
	txn := r.begin(r.at.clock.Now())
	r.ok(txn.Clone(), &kv.HeartbeatTxnRequest{Key: txn.Key})
	r.ok(txn.Clone(), &kv.EndTxnRequest{Key: txn.Key, Commit: true})
	rollback := &kv.EndTxnRequest{Key: txn.Key}
	if status := r.ok(txn.Clone(), rollback).Txn.Status; status != kv.Committed {
		t.Fatalf("without the fault, a rollback finds the transaction %s", status)
	}
	r.at.machine.Buggify(replica.BuggifyForgetCommits, 1_000_000)
	br := r.ok(txn.Clone(), rollback)
	if undone := br.Responses[0].(*kv.EndTxnResponse).Undone; undone || br.Txn.Status == kv.Committed {
		t.Errorf("a rollback finds the transaction %s (undone: %t), want an unknown outcome", br.Txn.Status, undone)
	}
}
