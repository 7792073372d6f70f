// Package sqlstate holds PostgreSQL's error codes and the one error type that SQL
// statements end with. Whatever leaves a connection is an *Error: a client decides by
// its Code whether to retry, to report or to give up.
package sqlstate

import (
	"errors"
	"fmt"
)

// Code is a SQLSTATE: five characters, of which the first two name the class.
type Code string

// Error is what a statement fails with. Its fields are those of PostgreSQL's protocol.
type Error struct {
	Code       Code
	Message    string
	Detail     string
	Hint       string
	Position   int // in characters from the start of the statement, from 1 on; 0: nowhere in particular
	Schema     string
	Table      string
	Column     string
	DataType   string
	Constraint string
	Context    string // the calls of routines that were active, one a line, the innermost first
	Routine    string // PostgreSQL's function that reports this error, where drivers act on its name
	Severity   string // of a notice, such as INFO; empty: NOTICE if Code is Successful, else WARNING
	Cause      error  // what failed below SQL, for people who look into the database; not sent to clients
	// Row is set if Detail shows stored values, until the session has removed those that its user may not read.
	Row *Row
	// Reason is the end of Message that only admins may see; see WithReason.
	Reason string
}

// Row describes the stored values in the detail of an error.
type Row struct {
	Table uint64
	// Columns names the columns that the detail shows. If it is nil, that may be any.
	Columns []string
	// Values has the text of each column if the detail is a failing row, which can be shown in part.
	Values []string
	// Written names the columns whose values the statement itself has given.
	Written []string
	// Redacted is the detail for a user who may see none of the values.
	Redacted string
}

// Showing returns e with a description of the stored values in its detail.
func (e *Error) Showing(row Row) *Error {
	e.Row = &row
	return e
}

// New returns an error with a message in PostgreSQL's manner: no capital letter, no full stop.
func New(code Code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// Error implements error.
func (e *Error) Error() string { return e.Message }

// ErrRetry is the cause of errors that ask for the transaction to be run again, and do not come from the layers below.
var ErrRetry = errors.New("the transaction must be run again")

// ErrForcedRetry is the ErrRetry of crdb_internal.force_retry, which measures the time since the first attempt.
var ErrForcedRetry = fmt.Errorf("%w, on request", ErrRetry)

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// WithReason appends the text of a lower layer's error to the message. It can contain keys, which
// consist of column values, so the session removes it for a user who is no admin.
func (e *Error) WithReason(reason error) *Error {
	e.Reason = ": " + reason.Error()
	e.Message += e.Reason
	return e
}

// WithHint returns e with a hint, which says what to do.
func (e *Error) WithHint(format string, args ...any) *Error {
	e.Hint = fmt.Sprintf(format, args...)
	return e
}

// WithDetail returns e with a detail, which says more of what happened.
func (e *Error) WithDetail(format string, args ...any) *Error {
	e.Detail = fmt.Sprintf(format, args...)
	return e
}

// At returns e with a position, unless it has one: the innermost place wins.
func (e *Error) At(position int) *Error {
	if e.Position == 0 {
		e.Position = position
	}
	return e
}

// As returns err as an *Error. What is none becomes an internal error (XX000): a bug,
// since everything that SQL expects to fail has a code.
func As(err error) *Error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	return &Error{Code: Internal, Message: "internal error: " + err.Error(), Cause: err}
}

// CodeOf is the code of err, or Internal if it has none.
func CodeOf(err error) Code { return As(err).Code }
