package repro

import "simulacrum/workloads/internal/sqlgen/repro"

// Deprecated: these types are internal to the workloads.
type (
	Dependency = repro.Dependency
	Failure    = repro.Failure
	Probe      = repro.Probe
	Script     = repro.Script
	Step       = repro.Step
)

// Deprecated: these constants are internal to the workloads.
const (
	MaxStoredBytes = repro.MaxStoredBytes
	OnConstraints  = repro.OnConstraints
	OnNothing      = repro.OnNothing
	OnRows         = repro.OnRows
	Success        = repro.Success
)

// Deprecated: EstimatedRows is internal to the workloads.
func EstimatedRows(plan []string) (float64, bool) { return repro.EstimatedRows(plan) }

// Deprecated: StepName is internal to the workloads.
func StepName(i int) string { return repro.StepName(i) }

// Deprecated: Subtract is internal to the workloads.
func Subtract(all, part []string) (rest, missing []string) { return repro.Subtract(all, part) }
