// Package sweep makes many runs side by side, one for each seed and scenario, and sums
// them up: outcomes, failed checks, faults and probes that were never tried.
//
// Results are stored as they come, keyed by the build and by the contents of all files that a run
// depends on, so that a killed sweep resumes. A run that breaks down is one failure in the table and never
// the end of the sweep.
//
// Many machines can share a sweep and its folder. Each makes a shard, in any order and more
// than once if it must; nothing but the files connects them. The same sweep without a shard
// then makes what is missing and judges all:
//
//	-shard 0/3 --> sweep-BUILD.0-3.*.jsonl --.
//	-shard 1/3 --> sweep-BUILD.1-3.*.jsonl ---+--> the last command: table, reports, exit code
//	-shard 2/3 --> (its machine has died)  --'
//
// From 10,000 runs on a line of a file is the summary of a block, 100 seeds of one scenario.
// Summaries merge in any order.
//
// # Search
//
// A search counts in how many runs each feature has occurred. A feature is the number of visits of
// a cell or a probe, or a safety margin, both by power of two, or a block of a guest's code. The
// first round has ordinary seeds. After it:
//
//   - 5 % of the seeds stay ordinary.
//   - 20 % are reactive. The crashes, stops, pauses, power losses, holds, partitions and degraded
//     links that the seed draws are replaced with 6 to 12 faults at probes and waits. Most recur,
//     and last from 1/32 to 8 election timeouts.
//   - 75 % choose a rare feature, in inverse proportion to its count, and branch from a run that
//     showed it. The new run forks with other randomness up to 16 seconds before that moment (forks
//     under [faults]), loses about a fifth of such faults after the fork, and gets up to four new
//     ones. It is executed from its start. A branch ends when 64 consecutive runs derived from it
//     show no new feature.
//
// In a scenario with races, empty cells come first: the search repeats a run that has reached the
// point, and adds a race with priority at that visit. It gives a point up after six runs without a
// new cell.
package sweep
