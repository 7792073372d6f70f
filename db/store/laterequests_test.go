package store

import (
	"testing"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// resolvePushed returns the request by which a pusher moves the lock of txn on k to the present.
func (r *ruleCluster) resolvePushed(txn *kv.Txn, k string) kv.Request {
	q := &kv.ResolveIntentRequest{Key: key(k)}
	q.Txn, q.Status = r.pushee(pushTo(txn, r.now())).TxnMeta, kv.Pending
	return q
}

// The pusher's request arrives after the transaction has restarted and written the key again.
func TestPushOfEarlierEpochKeepsIntent(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.ok(txn, write(1, "k", "first"))
	late := r.resolvePushed(txn, "k")
	txn.Restart(txn.Priority, r.now())
	r.ok(txn, write(1, "k", "second"))
	r.ok(nil, late)
	r.ok(txn, end(2, "k"))
	r.want("committed value", r.read(nil, "k"), "second")
}

// A replay at a higher timestamp moves the lock table's entry, but not the intent.
func TestReadBetweenIntentAndItsReplay(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	reader := kv.Header{Timestamp: r.now(), WaitPolicy: kv.WaitError}
	for range 2 { // the first read adds the intent to the lock table
		r.ok(txn, write(1, "k", "v"))
		r.want("read", result(r.send(reader, nil, get("k"))), kv.LockConflict.String())
		txn.Refreshed(r.now())
	}
}

// The transaction restarts without having learned of the push.
func TestReacquireLockBelowPush(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.ok(txn, write(1, "k", "first"))
	r.send(kv.Header{WaitPolicy: kv.WaitError}, nil, get("k")) // adds the intent to the lock table
	r.ok(nil, r.resolvePushed(txn, "k"))
	txn.Restart(txn.Priority, txn.WriteTS)
	r.ok(txn, write(1, "k", "second"))
}

// The first increment applies after its client has given up, so the second must wait for it.
func TestTimedOutWriteKeepsLatches(t *testing.T) {
	r := newRules(t, 3, nil)
	r.run(100 * time.Millisecond)
	r.hold = func(_, _ kv.NodeID, m *replica.Message) bool { return m.Raft.Type == raftpb.MsgAppResp }
	r.until(time.Second, r.at.send(50*time.Millisecond, inc("n")).Ready)
	second := r.at.send(0, inc("n"))
	r.hold = nil
	r.want("second increment", r.answer(second).Responses[0].(*kv.IncrementResponse).Value, 2)
}
