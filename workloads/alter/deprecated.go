package alter

import (
	"simulacrum/workloads/internal/sqlgen/alter"
	"simulacrum/workloads/internal/sqlgen/serial"
	"simulacrum/workloads/internal/sqlgen/smith"
)

// Deprecated: these types are internal to the workloads.
type (
	Probe      = alter.Probe
	QueryFunc  = alter.QueryFunc
	Stage      = alter.Stage
	Step       = alter.Step
	Trial      = alter.Trial
	TrialWrite = alter.TrialWrite
)

// Deprecated: ControlJobs is internal to the workloads.
func ControlJobs(verb, status string) serial.Statement { return alter.ControlJobs(verb, status) }

// Deprecated: FromSmith is internal to the workloads.
func FromSmith(s smith.Statement) serial.Statement { return alter.FromSmith(s) }

// Deprecated: ResumeJobs is internal to the workloads.
func ResumeJobs() serial.Statement { return alter.ResumeJobs() }
