package txnwatch

import (
	"bytes"

	"simulacrum/checker/history"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/internal/verdict/observed"
	"simulacrum/sim"
)

// runningStatement is the statement to which a connection's batches belong.
type runningStatement struct {
	number int32
	text   string
	// began is 0 if the reads need not be on the statement's snapshot: a cursor has an older one, and
	// under REPEATABLE READ the checks that follow the first batch may take a newer one.
	began sim.Time
}

// heldRead is a read that is protected until the commit, unless its sequence number is rolled back.
type heldRead struct {
	index int
	seq   int32
}

func historyTS(ts hlc.Timestamp) history.Timestamp {
	return history.Timestamp{Wall: ts.Wall, Logical: ts.Logical}
}

func levelOf(i kv.Isolation) observed.Level {
	return [...]observed.Level{kv.Serializable: observed.Serializable, kv.RepeatableRead: observed.RepeatableRead, kv.ReadCommitted: observed.ReadCommitted}[i]
}

// readWeak records what a request of a weak transaction has read, with its snapshot or its lock.
func (x *Txn) readWeak(ba *kv.BatchRequest, br *kv.BatchResponse, i int, seq int32) {
	get, isGet := br.Responses[i].(*kv.GetResponse)
	strength, n := kv.LockOf(ba.Requests[i]).Lock, len(x.Reads)
	if q, ok := ba.Requests[i].(*kv.GetRequest); ok && q.Row != nil && !x.recorder.isRowKey(q.Key) {
		x.recorder.primaryIndexes[string(keys.IndexOf(q.Key))] = true
	}
	if isGet && strength != kv.LockNone && !get.Exists { // it has no lock, and no snapshot
		return
	}
	x.read(ba, ba.Requests[i], br.Responses[i])
	if len(x.Reads) == n {
		return
	}
	r := &x.Reads[n]
	r.TS = historyTS(br.Timestamp)
	r.Statement = x.conn.statement.number
	r.Begin = int64(x.conn.statement.began)
	switch strength {
	case kv.LockNone:
		return
	case kv.LockProbe:
		r.Lock = observed.Released
	case kv.LockKeyShare:
		r.Lock = observed.KeyLocked
	default:
		r.Lock = observed.RowLocked
	}
	if isGet { // it has returned the newest version, whatever the snapshot
		r.TS = historyTS(get.Timestamp)
	}
	x.held = append(x.held, heldRead{n, seq})
}

// releaseUndone drops the protection of the reads that were rolled back to a savepoint.
func (x *Txn) releaseUndone(txn *kv.Txn) {
	for _, h := range x.held {
		switch r := &x.Reads[h.index]; {
		case !txn.SeqIgnored(h.seq):
		case r.TS.IsZero(): // the condition of an insert
			r.Rows = nil
		default:
			r.Lock = observed.Released
		}
	}
}

// isRowKey reports whether a key belongs to a primary index. That is a table's first index, or one
// that has replaced it, which shows when any transaction locks a row there.
func (p *Recorder) isRowKey(k keys.Key) bool {
	table, _, _ := keys.DecodeUint(k[1:])
	return bytes.HasPrefix(k, keys.IndexPrefix(table, 1)) || p.primaryIndexes[string(keys.IndexOf(k))]
}
