package gatewaytest_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/sim/env"
)

// lateWrite is a transport that answers one batch itself, and delivers it later.
type lateWrite struct {
	kvclient.Transport
	db *kv.DB
	// The batch writes the key earlier again, and the key other for the first time.
	earlier, other keys.Key
	fails          bool      // otherwise it is acknowledged, like a pipelined write that is then lost
	arrivesBefore  kv.Method // the batch is delivered before the next such request
	held           *kv.BatchRequest
	delivered      bool
}

func (w *lateWrite) Send(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error) {
	last := ba.Requests[len(ba.Requests)-1]
	if last.Method() == kv.Put && last.Span().Key.Equal(w.other) {
		w.held = new(*ba)
		w.held.Txn = ba.Txn.Clone()
		return w.answer(ba), nil
	}
	if w.held != nil && !w.delivered && slices.ContainsFunc(ba.Requests, w.isDue) {
		w.delivered = true
		// The read forwards the whole batch.
		_, _ = w.db.Batch(t, kv.Header{}, &kv.GetRequest{Key: w.other})
		_, _ = w.Transport.Send(t, to, w.held, timeout) // it may be refused
	}
	return w.Transport.Send(t, to, ba, timeout)
}

func (w *lateWrite) isDue(q kv.Request) bool {
	if resolve, ok := q.(*kv.ResolveIntentRequest); ok && resolve.Status != kv.Committed {
		return false
	}
	return q.Method() == w.arrivesBefore
}

func (w *lateWrite) answer(ba *kv.BatchRequest) *kv.BatchResponse {
	if w.fails {
		return kv.ErrorResponse(kv.Errorf(kv.BadRequest, "refused by the test"))
	}
	return &kv.BatchResponse{Txn: ba.Txn.Clone(), Responses: []kv.Response{&kv.PutResponse{}, &kv.PutResponse{}}}
}

// commit writes the key earlier, abandons the batch, and commits. It returns the commit's version of that key.
func (w *lateWrite) commit(t env.Task, tx *kv.TxnHandle) ([]byte, error) {
	// The record is in another range, so the commit does not resolve the intent at once.
	err := errors.Join(tx.Put(t, userKey("z"), nil), tx.Put(t, w.earlier, []byte("kept")))
	_, proofErr := tx.Get(t, w.earlier)
	savepoint, saveErr := tx.Savepoint(t)
	if err := errors.Join(err, proofErr, saveErr); err != nil {
		return nil, err
	}
	_, err = tx.Batch(t, kv.Header{}, &kv.PutRequest{Key: w.earlier, Value: []byte("abandoned")}, &kv.PutRequest{Key: w.other})
	if (err != nil) != w.fails {
		return nil, fmt.Errorf("the abandoned batch has returned %v", err)
	}
	if err := errors.Join(tx.RollbackTo(t, savepoint), tx.CPutAbsent(t, userKey("e"), nil), tx.Commit(t)); err != nil {
		return nil, err
	}
	_ = t.Sleep(time.Second) // for the resolution of the intents
	br, err := w.db.Batch(t, kv.Header{Timestamp: tx.CommitTimestamp()}, &kv.GetRequest{Key: w.earlier})
	if err != nil {
		return nil, err
	}
	return br.Responses[0].(*kv.GetResponse).Value, nil
}

func TestLateCopyOfAbandonedWriteKeepsEarlierWrite(t *testing.T) {
	for _, fails := range []bool{true, false} {
		// The copy arrives before, during and after the commit.
		for _, method := range []kv.Method{kv.ConditionalPut, kv.EndTxn, kv.ResolveIntent} {
			t.Run(fmt.Sprintf("fails=%t/before=%s", fails, method), func(t *testing.T) {
				c := &realCluster{World: sqltest.With(t, 1, nil), t: t}
				c.send(&kv.AdminSplitRequest{Key: userKey("z"), SplitKey: userKey("z")})
				w := &lateWrite{earlier: userKey("a"), other: userKey("c"), fails: fails, arrivesBefore: method}
				c.Cluster.ServerOf(1).Router().(*kvclient.Router).WrapTransport(func(next kvclient.Transport) kvclient.Transport {
					w.Transport = next
					return w
				})
				c.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
					w.db = db
					tx, err := db.Begin(task, kv.TxnOptions{})
					if err != nil {
						return err
					}
					value, err := w.commit(task, tx)
					if string(value) != "kept" || !w.delivered {
						t.Errorf("the committed value is %q, want kept; the copy was delivered: %t", value, w.delivered)
					}
					return err
				})
			})
		}
	}
}
