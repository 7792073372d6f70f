package pgbench

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/workloads/driver"
)

// execution is one run of a script, with its retries.
type execution struct {
	start  driver.ScriptStart
	op     *history.Op
	conn   string            // "" if the client could not connect
	log    []string          // the statements and their results
	commit history.Timestamp // the last one

	err       error         // of the last attempt
	lastWait  time.Duration // for the last statement that failed
	endedLate bool          // while the clients were stopping
}

// String returns the client, the script and its statements, on several lines.
func (x *execution) String() string {
	return fmt.Sprintf("%s ran %s at %s (op %d):\n  %s", x.op.Client, x.start.Script, history.Clock(x.op.Call), x.op.ID, strings.Join(x.log, "\n  "))
}

// Describe returns the client and the statements of the script that a connection was running at the
// given true time, or "" if it had not started any.
func (w *Workload) Describe(conn string, at int64) string {
	for _, x := range slices.Backward(w.executions) {
		if x.conn == conn && x.op.Call <= at {
			return x.String()
		}
	}
	return ""
}

// Schedule returns the script runs that were started, in order. As driver.Pgbench.Schedule, it makes
// another run start the same ones.
func (w *Workload) Schedule() []driver.ScriptStart {
	all := make([]driver.ScriptStart, len(w.executions))
	for i, x := range w.executions {
		all[i] = x.start
	}
	return all
}
