package driver

import (
	"time"

	"simulacrum/sim/env"
)

// Handles is a client endpoint whose transactions have no retry loop: the caller decides what to
// call after each error. Package cluster implements it for the key-value API and for SQL.
type Handles interface {
	BeginTxn(t env.Task) (Handle, error)
}

// Handle is an open transaction. It passes each call to the database, whatever the state.
type Handle interface {
	Tx
	// Restart begins the next attempt.
	Restart(t env.Task) error
	// Rollback ends the transaction. It can be called more than once.
	Rollback(t env.Task)
	// SendInvalid sends a request that the database must reject.
	SendInvalid(t env.Task) error
	// Set changes an option. d is its value, or a source of randomness if it is not a duration.
	Set(t env.Task, o Option, d time.Duration) error
	// Classify returns the kind of an error that a method has returned.
	Classify(err error) ErrorKind
	// Closed reports whether further calls would not reach the transaction, as after the end of a
	// SQL transaction block.
	Closed() bool
	// Result describes the commit, and returns the timestamp that it had to precede, if any.
	Result() (r TxnResult, deadline Timestamp)
}

// Option is a setting of a Handle.
type Option string

// The options.
const (
	OptionPriority    Option = "set priority"
	OptionNoWait      Option = "set no wait"
	OptionLockTimeout Option = "set lock timeout"
	// OptionTimeout limits the time of later calls, which then often lose their responses.
	OptionTimeout Option = "set timeout"
	// OptionDeadline limits the commit timestamp. SQL has no such option.
	OptionDeadline Option = "set deadline"
	// OptionStatement makes the calls with which a gateway begins a statement at a weak isolation level.
	// A client of a gateway may make them too, without effect. SQL has no such option.
	OptionStatement Option = "begin statement"
)

// ErrorKind classifies the errors of a Handle by what the client may do next.
type ErrorKind string

// The kinds of errors.
const (
	ErrorCondition    ErrorKind = "condition failed"
	ErrorLockConflict ErrorKind = "lock conflict"
	ErrorRejected     ErrorKind = "rejected" // the call is invalid, or not valid now
	ErrorRetry        ErrorKind = "must retry"
	ErrorAborted      ErrorKind = "aborted"
	ErrorAmbiguous    ErrorKind = "response lost"
	ErrorOther        ErrorKind = "other error" // such as a time-out; the call had no effect
)

// SpeaksSQL reports whether the client translates its operations to SQL.
func (c *Client) SpeaksSQL() bool {
	_, ok := c.KV.(SQL)
	return ok
}
