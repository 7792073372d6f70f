package kv

import (
	"simulacrum/db/hlc"
	"simulacrum/sim/env"
)

// Sender delivers batches: to a store, to a range wherever it is, to a cluster. It
// always returns a response, with Err set if the batch failed. t is the task that
// waits, and its deadline binds the sender as the batch's own does. The sender
// does not change ba; the caller leaves it unchanged for ever.
type Sender interface {
	Send(t env.Task, ba *BatchRequest) *BatchResponse
}

// SenderFunc is a function as a Sender.
type SenderFunc func(t env.Task, ba *BatchRequest) *BatchResponse

// Send implements Sender.
func (f SenderFunc) Send(t env.Task, ba *BatchRequest) *BatchResponse { return f(t, ba) }

// RangeSender is a Sender that can tell whether one range holds all that a batch reads.
type RangeSender interface {
	Sender
	// SendWithin delivers a batch that only reads if one range holds all of it: then it is one
	// snapshot of the present, also without a transaction. Otherwise within is false, and nothing
	// was read.
	SendWithin(t env.Task, ba *BatchRequest) (br *BatchResponse, within bool)
}

// TxnOptions are what a transaction begins with.
type TxnOptions struct {
	Name       string      // for people
	Priority   int32       // 0: drawn by lot
	CommitWait bool        // see Txn.CommitWait
	Observer   TxnObserver // nil: none is told
	Isolation  Isolation
	// MixedLevels sets TxnMeta.MixedLevels. A weak level implies it.
	MixedLevels bool
	// WriteLatest makes the writes and locking reads of a RepeatableRead transaction act on the newest
	// version, as they do at ReadCommitted, instead of failing with WriteTooOld. SQL sets it, because it
	// detects conflicts by rows; see GetRequest.Row.
	WriteLatest bool
	// Bookkeeping exempts a node's own transaction from the knob txn.commit_wait. Clients cannot
	// observe its timestamp, and one statement may run many such transactions.
	Bookkeeping bool
	// AwaitRollback makes a rollback wait, for a few seconds at most, until the record is aborted.
	// Requests that do not wait for locks then find them free. MixedLevels implies it.
	AwaitRollback bool
}

// TxnObserver is told what the batches of a transaction ask and learn. It is called in the middle of events: it does not wait, and
// changes nothing.
type TxnObserver interface {
	// Sends is told of a batch that is about to be sent, as the client made it, with the transaction as it is before.
	Sends(ba *BatchRequest, txn *Txn)
	// Answered is told of its answer, with the transaction as it is then, and the number of the last write.
	Answered(ba *BatchRequest, br *BatchResponse, txn *Txn, last int32)
}

// Savepoint is a moment in a transaction's attempt, to go back to.
type Savepoint struct {
	ID       TxnID
	Epoch    int32
	Sequence int32 // of the last write before it
}

// TxnSender coordinates one transaction, attempt after attempt. Send delivers its
// batches, the last of which ends with an EndTxn, in the order of the calls: those
// that come while another is under way wait.
//
// After an error that is Retryable every further batch but a rollback fails with
// that error, until Restart. After one of the kinds ConditionFailed, LockConflict
// and BadRequest the transaction goes on as if the batch had never been. After any
// other it can only be rolled back.
type TxnSender interface {
	Sender
	// Txn is the transaction as it stands. It must not be changed.
	Txn() *Txn
	// Restart begins the next attempt. It is an error if none is due.
	Restart(t env.Task) *Error
	// Savepoint names the present moment.
	Savepoint(t env.Task) (Savepoint, *Error)
	// RollbackTo undoes the writes after the savepoint, which stays. What was read
	// since then stays read.
	RollbackTo(t env.Task, s Savepoint) *Error
	// SetPriority changes the priority from the next batch on. A transaction that has taken a
	// lock can only raise it.
	SetPriority(priority int32)
	// FixTimestamp has the transaction read and commit at ts or not at all; an empty
	// ts means its present read timestamp. Another than that can be asked for only
	// before the first batch of the attempt, and not further ahead than clocks may be.
	FixTimestamp(t env.Task, ts hlc.Timestamp) *Error
}

// Stepper is a TxnSender whose reads need not see everything that the transaction has
// written.
type Stepper interface {
	// Step has every read from now on see the transaction's writes up to this moment, and
	// none of the later ones, until the next Step. Writes that depend on what is there, such
	// as a ConditionalPut, see all writes before them as ever. It holds for further attempts
	// too, each of which begins as if with a Step.
	Step()
}

// Snapshotter is a Stepper whose reads can go back to an earlier Step.
type Snapshotter interface {
	Stepper
	// Snapshot is a Step, and returns its number, which is not 0. A read that states it as its sequence
	// sees what was written by then and nothing later, for the rest of the attempt.
	Snapshot() int32
}

// TxnStarter begins transactions.
type TxnStarter interface {
	Begin(t env.Task, o TxnOptions) (TxnSender, *Error)
}
