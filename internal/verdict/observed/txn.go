package observed

import (
	"fmt"

	"simulacrum/checker/history"
)

// Txn is a transaction of a client. If it was tried again, the last attempt counts.
type Txn struct {
	Client, Gateway string
	// Begin and End are true virtual nanoseconds, as the client saw them: when it asked first, and when it was told of the commit.
	// End is history.Never if it was not told.
	Begin, End int64
	// TS is the commit timestamp, or zero if it is not known whether the transaction took effect.
	TS    history.Timestamp
	Level Level
	// Stale: the client asked for the past.
	Stale bool
	// Failed: it certainly had no effect, and counts among the operations alone. It has neither reads nor writes.
	Failed bool
	// Text prints the statements.
	Text fmt.Stringer
	// Err is why it failed, or why its outcome is not known.
	Err    string
	Reads  []Read
	Writes []Write
}

// Read is a key or a span that a transaction read, without what it had written there itself.
type Read struct {
	Key string
	End string // the span's end, which does not belong to it; "": the key alone
	// Some: keys may have been left out, and what is not among Rows says nothing.
	Some bool
	Rows []Row
	// After is how many of the transaction's writes came before.
	After int32

	// The other fields count only below Serializable.

	// Statement numbers the transaction's statements from 1.
	Statement int32
	// TS is the snapshot. If it is zero, the read must be valid at the commit.
	TS history.Timestamp
	// Begin is when the statement began, if the read is on the statement's own snapshot, or else 0.
	Begin int64
	Lock  Lock
}

// Row is the version of a key that a read found. Without a value TS is that of the deletion, or zero.
type Row struct {
	Key    string
	TS     history.Timestamp
	Absent bool
}

// Write is a key that a transaction wrote.
type Write struct {
	Key    string
	Delete bool
	Undone bool // by a rollback to a savepoint
	// Statement is that of the reads from which the value is computed, or 0 if it is not computed
	// from the key's own value, like an index entry.
	Statement int32
}
