// Speed measures the manual's figures, records them in figures.toml, and generates docs/performance.md.
//
//	go run ./internal/tools/speed                  regenerate the page, and list the stale figures
//	go run ./internal/tools/speed -only NAME,...   measure these figures
//	go run ./internal/tools/speed -budget 10m      measure the oldest stale figures within this processor time
//	go run ./internal/tools/speed -benchmarks      run each figure's benchmark once, and record nothing
//
// A figure is stale if it has no value, or if the code that it measures has changed since its commit.
// A measurement needs a Unix system with bash, and a checkout without uncommitted changes outside of
// figures.toml and docs. Each result is saved at once, and a failed figure does not stop the others.
// Commit the results in a way that keeps the measured commit: after a rebase they are stale.
//
// The top of figures.toml explains how to add a figure.
//
// Exit codes: 0 done, even if figures are stale; 1 a figure failed, or the data is wrong; 2 usage.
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
