package server

import (
	"errors"
	"testing"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// The successful part of the batch moves the intent on a up. A commit below it would discard it.
func TestFailedBatchKeepsForwardedTimestamp(t *testing.T) {
	w := newWorld(t, nil, nil)
	n, a, b, m, value := w.node(4), dialogueKey("a"), dialogueKey("b"), dialogueKey("m"), []byte("1")
	n.mustSend(kv.Header{}, &kv.PutRequest{Key: m, Value: value})
	tx := n.mustBegin()
	client := n.proc.Go("client", func(task env.Task) {
		putErr := tx.Put(task, a, value)
		_, proofErr := tx.Get(task, a)  // or the commit would query the intent
		_, readErr := n.db.Get(task, b) // forwards the next write
		_, err := tx.Batch(task, kv.Header{}, &kv.PutRequest{Key: a}, &kv.PutRequest{Key: b}, &kv.ConditionalPutRequest{Key: m})
		if err == nil || kv.AsError(err).Kind != kv.ConditionFailed {
			t.Errorf("the batch returned %v, want a failed condition", err)
		}
		if err := errors.Join(putErr, proofErr, readErr, tx.Commit(task)); err != nil {
			t.Error(err)
		}
		if got, err := n.db.Get(task, a); string(got.Bytes) != "1" {
			t.Errorf("the committed write is lost: got %q, %v", got.Bytes, err)
		}
	})
	w.until(time.Minute, "the transaction does not end", client.Done)
}

func TestGetAfterLimitInLaterRange(t *testing.T) {
	w := newWorld(t, nil, nil)
	n, a, m := w.node(4), dialogueKey("a"), dialogueKey("m")
	n.mustSend(kv.Header{}, &kv.PutRequest{Key: a, Value: []byte("1")})
	n.mustSend(kv.Header{}, &kv.PutRequest{Key: m, Value: []byte("1")})
	tx := n.mustBegin()
	client := n.proc.Go("client", func(task env.Task) {
		br, err := tx.Batch(task, kv.Header{MaxKeys: 1}, &kv.ScanRequest{Key: a, EndKey: dialogueKey("c")}, &kv.GetRequest{Key: m})
		if err != nil || !br.Responses[1].(*kv.GetResponse).Exists {
			t.Errorf("the Get missed its key; error: %v", err)
		}
	})
	w.until(time.Minute, "the batch does not return", client.Done)
}
