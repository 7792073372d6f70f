// Package replay is the workload for the serial-replay oracle. Clients run generated queries,
// writes and schema changes concurrently, and package serial replays what committed.
//
//	smith, alter --> client --> Conn --> the cluster, under faults
//	                   |                     |
//	                   v                     v
//	               serial.Log <--- Database: commits and jobs whose answers were lost
//	                   |
//	                   '--> serial.Replay on the reference --> verdict, script
//
// The clients share one model of the schema. A change that would leave a generated write without
// a defined result is announced first: clients then avoid such writes, and the change waits until
// those in flight have ended.
//
// Fault model: a client may lose any answer or die inside a call. It never retries a transaction
// under the same identity.
//
// # Checks
//
//   - serial-replay: rows, counts, SQLSTATEs and the final tables, read through every index, match
//     the reference's. The verdict is unknown if a committed write cannot be replayed.
//   - statements: none returns XX000, no commit is reported as a failure or takes effect twice, and
//     no 40001 names a write that never committed.
//   - excuses: historical reads within the GC TTL find their data.
//   - stored-data: at each change of a descriptor, rows decode, public indexes agree with their
//     table, NOT NULL columns have values, and columns that a job has dropped have none. The
//     descriptor names no missing column, and each foreign key has its unique key.
//   - jobs: none takes a step while paused or after its end, or succeeds after a cancel.
//   - liveness: after healing, the last 12 statements that timed out get an answer, and none waits
//     for a transaction that has only changed descriptors.
//
// # The reference
//
// The built-in reference is one node without optimizer rules, distribution, regions or online jobs.
// It shares the database's code, so it cannot find a bug that every plan has. With simulate
// -reference URL, each replay instead creates and drops a database simulacrum_replay_N on
// PostgreSQL, which needs CREATEDB, and compares values as text.
//
// scenarios.SerialReplay has the keys of the scenario file. The scenarios draw only the knobs of
// SQL and of transactions, because small storage knobs make a run several times as expensive.
package replay
