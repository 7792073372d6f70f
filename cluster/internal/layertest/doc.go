// Package layertest calls the storage engine, MVCC, batch evaluation, the concurrency manager and the Raft log directly, and
// compares each result with a model. Without the layers above them, a run makes far more calls, and reaches
// states that clients seldom cause. Scenarios run it in a node's process, on a store of its own.
//
// Fault model: the process may crash or lose power at any moment. A Test outlives it, and checks what
// the next incarnation recovers. MVCC injects read errors by itself; other disk faults are not modelled.
package layertest
