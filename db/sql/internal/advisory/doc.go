// Package advisory is the lock manager of SQL sessions. It implements PostgreSQL's advisory locks,
// table locks, and locks on names and transaction IDs for a cluster. Row locks belong to KV.
//
// Each lock is one key, whose value is the queue of its granted and waiting requests:
//
//	/table 0/3/database/form/number   [{session, mode, granted, node, epoch}, ...]
//	/table 0/3/kind/number            the same for the other kinds
//
// A Session counts how often it has taken each lock, and changes the queue only for the first
// acquisition and the last release. Every change is a short transaction of its own. A waiter polls
// the queue, and looks for a deadlock after Options.DeadlockTimeout and then once a second.
//
// Ordinary statements take weak table locks, which do not conflict with each other. As with
// PostgreSQL's fast path, a node keeps them in memory while a table has no strong request:
//
//	store the strong request --> each node stores its weak locks, --> the request can be granted
//	as pending                   and queues later ones
//
// A request is tied to the liveness epoch of its gateway. A waiter that finds the holder's
// liveness record expired ends that epoch, and removes the request at a timestamp after the
// expiration. The holder uses the same expiration as the deadline of its commits (see
// Session.CommitDeadline). Everything that it commits is therefore ordered before the
// transactions of the next holder, even if it has not yet noticed that it lost the lock. A strong
// request treats a node that does not answer in the same way. AccessShare sets no deadline, so a
// node that has lost its epoch can still read.
//
// Fault model: gateways crash, pause and are cut off, and the outcome of any commit may be unknown.
// Clocks affect only how long a waiter waits.
package advisory
