// Package gatewaytest tests the router and the transaction coordinator of package kvclient against
// models of the stores. In a real cluster it takes seconds to move a range, background work soon repairs
// caches and meta records, and heartbeats keep the clocks together. A model keeps such states for as
// long as it likes, and a whole history takes about a millisecond.
//
// CheckRouters sends batches through routers whose caches have any age. Meanwhile ranges split, merge
// and move, meta records stay unresolved, removed replicas stay, messages are lost and nodes leave.
//
//   - A read returns the rows of its spans, in order and within its limit.
//   - A write without a transaction is executed at most once, and not at all after a definite error.
//   - While nothing changes, a client that retries reaches every key.
//
// CheckCoordinators runs transactions with drawn options, one after another, on gateways whose clocks
// differ. Meanwhile others write, pushes occur, the lease moves and the timestamp oracle fails.
//
//   - A transaction restarts only for a cause: a write to its read set, or a new lease before it
//     has a record.
//   - A serializable transaction does not commit above such a write, and a commit lists all locks.
//   - A transaction is ordered after those that were acknowledged before it began.
//
// Each history is a simulation of its own, so it draws its own knobs and takes none of its caller's
// virtual time. Locks, recovery and late requests need real stores, and are left to package adversary.
package gatewaytest
