// Package metering computes the metrics that only the database has: processor time by layer,
// storage amplification and the balance of replicas. Package simtest/measure has those of all
// systems.
package metering
