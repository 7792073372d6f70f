package replay

import "simulacrum/workloads/internal/sqlgen/replay"

// These types are used outside the workloads.
type (
	Audit    = replay.Audit
	Conn     = replay.Conn
	Database = replay.Database
	Outcome  = replay.Outcome
	Workload = replay.Workload
)

// These constants are used outside the workloads.
const (
	Name    = replay.Name
	NoLabel = replay.NoLabel
)

// PostgresDialect calls [replay.PostgresDialect].
func PostgresDialect() [2]string { return replay.PostgresDialect() }
