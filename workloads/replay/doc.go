// Package replay is the public entry to the workload for serial replay.
// The code and its documentation are in workloads/internal/sqlgen/replay.
package replay
