package replay

import (
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/sqlclient"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/sim/env"
	"simulacrum/workloads/driver"
)

// Database is the system under test.
type Database interface {
	// Connect opens a connection with the given session variables.
	Connect(t env.Task, c *driver.Client, settings [][2]string) (Conn, error)
	// Outcome returns what is known so far of the transaction that ran under a label.
	Outcome(label int) Outcome
	// Jobs returns the online schema changes by the timestamps of their first steps.
	Jobs() map[history.Timestamp]*serial.Job
	// GCTTL returns how long old versions and dropped data stay readable.
	GCTTL(c *driver.Client) time.Duration
	// Online reports whether schema changes run as jobs, beside the clients' transactions.
	Online(c *driver.Client) bool

	// The other methods are called after the run.

	// AuditJobs checks the state transitions of all jobs.
	AuditJobs() Audit
	// AuditStoredData compares the stored rows and index entries with each version of their descriptors.
	AuditStoredData() Audit
	// InventedConflict reports whether an error message blames a committed write that does not exist.
	InventedConflict(message string) bool
	// HoldJobs makes each schema change job call hold before each step, once all nodes use its
	// latest descriptors. step describes how far the job has come.
	HoldJobs(hold func(t env.Task, step string))
	// DelayBackfills calls delay at each wait within a step that rewrites rows, and holds the job
	// there for the time that it returns.
	DelayBackfills(delay func() time.Duration)
	// LeaseWait returns a time within which a descriptor lease certainly expires, and whether the client's
	// time-out is longer.
	LeaseWait(c *driver.Client) (wait time.Duration, ok bool)
}

// Audit is the result of a check that the database makes of its own records.
type Audit struct {
	Checked  int
	Problems []string
	// Event is the write that shows the first problem, or 0 if only the final state does.
	Event uint64
}

// Conn is a SQL connection.
type Conn interface {
	// Label attributes the following commits to a label, for Database.Outcome.
	Label(label int)
	// Exec runs a text. It returns a result for each statement up to the first that failed.
	Exec(t env.Task, sql string) []serial.Result
	sqlclient.Conn
}

// NoLabel is the label of statements that are not replayed.
const NoLabel = -1

// Outcome is what became of a transaction that tried to commit writes or locks.
type Outcome struct {
	// Sequence is the serial.Txn.Sequence, or 0 if there was no such attempt.
	Sequence int64
	// Commit is the commit timestamp, or zero if no replica has applied the commit. Applied is the
	// true time at which the first one did.
	Commit  history.Timestamp
	Applied int64
	// Repeated is set if the gateway retried the transaction and committed it a second time.
	Repeated bool
}

// PostgresDialect returns the session variable that selects PostgreSQL's semantics.
func PostgresDialect() [2]string { return [2]string{"dialect", "postgresql"} }

// codeRetry is a serialization failure.
const codeRetry = "40001"

// causedByFault reports whether an error comes from faults or contention, and so says nothing
// about the statement.
func causedByFault(r *serial.Result) bool {
	return excuse.Claimable(excuse.ClaimCode(r.Code, r.Message))
}

// mayHaveCommitted reports whether an error leaves the outcome of a commit open.
func mayHaveCommitted(r *serial.Result) bool {
	return causedByFault(r) && r.Code != codeRetry
}
