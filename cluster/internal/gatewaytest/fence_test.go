package gatewaytest_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"simulacrum/cluster/sqltest"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
	"simulacrum/sim/env"
)

// abandonWrites returns a transaction that has written n keys, and has failed to write them again.
func abandonWrites(t env.Task, db *kv.DB, n int, value []byte) (*kv.TxnHandle, error) {
	// The range's first lease would abort a transaction that began before it.
	if _, err := db.Batch(t, kv.Header{}, &kv.GetRequest{Key: userKey("k")}); err != nil {
		return nil, err
	}
	tx, err := db.Begin(t, kv.TxnOptions{})
	if err != nil {
		return nil, err
	}
	var again []kv.Request
	for i := range n {
		key := userKey(fmt.Sprint("k", i))
		if err := tx.Put(t, key, value); err != nil {
			return nil, err
		}
		again = append(again, &kv.ConditionalPutRequest{Key: key})
	}
	if _, err := tx.Batch(t, kv.Header{}, again...); err == nil {
		return nil, errors.New("the conditional writes have succeeded")
	}
	return tx, nil
}

func TestFenceLargerThanCommandIsDivided(t *testing.T) {
	w := sqltest.With(t, 1, map[string]int64{"replica.command.bytes": 64 << 10})
	w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
		tx, err := abandonWrites(task, db, 20, make([]byte, 8<<10))
		if err != nil {
			return err
		}
		return tx.Commit(task)
	})
}

// lostRequest is a transport that drops one batch of a patient transaction, without an error of the connection.
type lostRequest struct {
	kvclient.Transport
	method kv.Method
	lost   bool
}

func (l *lostRequest) Send(t env.Task, to kv.NodeID, ba *kv.BatchRequest, timeout time.Duration) (*kv.BatchResponse, error) {
	if l.lost || !ba.Patient || ba.Requests[0].Method() != l.method {
		return l.Transport.Send(t, to, ba, timeout)
	}
	l.lost = true
	return nil, errors.Join(t.Sleep(timeout), errors.New("no response"))
}

func TestLostRequestOfFenceIsSentAgain(t *testing.T) {
	for _, method := range []kv.Method{kv.QueryIntent, kv.ResolveIntent} {
		t.Run(method.String(), func(t *testing.T) {
			w := sqltest.With(t, 1, nil)
			transport := &lostRequest{method: method}
			w.Cluster.ServerOf(1).Router().(*kvclient.Router).WrapTransport(func(next kvclient.Transport) kvclient.Transport {
				transport.Transport = next
				return transport
			})
			w.Do(func(task env.Task, _ env.Env, db *kv.DB) error {
				tx, err := abandonWrites(task, db, 1, []byte("kept"))
				if err != nil {
					return err
				}
				tx.BePatient()
				return tx.Commit(task)
			})
			if !transport.lost {
				t.Error("the commit has sent no such request")
			}
		})
	}
}
