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
package sweep
