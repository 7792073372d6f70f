// Speed measures the working tree against its speed targets and an earlier commit:
//
//	go run ./internal/tools/speed [-only sweeps,mutants,...] [-base COMMIT] [-scenario NAME,...] [-seeds A-B] [-packages PATTERN]
//
// It compares sweeps, the detection of mutants and the tests with an earlier commit, writes with
// the bare Raft library, and bulk loads and large schemas with PostgreSQL. It compares real nodes
// with PostgreSQL and with the etcd in PATH. An operation counts as checked if it succeeded or
// definitely failed. Run it in the root of a git checkout, on a Unix system.
//
// # Measuring
//
//   - On a shared machine, run the two binaries in turn and compare medians. Events and allocated
//     bytes do not depend on the load.
//   - To verify that an optimization changes no run, compare trace hashes: simulate -scenario all
//     -seeds 1-1 prints one hash for all runs.
//   - On a busy machine, leave runtime.asyncPreempt out of profiles (go tool pprof
//     -ignore=asyncPreempt). Its samples are time during which the process was descheduled.
//
// # Rules for hot paths
//
//   - Messages from every node to every other cost the square of the cluster's size. Let one node
//     send a summary.
//   - A variable whose address is passed to an error escapes to the heap even when no error occurs.
//     Build errors in separate functions.
//   - The arguments of a variadic function are allocated even if the line is not recorded. Check
//     Recording first.
//   - Size walks the whole message. Call it once.
//   - One timer for many deadlines is cheaper than a task that sleeps until each.
//   - append grows a large slice by only a quarter. Double large buffers explicitly, or reuse them.
package main
