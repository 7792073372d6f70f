package store

import (
	"testing"
	"time"

	"simulacrum/db/kv"
)

func TestGCRemovesAbandonedRecordWithoutOldVersions(t *testing.T) {
	r := newRules(t, 1, map[string]int64{"gc.ttl": 1e9, "gc.interval": 10e9, "raft.quiesce.ticks": 1 << 30})
	txn := r.begin(r.now())
	r.ok(txn, r.heartbeat())
	r.run(25 * time.Second)
	br := r.ok(nil, &kv.QueryTxnRequest{Key: txn.Key, Txn: txn.TxnMeta})
	r.want("record exists", br.Responses[0].(*kv.QueryTxnResponse).Exists, false)
}
