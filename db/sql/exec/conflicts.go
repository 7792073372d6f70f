package exec

import (
	"errors"

	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/db/sql/fetch"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// ON CONFLICT must act on the newest rows, but it searches a snapshot. If the row that it found has
// changed, or its insert meets a newer row, it searches again at a new snapshot. DO NOTHING need not
// if the changed row still conflicts.

// runBatch runs ON CONFLICT for all rows of the input batch at once. If it meets a concurrent
// transaction it has no effect, and leaves the rows to runRow.
func (l *rowLoop) runBatch() (*types.Batch, error) {
	if !l.c.isolation().Weak() {
		l.next = l.batch.N
		return l.withRows(l.batch, l.runBody)
	}
	return l.withRows(l.batch, func() (*types.Batch, error) {
		l.c.noWait = true
		out, undo, err := l.attempt()
		l.c.noWait = false
		if err == plan.ErrConflictChanged || fetch.BlockedAt(err) != nil || duplicateOf(err) != nil || raceOf(err) != nil {
			return nil, undo()
		}
		l.next = l.batch.N
		return out, err
	})
}

// resolveConflicts runs ON CONFLICT for one row, until no concurrent transaction interferes.
func (l *rowLoop) resolveConflicts() (*types.Batch, error) {
	c := l.c
	for retried := false; ; retried = true {
		out, undo, err := l.attempt()
		switch dup := duplicateOf(err); {
		case err == plan.ErrConflictChanged && retried && c.isolation() == kv.RepeatableRead:
			return nil, c.concurrentChange("update")
		case err == plan.ErrConflictChanged: // nothing was written, and the row stays locked if it still exists
		case dup != nil && c.Txn.ReadTimestamp().Less(dup.Timestamp):
			if err := undo(); err != nil {
				return nil, err
			}
		case raceOf(err) != nil:
			if err := undo(); err != nil {
				return nil, err
			}
			if err := raceOf(err).wait(c); err != nil {
				return nil, err
			}
		default:
			return out, err
		}
		c.probe(rules.ConflictRetried)
		if err := c.readLatest(); err != nil {
			return nil, err
		}
	}
}

// duplicateOf returns the existing entry if err is the statement's own violation of a unique index.
func duplicateOf(err error) *kv.KeyValue {
	var violation *sqlstate.Error
	var cause *kv.Error
	if errors.As(err, &violation) && violation.Context == "" && errors.As(violation.Cause, &cause) && cause.Kind == kv.ConditionFailed {
		return cause.Actual
	}
	return nil
}

// attempt runs the body under a savepoint. After an error, undo rolls back its writes and locks.
func (l *rowLoop) attempt() (out *types.Batch, undo func() error, err error) {
	c, keepID := l.c, l.n.Mutation.Keep
	savepoint, err := c.Txn.Savepoint(c.Task)
	if err != nil {
		return nil, nil, err
	}
	restoreModified := c.SaveModified()
	undo = func() error {
		restoreModified()
		return c.Txn.RollbackTo(c.Task, savepoint)
	}
	if keepID == 0 {
		out, err = l.runBody()
		return out, undo, err
	}
	// Checks and cascades must not see the rows of a failed attempt.
	keep := c.buffers[keepID]
	written := newSpool(c, keep.cols)
	defer written.close()
	c.buffers[keepID] = written
	out, err = l.runBody()
	if c.buffers[keepID] = keep; err != nil {
		return nil, undo, err
	}
	if err := c.checkExclusionArbiters(l.n.Mutation, written); err != nil {
		return nil, undo, err
	}
	rows, err := written.read()
	if err == nil {
		err = keep.fill(rows)
	}
	return out, undo, err
}
