// Package locks is the workload "advisory-locks". Clients on all gateways compete for a few advisory
// locks: for the session or the transaction, shared or exclusive, waiting or not.
//
// Each lock guards a counter. An exclusive holder reads it and writes the next number in a separate
// transaction, so only the lock prevents two holders from writing the same number. Before it
// releases a lock, a client confirms in pg_locks that it still has it; confirmed holds that conflict
// must not overlap in true time. Each write also takes a value of a sequence, and other statements take
// many at once. No value may repeat.
//
// Some turns insert their transaction's ID into an outbox, or count its rows below the xmin of a
// snapshot. No row may appear there later.
//
// In the workload "table-locks", clients insert rows while others count them under LOCK TABLE, rebuild
// an index, create unrelated tables, or build indexes concurrently.
//
// Fault model: any statement may fail with a transient error or lose its connection, and a holder
// may lose its lock without noticing. After the faults every lock must become free.
package locks
