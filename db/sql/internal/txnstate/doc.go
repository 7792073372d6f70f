// Package txnstate is the state machine of a SQL session's transaction.
//
//	         Statement            Begin              Error
//	None ----------------> Implicit -------> Explicit -------> Aborted
//	 ^                        |               |  |  ^             |
//	 |  Sync, Commit,         |       Commit, |  |  +-------------+ RollbackTo
//	 |  Rollback, Error       |      Rollback |  |                |
//	 +------------------------+---------------+  | EarlyCommit    | Commit, Rollback
//	 +<------------------ CommitWait <-----------+                |
//	 +<-----------------------------------------------------------+
//
// One table lists what every event does in every state. It follows PostgreSQL 15. CommitWait is the
// only addition: it serves CockroachDB's client-side retry protocol.
//
// The package performs no I/O. A [Handler] commits and rolls back, and its End method is called
// exactly once for each transaction, however the transaction ends. Everything that lives as long as
// a transaction (portals, SET LOCAL, descriptor leases) is released there.
package txnstate
