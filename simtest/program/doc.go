// Package program tests ordinary Go programs in the simulator, compiled and otherwise as they are: each node of a
// simtest.System runs one.
//
//	scenario with [program] ──> File ──> simtest.System ──┬─ nodes: the program, as a guest (package simtest/internal/guest)
//	                                                      └─ clients: requests as the scenario says,
//	                                                         a program of the user's, or a function in Go
//
// From Go:
//
//	sys, err := program.Load("kv.toml")            // or a File that is filled in
//	simtest.Run(t, sys, 1, 20)
//
// Fault model: that of package simtest/world. A program that exits is restarted a second
// later. A panic, a deadlock or a failure status is a violation, unless a fault explains it or
// the scenario allows it.
//
// # Drawn faults
//
// Seeds draw faults at the probes by themselves, among them the start of any sync, and a kind of
// log line that the node has written at most once before. Half of the seeds also draw some of the
// following, as far as families and kinds allow:
//
//   - crashes, power losses, pauses, partitions and holds at the three wildcards;
//   - a hold at any function followed by a crash or a power loss, every few seconds;
//   - power losses while the disks are slow.
//
// A fifth of the seeds have only power losses, eight at each probe. The frequent probes soon use
// theirs up, and the program then runs long enough to reach rare work such as a compaction.
//
// With several nodes, a third of the seeds instead hold goroutines while their node is cut off or
// paused, or while an operation is performed. A sixth take out the holders of roles, if the scenario
// has any. Its operations are added to any plan.
package program
