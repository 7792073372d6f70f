package kvclient

import (
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

func TestUnblocksWaiters(t *testing.T) {
	locking := &kv.Txn{}
	locking.Key = keys.Key("a")
	for _, test := range []struct {
		request kv.Request
		txn     *kv.Txn
		want    bool
	}{
		{&kv.GetRequest{}, nil, false},
		{&kv.GetRequest{}, &kv.Txn{}, false},
		{&kv.GetRequest{}, locking, true},
		{&kv.PushTxnRequest{}, nil, true},
		{&kv.QueryTxnRequest{}, nil, true},
		{&kv.HeartbeatTxnRequest{}, locking, true},
	} {
		ba := &kv.BatchRequest{Requests: []kv.Request{test.request}}
		ba.Txn = test.txn
		if got := unblocksWaiters(ba); got != test.want {
			t.Errorf("%v in %v: got %v", test.request.Method(), test.txn, got)
		}
	}
}
