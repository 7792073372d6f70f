package batcheval

import (
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
	"simulacrum/sim/env"
)

func (ev *evaluation) options(l kv.Locking) mvcc.ReadOptions {
	o := mvcc.ReadOptions{Txn: ev.Txn, Uncertainty: ev.Uncertainty, Committed: ev.in.Batch.WaitPolicy.IgnoresLocks(),
		Provisional: ev.in.Batch.WaitPolicy == kv.WaitProvisional, Pushed: ev.in.Ticket.Pushed()}
	if ev.Txn != nil && l.Lock != kv.LockNone {
		o.Lock, o.FailOnMoreRecent = l.Lock, true
		o.SkipLocked = ev.in.Batch.WaitPolicy == kv.WaitSkip
	}
	if o.SkipLocked {
		o.Skips = ev
	}
	return o
}

func (ev *evaluation) get(q *kv.GetRequest) (kv.Response, error) {
	var change *kv.RowChange
	if q.Row != nil {
		var err error
		if change, err = mvcc.RowChangeSince(ev.reader, q.Key, *q.Row, ev.Txn); err != nil {
			return &kv.GetResponse{}, err
		}
		if q.Refuses(change) {
			return &kv.GetResponse{Change: change}, mvcc.WriteAfterRowEnd(ev.reader, q.Key, change, ev.Txn)
		}
	}
	o := ev.options(q.Locking)
	if q.Row != nil && q.Lock == kv.LockKeyShare && !ev.Txn.Isolation.Weak() {
		// The statement keeps the version that it has read already, and the lock tolerates newer ones.
		o.FailOnMoreRecent, o.Uncertainty = false, mvcc.Uncertainty{}
	}
	v, err := mvcc.Get(ev.reader, q.Key, ev.Timestamp, o)
	if err != nil || v.Exists && o.SkipLocked && ev.LockedInMemory(q.Key, o.Lock) {
		return &kv.GetResponse{}, err
	}
	ev.charge(env.ClassByte, int64(len(v.Bytes)))
	if v.Exists {
		err = ev.lock(q.Key, q.Locking)
	}
	return &kv.GetResponse{Value: v.Bytes, Exists: v.Exists, Timestamp: v.Timestamp, Change: change}, err
}

// NoteSkipped implements mvcc.SkipTracker.
func (ev *evaluation) NoteSkipped(locks []kv.Lock) { ev.Skipped = append(ev.Skipped, locks...) }

// LockedInMemory implements mvcc.SkipTracker. It adds the lock or reservation to Result.Skipped.
func (ev *evaluation) LockedInMemory(k keys.Key, s kv.LockStrength) bool {
	holder, locked := ev.ec.Requests().Locked(ev.in.Ticket, k, s)
	if locked {
		ev.Skipped = append(ev.Skipped, kv.Lock{Key: k, Txn: holder, Durability: kv.Unreplicated})
	}
	return locked
}

// lock takes the lock that a read asks for on what it found.
func (ev *evaluation) lock(k keys.Key, l kv.Locking) error {
	if ev.Txn == nil || l.Lock == kv.LockNone || l.Lock == kv.LockProbe {
		return nil
	}
	if ev.Txn.MixedLevels {
		// The read may see the state before a savepoint, but a rollback to it must release the lock.
		ev.Txn.Sequence = ev.in.Batch.Txn.Sequence
	}
	ev.Effects.acquire(k, ev.Txn.TxnMeta, l.Lock, l.Durability)
	if l.Durability == kv.Replicated && !ev.onePhase {
		return ev.writer.AcquireLock(k, l.Lock)
	}
	return nil
}

// scanner is mvcc.Scan or mvcc.ReverseScan.
type scanner func(storage.Reader, keys.Span, hlc.Timestamp, mvcc.Limit, mvcc.ReadOptions) ([]kv.KeyValue, keys.Span, error)

// scan reads rows within what the batch's limits leave. A scan for which nothing
// is left returns its whole span to be resumed.
func (ev *evaluation) scan(s keys.Span, l kv.Locking, of scanner) ([]kv.KeyValue, keys.Span, error) {
	if ev.full {
		return nil, s, nil
	}
	o := ev.options(l)
	rows, resume, err := of(ev.reader, s, ev.Timestamp, ev.left, o)
	var size int64
	for i := range rows {
		if err == nil {
			err = ev.lock(rows[i].Key, l)
		}
		size += int64(len(rows[i].Key) + len(rows[i].Value))
	}
	ev.charge(env.ClassKey, int64(len(rows)))
	ev.charge(env.ClassByte, size)
	ev.take(int64(len(rows)), size)
	return rows, resume, err
}

// take takes what a request returned, or changed, off the limits.
func (ev *evaluation) take(n, size int64) {
	if ev.left.Keys > 0 {
		ev.left.Keys -= n
		ev.full = ev.full || ev.left.Keys <= 0
	}
	if ev.left.Bytes > 0 {
		ev.left.Bytes -= size
		ev.full = ev.full || ev.left.Bytes <= 0
	}
}

// Prices of what an evaluation looks at, in nanoseconds.
const (
	costKey  = 1_000
	costByte = 1
)

// charge counts work of the evaluation, for the node and for the replica's load.
func (ev *evaluation) charge(c env.Class, n int64) {
	ev.ec.Env().Charge(c, n)
	switch c {
	case env.ClassKey:
		ev.Cost += n * costKey
	case env.ClassByte:
		ev.Cost += n * costByte
	}
}
