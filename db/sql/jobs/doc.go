// Package jobs runs schema change jobs on a node: it adopts the jobs of failed nodes, drives each
// job through its steps, and lets clients wait for, pause, resume and cancel jobs.
//
// The job records and the steps themselves belong to package schema. A job has one holder, which
// renews its record with heartbeats. Every step is a transaction that checks the holder, so a job
// that two nodes believe they hold still takes each step once.
//
// Fault model: a node may crash or be cut off between any two steps, or during one. Another node then
// adopts the job and continues after the last committed step.
//
// The steps of all jobs are serialized. An index is backfilled with up to 200 rows per transaction,
// and fewer after conflicts. After 2,000 rows, steps without conflicts grow to 262,144 rows, whose
// entries are sorted and written without intents. All nodes must have the same value of the knob
// sql.online.
package jobs
