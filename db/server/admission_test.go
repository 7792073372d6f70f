package server

import (
	"testing"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

func TestNeedsAdmission(t *testing.T) {
	row := keys.TablePrefix(100)
	locking := &kv.Txn{TxnMeta: kv.TxnMeta{Key: row}}
	for _, c := range []struct {
		name string
		txn  *kv.Txn
		q    kv.Request
		want bool
	}{
		{"read of a row", nil, &kv.GetRequest{Key: row}, true},
		{"read of a transaction without locks", &kv.Txn{}, &kv.GetRequest{Key: row}, true},
		{"read of a transaction with locks", locking, &kv.GetRequest{Key: row}, false},
		{"write of a system key", nil, &kv.ConditionalPutRequest{Key: keys.PlacementKey}, false},
		{"lookup of a row's range", nil, &kv.ScanRequest{Key: keys.Meta2Key(row), EndKey: keys.Meta2End}, true},
		{"lookup of the liveness range", nil, &kv.ScanRequest{Key: keys.Meta2Key(keys.NodeLivenessKey(1)), EndKey: keys.Meta2End}, false},
		{"lease request", nil, &kv.RequestLeaseRequest{Key: row}, false},
	} {
		if got := needsAdmission(&kv.BatchRequest{Header: kv.Header{Txn: c.txn}, Requests: []kv.Request{c.q}}); got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}
