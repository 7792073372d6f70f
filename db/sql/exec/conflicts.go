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
		out, undone, err := l.attempt(func(err error) bool {
			return err == plan.ErrConflictChanged || fetch.BlockedAt(err) != nil || duplicateOf(err) != nil || raceOf(err) != nil
		})
		l.c.noWait = false
		if undone {
			return nil, nil
		}
		l.next = l.batch.N
		return out, err
	})
}

// resolveConflicts runs ON CONFLICT for one row, until no concurrent transaction interferes.
func (l *rowLoop) resolveConflicts() (*types.Batch, error) {
	c := l.c
	lostRace := func(err error) bool {
		dup := duplicateOf(err)
		return dup != nil && c.Txn.ReadTimestamp().Less(dup.Timestamp) || raceOf(err) != nil
	}
	for retried := false; ; retried = true {
		out, undone, err := l.attempt(lostRace)
		switch {
		case err == plan.ErrConflictChanged && retried && c.isolation() == kv.RepeatableRead:
			return nil, c.concurrentChange("update")
		case err == plan.ErrConflictChanged: // nothing was written, and the row stays locked if it still exists
		case !undone:
			return out, err
		case raceOf(err) != nil:
			if err := raceOf(err).wait(c); err != nil {
				return nil, err
			}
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

// attempt runs the body under a savepoint. If it fails with an error for which undoes is true, attempt
// rolls back its writes and locks, and returns that error with undone set.
func (l *rowLoop) attempt(undoes func(error) bool) (out *types.Batch, undone bool, err error) {
	c := l.c
	savepoint, err := c.Txn.Savepoint(c.Task)
	if err != nil {
		return nil, false, err
	}
	defer c.Txn.Release(savepoint)
	restoreModified := c.SaveModified()
	if out, err = l.runTentatively(); err == nil || !undoes(err) {
		return out, false, err
	}
	restoreModified()
	if err := c.Txn.RollbackTo(c.Task, savepoint); err != nil {
		return nil, false, err
	}
	return nil, true, err
}

// runTentatively runs the body, and passes its rows to checks and cascades only if it succeeds.
func (l *rowLoop) runTentatively() (out *types.Batch, err error) {
	c, keepID := l.c, l.n.Mutation.Keep
	if keepID == 0 {
		return l.runBody()
	}
	keep := c.buffers[keepID]
	written := newSpool(c, keep.cols)
	defer written.close()
	c.buffers[keepID] = written
	out, err = l.runBody()
	if c.buffers[keepID] = keep; err != nil {
		return nil, err
	}
	if err := c.checkExclusionArbiters(l.n.Mutation, written); err != nil {
		return nil, err
	}
	rows, err := written.read()
	if err == nil {
		err = keep.fill(rows)
	}
	return out, err
}
