// Package waits tests that clients wait only for a reason. The check liveness allows many seconds,
// because it does not know what a request waits for. This test scripts all sessions and injects all
// faults, so it can report a needless wait of a fraction of a second.
//
//	round.go       runs the rounds
//	draw.go        draws a few sessions that compete for locks, or a crowd of them
//	operations.go  their statements and key-value requests, with the locks that each takes
//	bystanders.go  draws statements on rows that no other session has written, in tables with constraints
//	modes.go       the lock modes and their conflicts
//	schema.go      schema changes and statistics, their stalled commits, and what they leave behind
//	session.go     runs a session, which commits, rolls back, disconnects or crashes
//	faults.go      lost requests, reset connections, lease transfers, splits and merges
//	outages.go     crashed, paused, drained and partitioned nodes
//	bounds.go      derives the allowed times from the knobs
//	model.go       decides whether a wait has a reason
//	locktimeout.go decides when the timer of lock_timeout may start again
//	lockhistory.go judges the victims of deadlocks, and the order of grants
//	roundtrips.go  counts the round trips of batches that span ranges
//
// The check waits requires:
//
//   - A call returns promptly, unless a chain of conflicting locks leads to a session that is still
//     at work, or the cluster is recovering from a fault.
//   - A statement that names its rows by key waits for no other row, not even in its constraints and cascades.
//   - The locks of a finished, idle or disconnected session, or of a failed gateway, become free in time.
//   - A deadlock is broken in time. Among table and advisory locks, a request fails only if it is
//     still in a cycle of holders, and passes a conflicting waiter only to resolve another cycle.
//   - Reads and writes do not wait for a job, even if its commit stalls, unless they bypass the
//     descriptor lease.
//   - Each step of a schema change follows the last one within the time that gossip needs.
//   - Interrupted jobs end, and gateways get descriptor leases again.
//   - A batch without limits takes one round trip, however many ranges it spans.
//   - lock_timeout, statement_timeout and NOWAIT end a wait, and not too early.
//   - Waiters for one exclusive lock get it in the order of their arrival.
//   - Without a fault, a call fails only because of a conflict or of its own time-out.
//   - While a majority is healthy, each range serves each healthy gateway again in time.
//   - The replicas of a node that has returned catch up, also in idle ranges.
//
// Fault model: the cluster has one region with fast disks, and no faults but those of this package.
// The bounds follow the knobs that bounds.go reads, and assume that no other knob slows requests.
// The faults are not part of the fault plan, so -shrink cannot remove them. A violation lists the last
// steps in -json.
package waits
