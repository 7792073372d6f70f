package store

import (
	"testing"
	"time"

	"simulacrum/db/kv"
)

// The intent is above the uncertainty interval, but the committed value below it is within.
func TestValueBelowIntentIsUncertain(t *testing.T) {
	r := newRules(t, 1, nil)
	r.committed(r.now(), "k", "v")
	lagging := r.begin(r.later(-100 * time.Millisecond))
	r.run(2 * maxOffset)
	r.ok(r.begin(r.now()), write(1, "k", "pending"))
	r.refused(kv.Uncertainty, lagging, get("k"))
}

// The condition of a retried insert applies to the transaction's deletion, not to the committed row.
func TestReplayedWriteSeesPreviousWrite(t *testing.T) {
	r := newRules(t, 1, nil)
	r.committed(r.now(), "k", "old")
	txn := r.begin(r.now())
	r.ok(txn, &kv.DeleteRequest{RequestHeader: numbered(1), Key: key("k")})
	insert := &kv.ConditionalPutRequest{RequestHeader: numbered(2), Key: key("k"), Value: []byte("new")}
	r.ok(txn, insert)
	r.ok(txn, insert)
	r.ok(txn, end(3, "k"))
	r.want("committed value", r.read(nil, "k"), "new")
}

func TestRefreshFailsAtTombstone(t *testing.T) {
	r := newRules(t, 1, nil)
	r.committed(r.now(), "k", "v")
	txn := r.begin(r.now())
	r.want("value", r.read(txn, "k"), "v")
	r.ok(nil, &kv.DeleteRequest{Key: key("k")})
	refresh := &kv.RefreshRequest{Key: key("k"), RefreshFrom: txn.ReadTS}
	txn.Refreshed(r.now())
	if br := r.send(kv.Header{}, txn, refresh); br.Err == nil {
		t.Error("the read of a value was refreshed past its deletion")
	}
}

// The coordinator writes the key again before it learns that a reader has pushed its intent.
func TestWriteBelowPushedIntentIsCommitted(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.ok(txn, write(1, "k", "first"))
	pushed := r.pushee(pushTo(txn, r.now()))
	r.ok(nil, &kv.ResolveIntentRequest{Key: key("k"), Txn: pushed.TxnMeta, Status: kv.Pending})
	r.ok(txn, write(2, "k", "second"))
	txn.Refreshed(r.now())
	r.ok(txn, end(3, "k"))
	r.want("committed value", r.read(nil, "k"), "second")
}
