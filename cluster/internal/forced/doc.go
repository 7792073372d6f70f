// Package forced implements the forced paths that forge, drop or delay messages: miss-range-change,
// extra-snapshot, late-request, late-copy and lose-answer. Network.Install adds them to a simulated
// node as interceptors, so real nodes do not run this code.
//
// A late request of a transaction waits for moments at which it is out of date, such as the restart
// of the transaction or a new lease. A random delay would seldom end between two steps of a commit.
//
// The other forced paths stay in db. Each takes a branch that the node also takes by itself, or
// discards private state such as a cache, which no message can do.
//
// Boundaries chooses where the storage engine takes the path sync-between-batches.
//
// internal/host/twobuilds copies this package with the db of another commit, so it may import only db,
// sim/env and libraries.
package forced
