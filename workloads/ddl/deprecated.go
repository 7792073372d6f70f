package ddl

import (
	"math/rand/v2"

	"simulacrum/workloads/internal/sqlgen/ddl"
)

// Deprecated: these constants are internal to the workloads.
const (
	Key    = ddl.Key
	Resume = ddl.Resume
)

// Deprecated: these variables are internal to the workloads.
var (
	Controlled = ddl.Controlled
)

// Deprecated: Control is internal to the workloads.
func Control(r *rand.Rand) string { return ddl.Control(r) }
