package txnwatch

import (
	"simulacrum/db/kv"
	"simulacrum/db/sql/fetch"
	"simulacrum/internal/verdict/excuse"
)

// lockObserver records the locks that a transaction requests. They are the evidence for deadlocks,
// skipped rows and lock timeouts.
type lockObserver struct {
	kv.TxnObserver
	conn  *Follower
	locks *excuse.Txn
	sent  int64
}

// Sends implements kv.TxnObserver.
func (o *lockObserver) Sends(ba *kv.BatchRequest, txn *kv.Txn) {
	o.TxnObserver.Sends(ba, txn)
	var locks []excuse.Lock
	for _, q := range ba.Requests {
		span := q.Span()
		if span.Key.Less(firstKey) {
			continue
		}
		lock := excuse.Lock{Key: o.conn.recorder.name(span.Key), End: string(span.EndKey), Mode: lockMode(q)}
		if lock.Mode != excuse.Read {
			lock.Row = o.conn.recorder.PrintKey(lock.Key) // at the end of a run, no node may be up to print it
		}
		locks = append(locks, lock)
	}
	o.sent = int64(o.conn.recorder.Sim.Now())
	o.locks.Request(o.sent, locks...)
}

// Answered implements kv.TxnObserver.
func (o *lockObserver) Answered(ba *kv.BatchRequest, br *kv.BatchResponse, txn *kv.Txn, last int32) {
	o.TxnObserver.Answered(ba, br, txn, last)
	p := o.conn.recorder
	now := int64(p.Sim.Now())
	o.locks.Answered(now, br.Err != nil && br.Err.Kind == kv.LockConflict)
	if br.Err == nil {
		return
	}
	// Only clients lock users' rows, and the transactions that begin after Stop are not recorded.
	if lock := fetch.BlockedAt(br.Err); lock != nil && !lock.Key.Less(firstKey) && !p.over && p.until == 0 {
		p.Excuses.Claim(excuse.Claim{Code: excuse.CodeLocked, Message: o.conn.statement.text + ": " + br.Err.Error(),
			Client: o.conn.client, From: o.sent, To: now, Txn: o.locks})
	}
}

func lockMode(q kv.Request) excuse.Mode {
	switch strength := kv.LockOf(q).Lock; {
	case q.Method().Intents(), strength == kv.LockExclusive, strength == kv.LockForUpdate:
		return excuse.Exclusive
	case strength == kv.LockNone:
		return excuse.Read
	}
	return excuse.Shared
}
