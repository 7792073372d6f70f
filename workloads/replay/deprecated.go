package replay

import (
	"simulacrum/workloads/driver"
	"simulacrum/workloads/internal/sqlgen/replay"
)

// Deprecated: Definition is internal to the workloads.
func Definition() driver.Definition { return replay.Definition() }
