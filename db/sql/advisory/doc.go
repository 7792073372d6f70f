// Package advisory implements PostgreSQL's advisory locks for a cluster.
//
// Each lock is one key, whose value is the queue of its granted and waiting requests:
//
//	/table 0/3/database/form/number   [{session, mode, granted, node, epoch}, ...]
//
// A Session counts how often it has taken each lock, and changes the queue only for the first
// acquisition and the last release. Every change is a short transaction of its own. A waiter polls
// the queue, and looks for a deadlock once a second.
//
// A request is tied to the liveness epoch of its gateway. A waiter that finds the holder's
// liveness record expired ends that epoch, and removes the request at a timestamp after the
// expiration. The holder uses the same expiration as the deadline of its commits (see
// Session.CommitDeadline). Everything that it commits is therefore ordered before the
// transactions of the next holder, even if it has not yet noticed that it lost the lock.
//
// Fault model: gateways crash, pause and are cut off, and the outcome of any commit may be unknown.
// Clocks affect only how long a waiter waits.
package advisory
