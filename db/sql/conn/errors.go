package conn

import (
	"errors"

	"simulacrum/db/kv"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// errCanceled is the error of a statement that Cancel has ended.
var errCanceled = errors.New("canceled by the client")

// timedOut reports whether a statement ended at its deadline, without effect.
func timedOut(err error) bool {
	var e *kv.Error
	return errors.Is(err, env.ErrDeadline) || errors.As(err, &e) && e.Kind == kv.Timeout
}

// translate converts an error of a lower layer. committing reports that a commit was sent. Errors that
// the SQL layer should have prevented become XX000.
func translate(err error, committing bool) *sqlstate.Error {
	var own *sqlstate.Error
	var busy *schema.InUse
	var e *kv.Error
	switch {
	case errors.As(err, &busy):
		return sqlstate.New(sqlstate.LockNotAvailable, "%s", err)
	case errors.As(err, &own) && own.Code == sqlstate.Internal && own.Cause != nil:
		// The planner labels every foreign error as internal, also that of a read for FROM [SHOW ...].
		return translate(own.Cause, committing)
	case own != nil:
		return own
	case errors.Is(err, schema.ErrStale): // results have been sent, so the gateway cannot retry
		return sqlstate.New(sqlstate.SerializationFailure, "restart transaction: %s", err).
			WithHint("Run the transaction again from its beginning.")
	case errors.Is(err, sqlstate.ErrRetry):
		return restartError("its writes came later than what it has read")
	case errors.Is(err, errCanceled):
		return sqlstate.New(sqlstate.QueryCanceled, "query execution canceled")
	case errors.Is(err, env.ErrDeadline), errors.Is(err, env.ErrTimeout):
		return sqlstate.New(sqlstate.QueryCanceled, "query execution canceled due to statement timeout")
	case errors.Is(err, env.ErrCanceled):
		return sqlstate.New(sqlstate.QueryCanceled, "query execution canceled")
	case !errors.As(err, &e):
		return sqlstate.As(err)
	}
	out := translateKV(e, committing)
	out.Cause = err
	return out
}

func translateKV(e *kv.Error, committing bool) *sqlstate.Error {
	if e.Retryable() {
		return restartError(e.Error())
	}
	if e.DiskFull() {
		return sqlstate.New(sqlstate.DiskFull, "%s", e.Message).WithHint("Add nodes, enlarge the disks, or drop tables.")
	}
	switch e.Kind {
	case kv.Ambiguous:
		if committing {
			return sqlstate.New(sqlstate.StatementCompletionUnknown, "result is ambiguous: %s", e).
				WithHint("The transaction may have been committed: look before you run it again.")
		}
		return sqlstate.New(sqlstate.RangeUnavailable, "the result of a request is unknown: %s", e)
	case kv.LockConflict:
		if e.Deadlock() {
			return sqlstate.New(sqlstate.DeadlockDetected, "deadlock detected")
		}
		return sqlstate.New(sqlstate.LockNotAvailable, "could not obtain lock on row")
	case kv.Timeout:
		return sqlstate.New(sqlstate.QueryCanceled, "query execution canceled due to statement timeout")
	case kv.NodeUnavailable:
		return sqlstate.New(sqlstate.CannotConnectNow, "%s", e)
	case kv.ReadBelowGC:
		return sqlstate.New(sqlstate.InvalidParameterValue, "the rows of that time may have been removed: the oldest that can be read are of %s", e.Timestamp)
	case kv.TimestampTooFarAhead:
		return sqlstate.New(sqlstate.InvalidParameterValue, "the timestamp is in the future")
	case kv.ConditionFailed:
		return sqlstate.New(sqlstate.UniqueViolation, "duplicate key value violates unique constraint")
	}
	return sqlstate.New(sqlstate.Internal, "internal error: %s", e)
}

// restartError returns the error that asks the client to retry its transaction.
func restartError(reason string) *sqlstate.Error {
	return sqlstate.New(sqlstate.SerializationFailure, "restart transaction: %s", reason).WithHint("Run the transaction again from its beginning.")
}
