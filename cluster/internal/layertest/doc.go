// Package layertest calls the storage engine, MVCC, batch evaluation, the concurrency manager and the Raft log directly, and
// compares each result with a model. Without the layers above them, a run makes far more calls, and reaches
// states that clients seldom cause. Scenarios run it in a node's process, on a store of its own.
//
// Fault model: the process may crash or lose power at any moment. A Test outlives it, and checks what
// the next incarnation recovers. Engine, MVCC and RaftLog inject read errors. Engine also lets writes
// and syncs fail, and then restarts the process. Corruption is not modelled.
//
// The model of evaluation makes one pass and always writes intents, so a retry on the server and a
// one-phase commit must have the same result as the plain path. Its rules for transaction records
// restate the database's, so they detect a change but not a flaw of the protocol; that is left to
// package adversary. Counters, and commit triggers that succeed, are not modelled.
//
// The tests of the concurrency manager and the Raft log draw limits of a few entries, so that
// eviction is common. No waiting push returns in the former, so a request that misses its wake-up stays
// stuck and is reported.
//
// # Options
//
// Each test draws the options of its layer, and passes its inputs to noteInput. The tests in
// options_test.go fail for a field, a constant or a storage knob that never varies, unless they
// exclude it with a reason. Engine draws all storage knobs and forced paths at each start of its
// store, and encryption for each new store. A knob that the scenario sets keeps that value.
//
// # Late copies
//
// MVCC, Evaluation and the test of the lock table keep each request, and may repeat it at any later
// time. The first two draw timestamps on both sides of the leaseholder's clock.
package layertest
