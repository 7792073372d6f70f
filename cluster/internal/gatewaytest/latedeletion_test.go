package gatewaytest_test

import (
	"errors"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/sim/env"
)

// copiedDeletion is a transport that keeps a copy of the last batch that starts with a DeleteRange.
type copiedDeletion struct {
	kvclient.Transport
	kept kv.BatchRequest
}

func (c *copiedDeletion) Send(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error) {
	if ba.Requests[0].Method() == kv.DeleteRange {
		c.kept = *ba
		c.kept.Txn = ba.Txn.Clone()
	}
	return c.Transport.Send(t, to, ba, timeout)
}

func TestLateCopyOfDeleteRangeSparesLaterKey(t *testing.T) {
	for _, level := range []kv.Isolation{kv.ReadCommitted, kv.RepeatableRead, kv.Serializable} {
		w := sqltest.ReadCommitted(t, 1)
		transport := &copiedDeletion{}
		w.Cluster.ServerOf(1).Router().(*kvclient.Router).WrapTransport(func(next kvclient.Transport) kvclient.Transport {
			transport.Transport = next
			return transport
		})
		w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
			put := func(name string) error {
				_, err := db.Batch(task, kv.Header{}, &kv.PutRequest{Key: userKey(name), Value: []byte(name)})
				return err
			}
			putErr := put("a")
			tx, err := db.Begin(task, kv.TxnOptions{Isolation: level, WriteLatest: true})
			if err := errors.Join(putErr, err); err != nil {
				return err
			}
			_, err = tx.Batch(task, kv.Header{}, &kv.DeleteRangeRequest{Key: userKey("a"), EndKey: userKey("c")})
			if err := errors.Join(err, put("b")); err != nil {
				return err
			}
			_, _ = transport.Transport.Send(task, 1, &transport.kept, time.Second) // it may be refused
			if err := tx.Commit(task); err != nil {
				return err
			}
			br, err := db.Batch(task, kv.Header{}, &kv.GetRequest{Key: userKey("b")})
			if err == nil && string(br.Responses[0].(*kv.GetResponse).Value) != "b" {
				t.Errorf("%s: a key that was written after the deletion is gone", level)
			}
			return err
		})
	}
}
