package txnwatch

import (
	"slices"
	"sort"

	"simulacrum/checker/history"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/conn"
	"simulacrum/internal/verdict/observed"
)

// Txn is a transaction that is observed. It implements kv.TxnObserver.
type Txn struct {
	observed.Txn
	recorder      *Recorder
	call, answer  uint64 // events
	sent          *kv.BatchRequest
	seqs          []int32         // of Writes
	own           map[string]bool // keys that it has written; nil while Writes ascend, as in a bulk load
	committing    bool
	conn          *Follower
	held          []heldRead
	restarting    bool        // its last error was a serialization failure
	writers       []writer    // one for each of Writes, if the transaction is counted
	readValues    []readValue // likewise only if it is counted
	changedSchema bool        // it has written a descriptor
	foundRows     bool        // hasRows, just before the commit
	onAnswer      []func()
}

// answered records that the client has received the outcome.
func (x *Txn) answered() {
	x.End = int64(x.recorder.Sim.Now())
	x.answer = x.recorder.Sim.Events()
	for _, fn := range x.onAnswer {
		fn()
	}
	x.onAnswer = nil
}

// forget discards the reads and writes of an attempt that is retried.
func (x *Txn) forget() {
	x.Reads, x.Writes, x.seqs, x.writers, x.own, x.committing = nil, nil, nil, nil, nil, false
	x.held, x.restarting = nil, true
	x.readValues = nil
	if x.conn.tracked() {
		x.conn.races.Restart()
	}
}

// isShutdownRollback reports whether the batch is the rollback that a stopping gateway sends while
// a commit is in flight. Its result says nothing about that commit.
func (x *Txn) isShutdownRollback(ba *kv.BatchRequest) bool {
	end := ba.EndTxn()
	return x.committing && end != nil && !end.Commit
}

// Sends implements kv.TxnObserver.
func (x *Txn) Sends(ba *kv.BatchRequest, txn *kv.Txn) {
	if x.isShutdownRollback(ba) {
		return
	}
	x.Level = levelOf(txn.Isolation)
	x.recorder.Weak = x.recorder.Weak || txn.Isolation.Weak()
	if end := ba.EndTxn(); end == nil || end.Commit {
		x.restarting = false
		if x.conn.tracked() {
			x.conn.races.NoteBatch()
		}
	}
	x.sent = ba
	if ba.EndTxn() != nil {
		x.undo(txn) // its gateway may die before the answer comes
	}
}

// Answered implements kv.TxnObserver.
func (x *Txn) Answered(ba *kv.BatchRequest, br *kv.BatchResponse, txn *kv.Txn, last int32) {
	if x.isShutdownRollback(ba) {
		return
	}
	x.sent = nil
	end := ba.EndTxn()
	if err := br.Err; err != nil {
		if x.Level == observed.RepeatableRead {
			x.conn.statement.began = 0
		}
		if ba.CanRenewDeadline && err.RetryReason() == kv.RetryDeadline {
			return // the same attempt sends its commit again
		}
		x.Err = err.Kind.String()
		if err.Retryable() {
			x.forget()
		} else if end != nil && end.Commit && err.Ambiguous() {
			x.writes(ba, 0)
			return
		}
		x.committing = false
		return
	}
	x.Err = ""
	x.recordBatch(ba, br, last)
	if end == nil || !end.Commit {
		return
	}
	x.committing = false
	x.TS = historyTS(txn.ReadTS)
	if txn.IsLocking() {
		x.TS = historyTS(txn.WriteTS)
	}
	x.Stale = txn.ReadTSFixed && txn.GlobalLimit == txn.ReadTS
}

// recordBatch records the reads and writes of a successful batch, whose last sequence number is last.
func (x *Txn) recordBatch(ba *kv.BatchRequest, br *kv.BatchResponse, last int32) {
	end, weak, before := ba.EndTxn(), x.Level != observed.Serializable, len(x.Reads)+len(x.Writes)
	// Go back to the sequence number before the batch, so that the next loop can number its writes.
	for _, r := range ba.Requests {
		if r.Method().Intents() || r == kv.Request(end) {
			last--
		}
	}
	var absent []observed.Row
	for i, r := range ba.Requests {
		if r == kv.Request(end) {
			continue
		}
		if r.Method().Intents() {
			last++
			x.changedSchema = x.changedSchema || descriptors.ContainsKey(r.Span().Key)
		}
		if put, ok := r.(*kv.ConditionalPutRequest); ok && !put.ExpectedExists && !put.Key.Less(firstKey) {
			// The key is new, so interning it would save nothing.
			name := string(put.Key)
			first := x.wrote(observed.Write{Key: name}, put, last)
			if first {
				absent = append(slices.Grow(absent, len(ba.Requests)-i), observed.Row{Key: name, Absent: true})
			}
			continue
		}
		if weak {
			x.readWeak(ba, br, i, last)
		} else if get, ok := r.(*kv.GetRequest); !ok || get.Row == nil { // FOR KEY SHARE does not use the value
			x.read(ba, r, br.Responses[i])
		}
		x.write(r, last)
	}
	if len(absent) > 0 { // one read for all inserts of the batch
		if weak {
			x.held = append(x.held, heldRead{len(x.Reads), last})
		}
		x.Reads = append(x.Reads, observed.Read{Key: absent[0].Key, Rows: absent, After: int32(len(x.Writes))})
		x.recorder.size += int64(len(absent)) + 1
	}
	if x.Level == observed.RepeatableRead && len(x.Reads)+len(x.Writes) > before {
		x.conn.statement.began = 0
	}
}

// undo marks the writes that were rolled back to a savepoint. A commit leaves them out whatever its outcome.
func (x *Txn) undo(txn *kv.Txn) {
	x.releaseUndone(txn)
	for i := range x.Writes {
		x.Writes[i].Undone = txn.SeqIgnored(x.seqs[i])
	}
}

// read records what a request has read of users' tables, except the transaction's own writes.
// A counted transaction also keeps the values, for WrittenRows.
func (x *Txn) read(ba *kv.BatchRequest, q kv.Request, r kv.Response) {
	if q.Span().Key.Less(firstKey) || ba.WaitPolicy > kv.WaitSkip {
		return
	}
	out := observed.Read{After: int32(len(x.Writes)), Some: ba.WaitPolicy == kv.WaitSkip}
	name := x.recorder.name
	counted := x.counted()
	row := func(k keys.Key, value []byte, absent bool, wall int64, logical int32) {
		if x.hasWritten(k) {
			return
		}
		key := name(k)
		out.Rows = append(out.Rows, observed.Row{Key: key, Absent: absent, TS: history.Timestamp{Wall: wall, Logical: logical}})
		if counted && len(x.readValues) < maxReadValues {
			x.readValues = append(x.readValues, readValue{key, value})
		}
	}
	switch r := r.(type) {
	case *kv.GetResponse:
		if r.Exists || !out.Some {
			row(q.Span().Key, r.Value, !r.Exists, r.Timestamp.Wall, r.Timestamp.Logical)
		}
	case *kv.ScanResponse, *kv.ReverseScanResponse:
		span := kv.Covered(q, r)
		if !span.Valid() {
			return
		}
		rows, _ := kv.ScanResult(r)
		out.End = x.recorder.name(span.End())
		out.Rows = make([]observed.Row, 0, len(rows))
		if len(rows) > maxInternedRows {
			name = func(k keys.Key) string { return string(k) }
		}
		for i := range rows {
			row(rows[i].Key, rows[i].Value, false, rows[i].Timestamp.Wall, rows[i].Timestamp.Logical)
		}
		out.Key = x.recorder.name(span.Key)
		x.Reads = append(x.Reads, out)
		x.recorder.size += int64(len(out.Rows)) + 1
		return
	}
	if len(out.Rows) > 0 {
		out.Key = out.Rows[0].Key
		x.Reads = append(x.Reads, out)
		x.recorder.size += 2
	}
}

// write records what a request has written to users' tables.
func (x *Txn) write(q kv.Request, seq int32) {
	if w, ok := x.recorder.writeOf(q); ok {
		if x.Level != observed.Serializable && x.recorder.isRowKey(q.Span().Key) {
			w.Statement = x.conn.statement.number
		}
		x.wrote(w, q, seq)
	}
}

// writeOf returns the write of a request, if it writes a key of a user's table.
func (p *Recorder) writeOf(q kv.Request) (w observed.Write, ok bool) {
	k := q.Span().Key
	if !q.Method().Intents() || q.Method().Ranged() || k.Less(firstKey) {
		return w, false
	}
	return observed.Write{Key: p.name(k), Delete: q.Method() == kv.Delete}, true
}

// wrote records a write, and reports whether it is the transaction's first of that key.
func (x *Txn) wrote(w observed.Write, q kv.Request, seq int32) (first bool) {
	n := len(x.Writes)
	// A key above all earlier ones is new. The map is built only when that order breaks.
	first = x.own == nil && (n == 0 || x.Writes[n-1].Key < w.Key)
	if !first {
		if x.own == nil {
			x.own = make(map[string]bool, n)
			for _, earlier := range x.Writes {
				x.own[earlier.Key] = true
			}
		}
		first = !x.own[w.Key]
		x.own[w.Key] = true
	}
	if n == cap(x.Writes) {
		x.Writes = slices.Grow(x.Writes, n/2)
	}
	x.Writes = append(x.Writes, w)
	x.seqs = append(x.seqs, seq)
	if x.counted() {
		x.writers = append(x.writers, writer{x.conn.statement.text, valueOf(q)})
	}
	x.recorder.size++
	return first
}

// hasWritten reports whether the transaction has written a key.
func (x *Txn) hasWritten(k keys.Key) bool {
	if x.own != nil || len(x.Writes) == 0 {
		return x.own[string(k)]
	}
	i := sort.Search(len(x.Writes), func(i int) bool { return x.Writes[i].Key >= string(k) })
	return i < len(x.Writes) && x.Writes[i].Key == string(k)
}

// writes notes all writes of a batch whose outcome is unknown.
func (x *Txn) writes(ba *kv.BatchRequest, seq int32) {
	for _, r := range ba.Requests {
		x.write(r, seq)
	}
}

// hasRows reports whether the transaction has written a row, or has read one that it may write
// together with its commit. Below SERIALIZABLE it must have locked that row.
func (x *Txn) hasRows() bool {
	return len(x.Writes) > 0 || slices.ContainsFunc(x.Reads, func(r observed.Read) bool {
		exists := slices.ContainsFunc(r.Rows, func(row observed.Row) bool { return !row.Absent })
		return exists && (x.Level == observed.Serializable || r.Lock == observed.RowLocked)
	})
}

// counted reports whether the transaction is that of an external client whose commits are counted.
func (x *Txn) counted() bool {
	return x.conn != nil && x.conn.external != nil && x.conn.external.Counted()
}

// OnAnswer arranges for fn to be called when the client receives the outcome.
func (x *Txn) OnAnswer(fn func()) { x.onAnswer = append(x.onAnswer, fn) }

// Statements returns the statements of a transaction that has ended.
func (x *Txn) Statements() []conn.Statement {
	statements, _ := x.Text.(statementList)
	return statements
}
