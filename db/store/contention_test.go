package store

import (
	"testing"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// The recovery may need a range that is unavailable, which is no outage of the record's range.
func TestRollbackOfStagingWaitsForTxn(t *testing.T) {
	r := newRules(t, 1, nil)
	txn := r.begin(r.now())
	r.stage(txn, "k")
	rollback := end(9, "k")
	rollback.Commit = false
	waits := func(k keys.Key) bool { return r.at.store.Replica(1).WaitsForTxn(keys.Span{Key: k}) }

	var done env.Promise[*kv.BatchResponse]
	r.at.proc.Go("client", func(t env.Task) {
		done.Resolve(r.at.sendHere(t, &kv.BatchRequest{Header: kv.Header{Txn: txn}, Requests: []kv.Request{rollback}}), nil)
	})
	r.until(time.Second, func() bool { return waits(txn.Key) || done.Ready() })
	r.want("the rollback waits", waits(txn.Key), true)
	r.want("another key waits", waits(key("other")), false)
	r.until(time.Second, done.Ready)
	r.want("it waits after its answer", waits(txn.Key), false)
}

func TestRangeWithLockWaiterKeepsItsLease(t *testing.T) {
	r := newRules(t, 3, nil)
	holder := r.begin(r.now())
	r.ok(holder, write(1, "k", "v"))
	r.ok(holder, &kv.HeartbeatTxnRequest{Key: holder.Key, Now: r.later(time.Hour)}) // so that it does not expire
	var done env.Promise[*kv.BatchResponse]
	r.at.proc.Go("client", func(t env.Task) {
		done.Resolve(r.at.sendHere(t, &kv.BatchRequest{Requests: []kv.Request{&kv.GetRequest{Key: key("k")}}}), nil)
	})
	leaseholder := r.at.store.Replica(1)
	end := r.at.proc.Mono() + 20*time.Second
	r.until(time.Minute, func() bool { return !leaseholder.HoldsLease() || r.at.proc.Mono() > end })
	r.want("the read waits", done.Ready(), false)
	r.want("the lease is valid", leaseholder.HoldsLease(), true)
}
