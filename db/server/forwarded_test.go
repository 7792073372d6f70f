package server

import (
	"testing"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// leaseAfterResignation makes a node resign from r2 in favour of n3, and returns the lease of n3.
func (w *world) leaseAfterResignation(id kv.NodeID) kv.Lease {
	r, successor := w.node(id).server.Replica(2), w.node(3).server.Replica(2)
	w.node(id).proc.Go("resign", func(env.Task) { r.Resign(successor.Self()) })
	w.until(failoverLimit, "n3 does not take over", successor.HoldsLease)
	return successor.State().Lease
}

// The transaction has read the key with a write that it rolled back. Once the intent is gone, only the
// timestamp cache keeps other writes above its commit.
func TestLeaseCoversTheCommitOfRolledBackWrites(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	n, k := w.node(1), dialogueKey("a")
	now := n.server.clock.Now()
	txn := kv.NewTxn(kv.TxnID{1}, "", 5, now, now)
	txn.Key, txn.Sequence = k, 1
	n.mustSend(kv.Header{Txn: txn}, kv.WithSequence(&kv.PutRequest{Key: k, Value: []byte("v")}, 1))
	u := kv.LockUpdate{Txn: txn.TxnMeta, Status: kv.Committed, IgnoredSeqs: []kv.SeqRange{{Start: 1, End: 1}}}
	u.Span.Key, u.Txn.WriteTS = k, now.Add(maxOffset)
	n.mustSend(kv.Header{}, kv.ResolveRequest(u, false))
	if next := w.leaseAfterResignation(1); !u.Txn.WriteTS.Less(next.Start) {
		t.Errorf("a is marked as read at %s, and the next lease is %s", u.Txn.WriteTS, next)
	}
}

// The batch states no timestamp. A read under the previous lease moves its write into the future, and with it its read.
func TestLeaseCoversTheTimestampThatABatchIsMovedTo(t *testing.T) {
	w := newFailoverWorld(t)
	w.run(5 * time.Second)
	mark := w.readAhead("a")
	w.sendAt(1, &kv.TransferLeaseRequest{Key: dialogueKey("a"), Target: 2})
	r := w.node(2).server.Replica(2)
	w.until(time.Second, "n2 does not get the lease", r.HoldsLease)
	var read hlc.Timestamp
	w.node(2).proc.Go("batch", func(task env.Task) {
		read = r.Send(task, &kv.BatchRequest{Header: kv.Header{RangeID: 2}, Requests: []kv.Request{
			&kv.PutRequest{Key: dialogueKey("a"), Value: []byte("v")}, &kv.GetRequest{Key: dialogueKey("b")},
		}}).Timestamp
	})
	w.run(20 * time.Millisecond)
	next := w.leaseAfterResignation(2)
	if w.run(time.Second); !mark.Less(read) || !read.Less(next.Start) {
		t.Errorf("n1 has read a at %s, n2 has read b at %s, and the next lease is %s", mark, read, next)
	}
}
