package pgbench

import (
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// sleepPeriod is the planned time of a \sleep, in virtual ns.
type sleepPeriod struct{ from, to int64 }

// WithoutSleeps returns a history for the checks of liveness, in which each script run is split at
// its sleeps. A client that sleeps outside a transaction does not wait for the database.
func (w *Workload) WithoutSleeps(h *history.History) *history.History {
	type call struct {
		client string
		at     int64
	}
	sleeps := map[call][]sleepPeriod{}
	for _, x := range w.executions {
		if len(x.sleeps) > 0 {
			sleeps[call{x.op.Client, x.op.Call}] = x.sleeps
		}
	}
	if len(sleeps) == 0 {
		return h
	}
	split := new(history.History)
	for _, op := range h.Ops {
		own := sleeps[call{op.Client, op.Call}]
		for _, sleep := range own {
			// The parts share the script's outcome, so a script that always fails is never served.
			part := op
			part.Return = sleep.from
			if strings.HasSuffix(op.Err, errStopped.Error()) {
				part.Outcome = history.OK
			}
			if part.Call < part.Return {
				split.Ops = append(split.Ops, part)
			}
			op.Call = min(sleep.to, op.Return)
		}
		// The end of a final sleep is no answer of the database.
		if len(own) == 0 || op.Call < op.Return {
			split.Ops = append(split.Ops, op)
		}
	}
	return split
}

// Holds returns the periods in which a script slept inside a transaction or in pg_sleep, of those
// that exceed a length. The script then waits by its own choice, and others may wait for its locks.
func (w *Workload) Holds(longerThan time.Duration) (all []checker.Window) {
	for _, x := range w.executions {
		for _, hold := range x.holds {
			if hold.to-hold.from > int64(longerThan) {
				all = append(all, checker.Window{From: hold.from, To: hold.to})
			}
		}
	}
	return all
}
