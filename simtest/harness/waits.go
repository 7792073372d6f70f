package harness

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim"
)

// Limits of the description of a hang.
const (
	maxOwnTasks   = 8 // that work for the stalled operation
	maxOtherWaits = 6 // groups of other tasks
	maxWaitFrames = 4 // of each task
	// minOtherWait is how long the task of another operation must have waited to be listed.
	minOtherWait = 500 * time.Millisecond
)

// describeHang sets Waits in the first liveness violation. It repeats the run to a moment at which
// the stalled operation waits, since the tasks are gone by the time that the check fails.
func (o *Outcome) describeHang() error {
	i := slices.IndexFunc(o.Verdicts, func(v checker.Verdict) bool {
		return v.Valid == checker.Violation && slices.Contains(o.Setup.LivenessChecks, v.Check)
	})
	if i < 0 || o.Setup.Unrepeatable {
		return nil
	}
	v, at := &o.Verdicts[i], o.End
	op := o.stalledOperation(v)
	if op != nil {
		at = sim.Time(op.Call + min(op.Return-op.Call, int64(o.End)-op.Call)/4*3)
	}
	located := op == nil && v.Event > 0 && !slices.Contains(o.unlocated, v.Check)
	opt := o.Options
	opt.Record = false
	_, err := o.Repeat(opt, func(r *Run) {
		tagOperations(r)
		r.AfterEvent = func() bool {
			next, ok := r.Sim.NextAt()
			due := !ok || next > at || r.Sim.Events() >= o.Events || located && r.Sim.Events() >= v.Event
			if due && v.Waits == "" {
				r.Sim.Aside(func() { v.Waits = r.describeWaits(op) })
			}
			return due
		}
	})
	return err
}

// stalledOperation returns the operation that best shows a liveness violation, or nil. If the check
// names only times, that is the slowest operation between them, and within the liveness bound.
func (o *Outcome) stalledOperation(v *checker.Verdict) (slowest *history.Op) {
	named := slices.Concat(v.WrongOps, v.Ops)
	length := func(op *history.Op) int64 { return min(op.Return, int64(o.End)) - op.Call }
	for i := range o.History.Ops {
		switch op := &o.History.Ops[i]; {
		case len(named) > 0:
			if op.ID == named[0] {
				return op
			}
		case v.Since == 0 || op.Return == history.Never || op.Return < v.Since || op.Call > v.Since+int64(o.Liveness):
		case v.Until > 0 && op.Call > v.Until: // it may have met a later fault
		case slowest == nil || length(op) > length(slowest):
			slowest = op
		}
	}
	return slowest
}

// describeWaits returns what the tasks of an operation wait for, the long waits of other
// operations, and what the system knows about the holders.
func (r *Run) describeWaits(op *history.Op) string {
	now := r.Sim.Now()
	lines := []string{fmt.Sprintf("Waits at %s, after event %d", now, r.Sim.Events())}
	var own, others []sim.WaitingTask
	for _, t := range r.Sim.WaitingTasks() {
		id, forOperation := t.Errand.(operationErrand)
		switch {
		case op != nil && (forOperation && int(id) == op.ID || t.Errand == ClientErrand(op.Client)):
			own = append(own, t)
		case forOperation && r.moments[id].Answer == 0 && time.Duration(now-t.Since) >= minOtherWait:
			others = append(others, t)
		}
	}
	if op != nil {
		lines = append(lines, fmt.Sprintf("Tasks that work for %.200s:", op))
		// The order in which they began to wait follows the request from the client to the servers.
		slices.SortStableFunc(own, func(a, b sim.WaitingTask) int { return cmp.Compare(a.Since, b.Since) })
		for _, t := range own[:min(len(own), maxOwnTasks)] {
			lines = append(lines, fmt.Sprintf("  %s: task %q has waited %v for %q", t.Machine, t.Task, waited(t, now), t.For))
			for _, frame := range t.Stack[:min(len(t.Stack), maxWaitFrames)] {
				lines = append(lines, "      "+frame)
			}
		}
		if len(own) == 0 {
			lines = append(lines, "  none is waiting")
		} else if more := len(own) - maxOwnTasks; more > 0 {
			lines = append(lines, fmt.Sprintf("  ... and %d more", more))
		}
	}
	if len(others) > 0 {
		lines = append(append(lines, "Tasks of other operations:"), groupWaits(others, now)...)
	}
	lines = append(lines, r.Deployment.DescribeWaits(op)...)
	if len(lines) == 1 {
		lines = append(lines, "No operation is waiting.")
	}
	return strings.Join(lines, "\n")
}

func waited(t sim.WaitingTask, now sim.Time) time.Duration {
	return time.Duration(now - t.Since).Round(time.Millisecond)
}

// groupWaits returns one line for the tasks that wait at the same place, the longest wait first.
func groupWaits(tasks []sim.WaitingTask, now sim.Time) (lines []string) {
	slices.SortStableFunc(tasks, func(a, b sim.WaitingTask) int { return cmp.Compare(a.Since, b.Since) })
	place := func(t sim.WaitingTask) string {
		return fmt.Sprintf("%q in %s", t.For, strings.Join(t.Stack[:min(len(t.Stack), 1)], ""))
	}
	for len(tasks) > 0 && len(lines) < maxOtherWaits {
		first, before := tasks[0], len(tasks)
		var machines []string
		tasks = slices.DeleteFunc(tasks, func(t sim.WaitingTask) bool {
			same := place(t) == place(first)
			if same && !slices.Contains(machines, t.Machine) {
				machines = append(machines, t.Machine)
			}
			return same
		})
		if slices.Sort(machines); len(machines) > 3 {
			machines = append(machines[:3], "...")
		}
		lines = append(lines, fmt.Sprintf("  %s on %s, for up to %v: %s", checker.Plural(before-len(tasks), "task"), strings.Join(machines, ", "), waited(first, now), place(first)))
	}
	return lines
}
