package kvclient

import (
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// A batch keeps its admission slot while it waits for a lock. If all batches shared one limit,
// the waiters for a contended key could take every slot and keep out the requests that release
// it. Each lane therefore only waits for itself and for later lanes.
const (
	laneDefault    = iota // holds no locks yet
	laneLockHolder        // reads and writes of a transaction that already holds locks
	lanePush              // waits for a transaction to end
	laneQuery             // finds wait cycles for the pushers
	laneRelease           // keeps a transaction alive, ends it or cleans up after it
)

// laneOf returns the admission lane of a batch.
func laneOf(m env.Message) int {
	ba := m.(*kv.BatchRequest)
	lane := laneRelease
	for _, r := range ba.Requests {
		switch r.Method() {
		case kv.EndTxn, kv.HeartbeatTxn, kv.RecoverTxn, kv.ResolveIntent, kv.ResolveIntentRange, kv.QueryIntent, kv.Refresh, kv.RefreshRange:
		case kv.QueryTxn:
			lane = min(lane, laneQuery)
		case kv.PushTxn:
			lane = min(lane, lanePush)
		default:
			firstWrite := r.Method().Intents() && r.Seq() == 1
			if ba.Txn == nil || !ba.Txn.IsLocking() || firstWrite {
				return laneDefault
			}
			lane = laneLockHolder
		}
	}
	return lane
}
