package scenarios

import (
	"simulacrum/scenarios/internal/differential"
	"simulacrum/workloads"
)

// Workloads returns the workloads that a scenario can name. The workload "corpus" is not among
// those of package workloads, because it needs the database's parser.
func Workloads() workloads.Registry { return append(workloads.Builtin(), differential.Definition()) }
