// Package driver holds what all workloads share: the interfaces to the system under test, the
// parameters, the key layout, and the code that runs batches and transactions and records them
// in the history.
//
// A transactional workload is a Script. Each transaction is one operation of the history, from
// its first attempt to its end, and contains the writes that its commit keeps. Writes undone by
// a retry or a savepoint are recorded as separate failed operations, so that a reader that sees
// them is caught. A transaction's Plan is drawn before it begins, and a retry follows the same
// plan with new values. A client may pause or go silent in the middle, with locks held.
//
// Package workloads describes the fault model.
package driver
