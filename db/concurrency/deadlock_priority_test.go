package concurrency

import (
	"testing"

	"simulacrum/db/keys"
)

// One priority rises after its push was sent, so by the requests alone neither push wins.
func TestDeadlockIsBrokenAfterPrioritiesRise(t *testing.T) {
	var q TxnWaitQueue
	low, high := waitTxn(1, 7), waitTxn(2, 9)
	byLow := q.Enqueue(push(low, high), high)
	byHigh := q.Enqueue(push(waitTxn(2, 5), low), low)
	q.Pusher(byLow, low, []keys.TxnID{high.ID})
	q.Pusher(byHigh, high, []keys.TxnID{low.ID})
	if byLow.State() != PushPending || byHigh.State() != PushDeadlock {
		t.Errorf("the pushes are %s and %s, want pending and deadlock", byLow.State(), byHigh.State())
	}
}
