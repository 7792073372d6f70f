// Package steps runs the steps of a schema change job. Advance moves the job's columns, indexes and
// constraints towards public, with a backfill and a validation on the way. Retreat removes them,
// for a DROP or after a failure.
//
// Each step is one transaction that also stores the job's record, so any node can continue after a
// crash, and a step may be attempted many times.
package steps
