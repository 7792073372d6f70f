package server

import (
	"errors"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// The ranges merge while the first part of a scan is in flight, so the next descriptor covers both.
func TestScanAcrossMergeReturnsEachKeyOnce(t *testing.T) {
	w := newWorld(t, nil, nil)
	n, a, m := w.node(4), dialogueKey("a"), dialogueKey("m")
	n.mustSend(kv.Header{}, &kv.PutRequest{Key: a, Value: []byte("1")})
	tx := n.mustBegin()
	watch := &heldReads{txn: tx.Txn().ID}
	w.watch = watch
	scan := n.proc.Go("reader", func(task env.Task) {
		br, err := tx.Batch(task, kv.Header{MaxKeys: 10}, &kv.ScanRequest{Key: a, EndKey: dialogueKey("z")})
		if err != nil {
			t.Error(err)
		} else if rows, _ := kv.ScanResult(br.Responses[0]); len(rows) != 1 {
			t.Errorf("the scan returned %d rows, want 1", len(rows))
		}
	})
	n.mustSend(kv.Header{}, &kv.AdminMergeRequest{Key: a})
	n.mustSend(kv.Header{}, &kv.GetRequest{Key: m}) // so that the gateway learns of the merge
	watch.released = true
	w.until(time.Minute, "the scan does not return", scan.Done)
}

// SQL derives the violated constraint from the index of the failed request.
func TestErrorIndexRefersToWholeBatch(t *testing.T) {
	n, a, m := newWorld(t, nil, nil).node(4), dialogueKey("a"), dialogueKey("m")
	n.mustSend(kv.Header{}, &kv.PutRequest{Key: m, Value: []byte("1")})
	tx := n.mustBegin()
	n.runClient(func(task env.Task) error {
		_, err := tx.Batch(task, kv.Header{}, &kv.ConditionalPutRequest{Key: a, Value: []byte("2")}, &kv.ConditionalPutRequest{Key: m, Value: []byte("2")})
		var failed *kv.Error
		if !errors.As(err, &failed) || failed.Kind != kv.ConditionFailed || failed.Index != 1 {
			t.Errorf("the batch returned %v, want a failed condition in request 1", err)
		}
		return nil
	})
}

// heldReads is a watcher that delays the reads of one transaction until it is released.
type heldReads struct {
	heldQueryIntents
	txn kv.TxnID
}

func (h *heldReads) held(ba *kv.BatchRequest) bool {
	return !h.released && ba.Txn != nil && ba.Txn.ID == h.txn && ba.ReadsOnly()
}

// The heartbeat finds the transaction aborted while a read is in flight. The read may fail, but it
// must not miss the transaction's write.
func TestReadInFlightDuringAbortSeesOwnWrite(t *testing.T) {
	w := newWorld(t, nil, nil)
	n, a := w.node(4), dialogueKey("a")
	tx := n.mustBegin()
	n.runClient(func(task env.Task) error {
		putErr := tx.Put(task, a, []byte("1"))
		_, err := tx.Get(task, a) // so that the next read needs no QueryIntent
		return errors.Join(putErr, err)
	})
	watch := &heldReads{txn: tx.Txn().ID}
	w.watch = watch
	read := n.proc.Go("reader", func(task env.Task) {
		if v, err := tx.Get(task, a); err == nil && string(v.Bytes) != "1" {
			t.Errorf("the transaction wrote 1 and read %q", v.Bytes)
		}
	})
	w.node(5).mustSend(kv.Header{}, &kv.PushTxnRequest{Key: a, Pushee: tx.Txn().TxnMeta, Type: kv.PushAbort, Force: true})
	w.until(5*time.Second, "the heartbeat does not find the abort", func() bool { return tx.Txn().Status == kv.Aborted })
	w.run(200 * time.Millisecond)
	watch.released = true
	w.until(time.Minute, "the read does not return", read.Done)
}
