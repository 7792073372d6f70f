package kvclient

import (
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// unblocksWaiters reports whether requests that wait for locks may depend on a batch: it belongs to
// a transaction that holds locks, or it pushes, ends or cleans up after one.
//
// A batch keeps its admission slot while it waits, so any limit on these batches lets waiters shut
// out the holder of their lock. Their number is bounded by the transactions that were admitted.
func unblocksWaiters(m env.Message) bool {
	ba := m.(*kv.BatchRequest)
	for _, r := range ba.Requests {
		switch r.Method() {
		case kv.EndTxn, kv.HeartbeatTxn, kv.RecoverTxn, kv.PushTxn, kv.QueryTxn,
			kv.ResolveIntent, kv.ResolveIntentRange, kv.QueryIntent, kv.Refresh, kv.RefreshRange:
		default:
			firstWrite := r.Method().Intents() && r.Seq() == 1
			if ba.Txn == nil || !ba.Txn.IsLocking() || firstWrite {
				return false
			}
		}
	}
	return true
}
