package serial

import "simulacrum/workloads/internal/sqlgen/serial"

// Deprecated: these types are internal to the workloads.
type (
	Aliases   = serial.Aliases
	Change    = serial.Change
	Log       = serial.Log
	Mismatch  = serial.Mismatch
	Report    = serial.Report
	Statement = serial.Statement
	Step      = serial.Step
	Txn       = serial.Txn
)

// Deprecated: these constants are internal to the workloads.
const (
	CodeCanceled = serial.CodeCanceled
)

// Deprecated: ReplaceWord is internal to the workloads.
func ReplaceWord(text, oldWord, newWord string) string {
	return serial.ReplaceWord(text, oldWord, newWord)
}

// Deprecated: Replay is internal to the workloads.
func Replay(log *Log, ref *Reference) (report *Report, err error) { return serial.Replay(log, ref) }
