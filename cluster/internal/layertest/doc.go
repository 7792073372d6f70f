// Package layertest calls the storage engine, MVCC, batch evaluation, the concurrency manager and the Raft log directly, and
// compares each result with a model. Without the layers above them, a run makes far more calls, and reaches
// states that clients seldom cause. Scenarios run it in a node's process, on a store of its own.
//
// Fault model: the process may crash or lose power at any moment. A Test outlives it, and checks what
// the next incarnation recovers. MVCC injects read errors by itself; other disk faults are not modelled.
//
// The model of evaluation makes one pass and always writes intents, so a retry on the server and a
// one-phase commit must have the same result as the plain path. Its rules for transaction records
// restate the database's, so they detect a change but not a flaw of the protocol; that is left to
// package adversary. Commit triggers, counters and the row locks of weak transactions are not
// modelled.
//
// The tests of the concurrency manager and the Raft log draw limits of a few entries, so that
// eviction is common. No push returns in the former, so a request that misses its wake-up stays
// stuck and is reported.
package layertest
