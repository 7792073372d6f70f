package concurrency

import (
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

func TestPusherAbortedInEarlierEpochStopsWaiting(t *testing.T) {
	var q TxnWaitQueue
	pushee, pusher, record := waitTxn(1, 5), waitTxn(2, 5), waitTxn(2, 5)
	pusher.Epoch++
	record.Status = kv.Aborted
	p := q.Enqueue(push(pusher, pushee), pushee)
	if q.Pusher(p, record, nil); p.State() != PushPusherEnd {
		t.Errorf("the push of an aborted transaction is %s", p.State())
	}
}

func TestSplitRedirectsWaitingPush(t *testing.T) {
	w := newWorld(1, nil)
	defer w.s.Close()
	left, pushee := w.ranges[0].seq, waitTxn(1, 5)
	pushee.Key = keys.Key("c")
	p := left.Waits().Enqueue(push(waitTxn(2, 5), pushee), pushee)
	left.OnSplit(new(Sequencer), keys.Span{Key: keys.Key("b"), EndKey: keys.Key("d")})
	if p.State() != PushEvaluate {
		t.Errorf("the push is %s in a range without the record", p.State())
	}
}
