package concurrency

import (
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// renewedTxn returns a transaction as it was aborted before its first lock, and as it has continued.
func renewedTxn() (aborted, renewed *kv.Txn) {
	aborted, renewed = waitTxn(1, 5), waitTxn(1, 5)
	aborted.Status = kv.Aborted
	renewed.MinTS = second(11)
	return aborted, renewed
}

// Resolving the intent as aborted would lose a write that may already be committed.
func TestAbortBeforeFirstLockSparesLaterIntents(t *testing.T) {
	aborted, renewed := renewedTxn()
	for _, holder := range []*kv.Txn{aborted, renewed} {
		var lt LockTable
		g := &LockGuard{req: &Request{Txn: waitTxn(2, 5), Locks: []LockSpan{{keys.Span{Key: letter(1)}, kv.LockExclusive}}}}
		lt.TxnUpdated(kv.UpdateOf(aborted, keys.Span{}))
		lt.AddDiscovered(g, []kv.Lock{{Key: letter(1), Txn: holder.TxnMeta, Strength: kv.LockIntent, Durability: kv.Replicated}})
		if waits := lt.Scan(g); waits != (holder == renewed) || waits != (len(g.resolve) == 0) {
			t.Errorf("at the intent of %s, a request resolves %v, and waits: %t", holder.TxnMeta, g.resolve, waits)
		}
	}
}

func TestAbortBeforeFirstLockAnswersNoLaterPush(t *testing.T) {
	aborted, renewed := renewedTxn()
	var q TxnWaitQueue
	q.Enqueue(push(waitTxn(2, 5), aborted), aborted) // it has not left the queue yet
	later := push(waitTxn(3, 5), renewed)
	if p := q.Push(later); p != nil {
		t.Errorf("the push is not evaluated, but %s", p.State())
	}
	if p := q.Enqueue(later, renewed); p.State() != PushPending {
		t.Errorf("the evaluated push is %s", p.State())
	}
}
