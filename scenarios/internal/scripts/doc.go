// Package scripts connects the workload "pgbench" to the database: the connections of its clients,
// the reference cluster on which it repeats failed scripts, and the shrinking of its schedule.
package scripts
