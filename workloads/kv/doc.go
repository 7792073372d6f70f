// Package kv holds the key-value workloads. They also run over SQL, through a client that
// translates their operations.
//
// A workload without transactions has one or more parts, each on its own keys: registers,
// counters and sets. Every range holds keys of every part, and clients of all regions contend on
// a few hot keys. The transactional workloads are list appends, registers, a bank, and others
// that each provoke one anomaly.
//
// Package workloads describes the fault model.
//
// # Calls
//
// In the workload calls, a client draws its next call from the whole API of a transaction, also
// after an error and after the commit. The check well-formed reports a call that succeeds although
// it must fail. After each outcome, these may succeed:
//
//   - a failed condition; in the key-value API also a lock conflict, a rejected call or a time-out:
//     any call. The failed batch has had no effect.
//   - an error that asks for a retry: a restart or a rollback. In SQL also ROLLBACK TO a savepoint
//     before the first read.
//   - a lost response or a failed commit; in SQL any other error: a restart or a rollback. In SQL
//     also ROLLBACK TO.
//   - a commit, or one whose outcome is unknown: a rollback, which has no effect, and the
//     repetition of a successful commit. No error may ask for a retry.
//   - a rollback: nothing else.
package kv
