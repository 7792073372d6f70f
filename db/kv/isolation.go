package kv

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/sim/env"
)

// Isolation is the isolation level of a transaction.
type Isolation uint8

// The levels, from the strongest to the weakest.
const (
	// Serializable transactions read and commit at one timestamp.
	Serializable Isolation = iota
	// RepeatableRead transactions read from one snapshot, and may commit above it.
	RepeatableRead
	// ReadCommitted transactions take a snapshot for each statement, or for each batch until
	// TxnHandle.NextStatement is first called.
	ReadCommitted
	numIsolations
)

var isolationNames = [numIsolations]string{"serializable", "repeatable read", "read committed"}

// String returns the level as SQL's SHOW prints it.
func (i Isolation) String() string {
	if !i.Valid() {
		return "unknown isolation level"
	}
	return isolationNames[i]
}

// Valid reports whether i is one of the three levels.
func (i Isolation) Valid() bool { return i < numIsolations }

// Weak reports whether the level is weaker than Serializable.
func (i Isolation) Weak() bool { return i != Serializable }

// ParseIsolation parses the name of a level, with a space or a hyphen between its words.
func ParseIsolation(name string) (Isolation, error) {
	if i := slices.Index(isolationNames[:], strings.ToLower(strings.ReplaceAll(name, "-", " "))); i >= 0 {
		return Isolation(i), nil
	}
	return 0, fmt.Errorf("unknown isolation level %q: use read-committed, repeatable-read or serializable", name)
}

// IsolationPolicy selects the levels of a cluster's SQL transactions. It must be the same on all
// nodes. The zero policy upgrades every transaction to Serializable.
type IsolationPolicy struct {
	// Honor runs each transaction at the level that it requests.
	Honor bool
	// Default is the initial value of default_transaction_isolation. It requires Honor.
	Default Isolation
	// Upgrade, with Honor, keeps the row locks but runs every transaction as Serializable.
	Upgrade bool
}

// StatementSender is a TxnSender that supports statements at weak isolation levels. The methods of
// TxnHandle with the same names describe it.
type StatementSender interface {
	NextStatement()
	EnsureSnapshot(t env.Task) *Error
	ReadLatest(t env.Task) *Error
	SetDeadlockTimeout(d time.Duration)
	WaitsFor(t env.Task) ([]LockWaiter, *Error)
}

// NextStatement begins a statement. At ReadCommitted, the next read takes a new snapshot. So it does
// at RepeatableRead until EnsureSnapshot is called; from then on reads return to that snapshot.
func (tx *TxnHandle) NextStatement() {
	if s, ok := tx.sender.(StatementSender); ok {
		s.NextStatement()
	}
}

// EnsureSnapshot takes the statement's snapshot now instead of at its first read. It has no effect
// at Serializable.
func (tx *TxnHandle) EnsureSnapshot(t env.Task) error {
	if s, ok := tx.sender.(StatementSender); ok {
		return s.EnsureSnapshot(t).orNil()
	}
	return nil
}

// ReadLatest takes a new snapshot, even at RepeatableRead. It lasts until NextStatement, or until
// the function that SaveStep returned is called. A serializable transaction moves to the present only
// if it has read nothing.
func (tx *TxnHandle) ReadLatest(t env.Task) error {
	if s, ok := tx.sender.(StatementSender); ok {
		return s.ReadLatest(t).orNil()
	}
	if tx.Txn().Isolation.Weak() {
		return Errorf(BadRequest, "ReadLatest is for transactions that are coordinated on the same node")
	}
	return nil
}

// SetDeadlockTimeout sets Txn.DeadlockTimeout, if the transaction is coordinated on this node.
func (tx *TxnHandle) SetDeadlockTimeout(d time.Duration) {
	if s, ok := tx.sender.(StatementSender); ok {
		s.SetDeadlockTimeout(d)
	}
}

// WaitsFor returns the lock waits of the batch that the transaction is sending. It omits those that
// end by themselves, such as a wait for a transaction that has finished. Any task may call it.
func (tx *TxnHandle) WaitsFor(t env.Task) ([]LockWaiter, error) {
	s, ok := tx.sender.(StatementSender)
	if !ok {
		return nil, Errorf(BadRequest, "WaitsFor is for transactions that are coordinated on the same node")
	}
	waits, err := s.WaitsFor(t)
	return waits, err.orNil()
}

// orNil converts e to an error. A nil pointer would otherwise become an error that is not nil.
func (e *Error) orNil() error {
	if e == nil {
		return nil
	}
	return e
}
