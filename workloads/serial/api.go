package serial

import "simulacrum/workloads/internal/sqlgen/serial"

// These types are used outside the workloads.
type (
	Job       = serial.Job
	Reference = serial.Reference
	Result    = serial.Result
	Session   = serial.Session
)

// These constants are used outside the workloads.
const (
	CodeInternal = serial.CodeInternal
)

// Failure calls [serial.Failure].
func Failure(code, message string) Result { return serial.Failure(code, message) }
