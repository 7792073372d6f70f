package driver

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"simulacrum/checker/history"
	"simulacrum/sim/env"
)

// ErrRollback is what a client returns from a transaction that it does not want.
var ErrRollback = errors.New("rolled back by its client")

// Transaction is one under way: the workload drives it, the history records it as
// one operation. Only what a commit would keep stands in the operation. Writes that
// are undone, by a new attempt or a savepoint, are recorded as a Fail of their own, so
// that whoever sees them is known to have seen what must not be seen.
type Transaction struct {
	*Base
	Client   *Client
	Op       *history.Op
	Tx       Tx
	attempts int
	kinds    []string // what this attempt did, of what must be done in a run
	// Known is what a key must hold when this attempt reads it again: what it wrote
	// itself or has read before.
	Known          map[string]history.Value
	Contradictions []string  // reads of this attempt that contradict known
	quit           bool      // the client rolled back
	last           bool      // the next operations that only write take the commit with them
	fixed          Timestamp // at which this attempt must commit, if it is not zero
	paused         bool      // the attempt waited between its operations
	// statements of SQL that this attempt ran.
	statements []string
}

// Transact runs fn as one interactive transaction and records it. If the task ends meanwhile, the
// operation stays open.
func (b *Base) Transact(t env.Task, c *Client, o TxnOptions, fn func(x *Transaction) error) Outcome {
	x := &Transaction{Base: b, Client: c, Op: c.Invoke()}
	x.Op.Stale = o.At != (Timestamp{})
	x.Op.Interactive = true
	o.CommitWait = o.CommitWait || b.Txn.CommitWait
	res, err := c.txns().Txn(t, o, func(tx Tx) error {
		x.begin(tx)
		if o.Priority == LowPriority && x.attempts > 1 {
			x.Op.GaveWayUntil = c.Now()
		}
		err := fn(x)
		x.quit = errors.Is(err, ErrRollback)
		return err
	})
	b.attempts += x.attempts
	x.reportContradictions()
	b.internal(x.Op, err)
	ts := history.Timestamp(res.Commit)
	switch {
	case err == nil:
		x.Op.Gateway = res.Gateway
		if x.Op.Stale && res.Commit != o.At {
			b.reportMalformed(x.Op, "a historical transaction at %v was served at %s", o.At, ts)
		}
		if x.fixed != (Timestamp{}) && res.Commit != x.fixed {
			b.reportMalformed(x.Op, "had the fixed timestamp %s but committed at %s", history.Timestamp(x.fixed), ts)
		}
		for _, kind := range x.kinds {
			b.Count(kind)
		}
		if len(x.statements) > 0 {
			b.StatementsByCommit[ts] = x.statements
		}
		c.complete(x.Op, ts, nil)
	case x.quit:
		b.rolledBack++
		c.Recorder.Complete(x.Op, c.Now(), history.Fail, ErrRollback.Error(), history.Timestamp{})
	default:
		c.complete(x.Op, ts, err)
	}
	return Outcome{x.Op, err}
}

// begin starts an attempt, and discards what the previous one has done.
func (x *Transaction) begin(tx Tx) {
	if x.attempts++; x.attempts > 1 {
		x.retries++
		x.Op.Breaks = nil
		x.undo(x.Op.Actions)
		x.reportContradictions()
	}
	x.Tx, x.Op.Actions, x.kinds, x.Contradictions, x.quit, x.paused, x.last = tx, nil, nil, nil, false, false, false
	x.fixed, x.statements = Timestamp{}, nil
	x.Known = map[string]history.Value{}
}

// reportContradictions tells of those of an attempt, whatever became of it: until a client
// is told that it must begin anew, or may not go on, it sees what it has written, and
// sees it as of one moment.
func (x *Transaction) reportContradictions() {
	for _, text := range x.Contradictions {
		x.reportMalformed(x.Op, "%s", text)
	}
}

// undo records that writes are undone.
func (x *Transaction) undo(actions []history.Action) {
	writes := slices.DeleteFunc(slices.Clone(actions), func(a history.Action) bool { return !a.F.Writes() })
	if len(writes) > 0 {
		u := x.Client.Invoke(writes...)
		x.Client.Recorder.Complete(u, x.Client.Now(), history.Fail, history.Undone, history.Timestamp{})
	}
}

// Count notes that the attempt did something of a kind.
func (x *Transaction) Count(kind string) { x.kinds = append(x.kinds, kind) }

// Do executes steps in order. Their writes are recorded before other clients can see them.
// After a condition that failed the transaction goes on as if they had not been, unless
// the commit was with them: then nothing of it has happened.
func (x *Transaction) Do(t env.Task, steps ...Step) error {
	ops := make([]Op, len(steps))
	at := len(x.Op.Actions)
	for i, s := range steps {
		ops[i] = s.Op
		x.Op.Actions = append(x.Op.Actions, s.Action)
	}
	send := x.Tx.Do
	if x.last && !slices.ContainsFunc(ops, Op.hasResult) {
		send = x.Tx.Commit
		x.Count(KindAtOnce)
	}
	results, err := send(t, ops...)
	var cond *ConditionError
	switch {
	case errors.As(err, &cond) && cond.Index >= 0 && cond.Index < len(steps):
		actual, bad := Decode(cond.Actual)
		if bad != nil {
			x.Contradictions = append(x.Contradictions, "condition failed: "+bad.Error())
		}
		x.undo(x.Op.Actions[at:])
		x.Op.Actions = append(x.Op.Actions[:at:at], history.Action{F: history.Read, Key: steps[cond.Index].Action.Key, Result: actual})
		x.CheckRead(&x.Op.Actions[at])
		return err
	case err != nil:
		return err
	case len(results) != len(steps):
		return fmt.Errorf("%d operations were answered by %d results", len(steps), len(results))
	}
	for i, s := range steps {
		a := &x.Op.Actions[at+i]
		if s.Read != nil {
			v, odd := s.Read(results[i])
			if odd != nil {
				x.Contradictions = append(x.Contradictions, odd.Error())
			}
			a.Result = v
		}
		if s.Op.Limit > 0 {
			x.limit(a, s.Op, results[i])
		}
		x.CheckRead(a)
	}
	return nil
}

// hasResult reports whether the operation returns a value, a count or rows.
func (o Op) hasResult() bool { return !slices.Contains([]Kind{Put, Delete, CPut, InitPut}, o.Kind) }

// limit removes the keys that a limited scan did not reach from its action.
func (x *Transaction) limit(a *history.Action, op Op, res OpResult) {
	if int64(len(res.Rows)) > op.Limit {
		x.Contradictions = append(x.Contradictions, fmt.Sprintf("a scan returned %d rows of at most %d", len(res.Rows), op.Limit))
	}
	switch {
	case !res.More:
		return
	case len(res.Rows) == 0:
		a.Result = history.Value{} // it says nothing about any key
		return
	}
	last := string(res.Rows[len(res.Rows)-1].Key)
	covered := slices.DeleteFunc(slices.Clone(a.Arg.Rows()), func(r history.Row) bool {
		return op.Kind == Scan && r.Key > last || op.Kind == ReverseScan && r.Key < last
	})
	a.Arg = history.Rows(covered...)
}

// Record records an action that a SQL statement has just done.
func (x *Transaction) Record(a history.Action) {
	x.CheckRead(&a)
	x.Op.Actions = append(x.Op.Actions, a)
}

// CheckRead compares the result of an action with Known, and updates Known. For a read, it records
// the present time as that of the answer.
func (x *Transaction) CheckRead(a *history.Action) {
	if !a.F.Writes() && !a.Result.IsNone() {
		a.Answered = x.Client.Now()
	}
	switch a.F {
	case history.Read:
		x.see(a.Key, a.Result)
	case history.Scan:
		if a.Result.IsNone() {
			return
		}
		for _, r := range ScannedRows(a) {
			x.see(r.Key, r.Value)
		}
	case history.Write, history.CAS:
		x.Known[a.Key] = a.Arg
	case history.Delete:
		x.Known[a.Key] = history.NoKey()
	case history.Increment:
		x.Known[a.Key] = a.Result
	case history.Add:
		delete(x.Known, a.Key)
	case history.Append:
		if v, ok := x.Known[a.Key]; ok {
			n, _ := a.Arg.Int()
			x.Known[a.Key] = history.List(append(slices.Clone(v.List()), n)...)
		}
	}
}

// ScannedRows returns a row for each key that a scan covered, including the absent ones.
func ScannedRows(a *history.Action) []history.Row {
	rows, found := slices.Clone(a.Arg.Rows()), a.Result.Rows()
	for i := range rows {
		rows[i].Value = history.NoKey()
		if j := slices.IndexFunc(found, func(r history.Row) bool { return r.Key == rows[i].Key }); j >= 0 {
			rows[i] = found[j]
		}
	}
	return rows
}

func (x *Transaction) see(key string, v history.Value) {
	was, ok := x.Known[key]
	same := was.Equal(v) || len(was.List()) == 0 && len(v.List()) == 0 && was.Kind() != history.IntKind && v.Kind() != history.IntKind
	if ok && !same {
		x.Contradictions = append(x.Contradictions, fmt.Sprintf("%s was read as %s after the same transaction wrote or read %s", key, v, was))
	}
	x.Known[key] = v
}

// savepoint is a moment of an attempt with what was recorded and known by then.
type savepoint struct {
	db      Savepoint
	actions int
	kinds   int
	known   map[string]history.Value
}

// savepoint names the present moment.
func (x *Transaction) savepoint(t env.Task) (savepoint, error) {
	db, err := x.Tx.Savepoint(t)
	return savepoint{db, len(x.Op.Actions), len(x.kinds), maps.Clone(x.Known)}, err
}

// rollback rolls back to a savepoint.
func (x *Transaction) rollback(t env.Task, s savepoint) error {
	if err := x.Tx.RollbackTo(t, s.db); err != nil {
		return err
	}
	x.undoSince(s)
	return nil
}

// undoSince records that the writes after a savepoint are undone. Later reads stay in the operation,
// unless they have read one of those writes.
func (x *Transaction) undoSince(s savepoint) {
	since := x.Op.Actions[s.actions:]
	x.undo(since)
	wrote := map[string]bool{}
	kept := slices.Clone(x.Op.Actions[:s.actions])
	for _, a := range since {
		seen := a
		if a.F == history.CAS {
			seen = history.Action{F: history.Read, Key: a.Key, Result: a.Expect}
		}
		own := wrote[a.Key] || slices.ContainsFunc(a.Arg.Rows(), func(r history.Row) bool { return wrote[r.Key] })
		if !seen.F.Writes() && !own {
			kept = append(kept, seen)
		}
		wrote[a.Key] = wrote[a.Key] || a.F.Writes()
	}
	x.Op.Actions, x.kinds, x.Known = kept, x.kinds[:s.kinds], maps.Clone(s.known)
	x.Count(KindUndone)
}

// fix has the attempt commit at the timestamp at which it has read so far.
func (x *Transaction) fix(t env.Task) (err error) {
	x.fixed, err = x.Tx.Fix(t)
	x.Count(KindFixed)
	return err
}

// think pauses between two statements. The bounds of liveness allow for the pauses of one attempt. A retry
// keeps its locks and pauses again, any number of times, so its pauses are reported.
func (x *Transaction) think(t env.Task, d time.Duration) error {
	from := x.Client.Now()
	err := x.Pause(t, d)
	if x.attempts > 1 && x.Client.PausedInRetry != nil {
		x.Client.PausedInRetry(from, x.Client.Now())
	}
	return err
}

// Pause sleeps in the middle of a transaction, no longer than clients are to work.
func (x *Transaction) Pause(t env.Task, d time.Duration) error {
	const slice = 250 * time.Millisecond
	x.paused = true
	for d > 0 && !x.Client.Done() {
		if err := t.Sleep(min(d, slice)); err != nil {
			return fmt.Errorf("%w: %v", ErrRollback, err)
		}
		d -= slice
	}
	return nil
}
