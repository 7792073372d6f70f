package store

import "testing"

func TestCommitAfterRestartAboveRecord(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.ok(txn, r.heartbeat())
	txn.Restart(txn.Priority, r.now())
	r.ok(txn, write(1, "k", "v"), end(2, "k"))
	r.want("value", r.read(nil, "k"), "v")
}
