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
package replay
