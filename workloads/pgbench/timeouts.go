package pgbench

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
)

// wasCanceled reports whether the server has canceled a statement or refused its lock, and allow-errors
// lacks that error.
func (w *Workload) wasCanceled(x *execution) bool {
	return hasCode(x.err, "57014", "55P03") && !hasCode(x.err, w.Pgbench.AllowErrors...)
}

// timedOut is like wasCanceled, but also covers the client's own timeout, which closes the connection.
func (w *Workload) timedOut(x *execution) bool {
	gaveUp := hasCode(x.err, "08") && x.lastWait >= w.cluster.Timeout*9/10 // the client's clock may run fast
	return w.wasCanceled(x) || gaveUp && !hasCode(x.err, w.Pgbench.AllowErrors...)
}

// FailIfBlocked fails a passing verdict on liveness if all last runs of one script by one client have
// timed out, and have waited for longer than the bound. It ignores runs that began before healed. The
// history alone cannot show this, since all clients and scripts share its one key.
func (w *Workload) FailIfBlocked(v *checker.Verdict, healed, bound time.Duration) {
	type clientScript struct{ client, script string }
	type streak struct {
		runs   int
		waited time.Duration
		ended  bool
	}
	streaks := map[clientScript]streak{}
	for _, x := range slices.Backward(w.executions) {
		key := clientScript{x.start.Client, x.start.Script}
		s := streaks[key]
		// At the end, the holder of a leaked lock disconnects, and so lets one more run succeed.
		atEnd := x.op.Return == history.Never || x.endedLate && !w.timedOut(x)
		if s.ended || atEnd || x.op.Call < int64(healed) {
			continue
		}
		s.ended = !w.timedOut(x)
		s.runs++
		s.waited += x.lastWait
		streaks[key] = s
		// A single timeout can be bad luck in a queue for a lock.
		blocked := !s.ended && s.runs > 1 && s.waited > bound
		if blocked && v.Valid == checker.OK {
			v.Valid, v.WrongOps = checker.Violation, []int{x.op.ID}
			v.Summary = fmt.Sprintf("%s is blocked: its last runs of %s all timed out without a fault, for more than %v", key.client, key.script, bound)
			v.Details = []string{x.String() + "\nLook for a lock that another client never releases. If the wait is intended, add its SQLSTATE to allow-errors."}
		}
	}
}

// FailOnOwnTimeout fails a passing verdict on the scripts if the run's first timeout needs neither a fault
// nor contention. It starts a reference, so it is meant for runs without faults, where timeouts are rare.
func (w *Workload) FailOnOwnTimeout(v *checker.Verdict) {
	i := slices.IndexFunc(w.executions, w.wasCanceled)
	if i < 0 || v.Valid != checker.OK || w.cluster.OpenReference == nil {
		return
	}
	x := w.executions[i]
	// The script runs twice, since the first statements on a new cluster are slow.
	repeated := w.repeat(failure{x.err, x}, []*execution{x})
	var e *Error
	if !sameError(x.err, repeated) || !errors.As(x.err, &e) {
		return
	}
	v.Valid, v.Summary, v.WrongOps = checker.Violation, e.Error(), []int{x.op.ID}
	v.Details = []string{x.String()}
	v.InputError = &checker.InputError{File: e.File, Line: e.Line, What: e.Err.Error(),
		Remedy: "correct the file, or add the SQLSTATE to allow-errors: one client on a new cluster without faults gets the same error"}
}
