package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker/report"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/internal/decisive"
	"simulacrum/simtest/run"
)

// Bounds of the time after the violation within which a future must fail. With much more, futures
// would fail by unrelated instances of a frequent bug and flatten the curve.
const (
	minFutureSlack = 250 * time.Millisecond
	maxFutureSlack = 3 * time.Second
)

// minTimer is the least delay between an event and its cause that counts as a timer, and not as
// the time that a disk or a processor takes.
const minTimer = 50 * time.Millisecond

// forker runs other futures of the reduced run.
type forker struct {
	*explainer
	request run.Request
	subject trial
	anomaly anomaly
	// origin is the event in which the state became wrong, if the system knows an earlier one than
	// the anomaly's; otherwise 0.
	origin  uint64
	horizon sim.Time // at which futures stop; 0: they run to their end
	forks   uint64   // started so far; each has its own seed
	// machines run the code under test; nil: all do.
	machines []string
	// witnesses are the machines of the two events that contradict each other, if the check names them.
	witnesses []string
}

func (e *explainer) newForker(q run.Request, subject trial) *forker {
	f := &forker{explainer: e, request: q, subject: subject, anomaly: e.anomalyOf(subject)}
	f.origin = originOf(subject, f.anomaly)
	if f.anomaly.located && e.original.Exit == run.ExitSafety {
		// A check on a prefix may need to see the end of operations that were in flight.
		for _, slack := range []time.Duration{min(max(f.anomaly.span(), minFutureSlack), maxFutureSlack), 3 * maxFutureSlack} {
			horizon := f.anomaly.at.Add(slack)
			if t, err := e.runRequest(q, harness.Options{Until: horizon}); err == nil && e.failsAlike(t) {
				f.horizon = horizon
				break
			}
		}
	}
	return f
}

// lastEvent returns the last event that can contribute to the violation. It may come after the
// anomaly's event, since a check can blame an operation, such as a write, whose effect is lost later.
func (f *forker) lastEvent() uint64 {
	if f.horizon > 0 {
		return f.subject.log.lastEventBy(f.horizon)
	}
	return f.subject.outcome.Events
}

// futuresPerPoint returns more futures for short runs. It depends on events and not on wall time,
// so that the explanation is the same on every machine.
func (f *forker) futuresPerPoint() int {
	switch events := f.lastEvent(); {
	case events < 4_000:
		return 24
	case events < 20_000:
		return 12
	}
	return 8
}

// measure runs futures from an event, and counts those that fail.
func (f *forker) measure(event uint64, deadline time.Time) report.CurvePoint {
	n, firstSeed := f.futuresPerPoint(), f.forks+1
	f.forks += uint64(n)
	futures, same := make([]trial, n), make([]bool, n)
	runFuture := func(i int) {
		t, err := f.runRequest(f.request, harness.Options{Until: f.horizon, ForkAt: event, ForkSeed: firstSeed + uint64(i)})
		if err == nil {
			futures[i], same[i] = t, f.failsAlike(t) && f.hasSameViolation(t)
		}
	}
	// If the first half all have the violation, the others would not change the search.
	f.inParallel(n/2, deadline, runFuture)
	if slices.Contains(same[:n/2], false) {
		f.inParallel(n-n/2, deadline, func(i int) { runFuture(n/2 + i) })
	}
	p := report.CurvePoint{At: int64(f.subject.log.timeOf(event)), Event: event}
	for i, t := range futures {
		if t.outcome == nil {
			continue
		}
		if p.Total++; same[i] {
			p.Failed++
		} else if f.failsAlike(t) {
			p.Other++
		}
	}
	return p
}

// hasSameViolation reports whether a failing future has the reduced run's violation, and not
// another instance of the bug. Counting those would flatten the curve of a frequent bug.
func (f *forker) hasSameViolation(future trial) bool {
	if !f.anomaly.recursIn(future.outcome, f.subject.outcome) {
		return false
	}
	if f.origin == 0 {
		return true
	}
	// The check notices a wrong state so late that the future may have an instance of its own.
	a := f.anomalyOf(future)
	return future.log.timeOf(cmp.Or(originOf(future, a), a.event)) <= f.subject.log.timeOf(f.origin).Add(minFutureSlack)
}

// explain adds the curve and the decisive window.
func (f *forker) explain(x *report.Explanation, deadline time.Time) (err error) {
	search := &decisive.Search{
		Last: f.lastEvent(), Exact: f.anomaly.exact, FirstCall: f.anomaly.firstCall(f.subject.outcome),
		Measure: func(event uint64) report.CurvePoint { return f.measure(event, deadline) },
	}
	var text []string
	if f.anomaly.located {
		search.WrongAt = cmp.Or(f.origin, f.anomaly.event)
		text = append(text, fmt.Sprintf("The check points to %s (event %d).", f.subject.log.timeOf(search.WrongAt), search.WrongAt))
	}
	withWrites, extended := f.anomaly.withEarlierWrites(f.subject.outcome.History)
	if extended {
		search.LastSeen = withWrites.firstCall(f.subject.outcome)
	}
	w, found := search.Run()
	if points := search.Curve(); len(points) > 0 {
		x.Curve = &report.FailureCurve{Points: points, Until: int64(f.horizon), Note: f.curveNote(!search.Incomplete)}
	}
	switch first := search.Points[max(w.From, 1)]; {
	case search.Latent:
		f.anomaly = withWrites
		text = append(text, fmt.Sprintf("Every future fails once that read is called, so the state was probably wrong before. The window starts when its keys were last read or first written, and is %s.",
			f.describeWindow(w)))
	case found:
		text = append(text, fmt.Sprintf("The decisive window is %s. At its start, %d of %d futures have this violation; at its end, it is certain.",
			f.describeWindow(w), first.Failed, first.Total))
	case search.Predetermined():
		text = append(text, fmt.Sprintf("No random choice is decisive: %d of %d futures have this violation even when forked at the first event.", first.Failed, first.Total))
	default:
		text = append(text, "Too few futures ran to find the decisive moment; raise -budget.")
	}
	if !found && f.anomaly.located && x.Curve != nil {
		var trigger string
		if w, trigger, err = f.windowFromTrigger(search.WrongAt); err != nil {
			return err
		}
		found = true
		text = append(text, fmt.Sprintf("The window therefore starts with %s, and is %s. The faulty code may have run earlier.", trigger, f.describeWindow(w)))
	}
	if !found && !f.anomaly.located && x.Curve != nil && f.original.Exit == run.ExitSafety {
		if stop, ok := f.bisectStop(deadline); ok {
			w, found = stop.window(f.subject.log), true
			text = append(text, fmt.Sprintf("The check sees only the final state. It passes if the clients stop at %s, and fails by %s if they stop at %s. The window is %s.",
				stop.passes, stop.end, stop.fails, f.describeWindow(w)))
		}
	}
	x.Blocks = append(x.Blocks, report.TextBlock{Title: "When it became inevitable", Text: strings.Join(text, " ")})
	if found {
		c, log := x.Curve, f.subject.log
		c.From, c.To, c.FromEvent, c.ToEvent = int64(log.timeOf(w.From)), int64(log.timeOf(w.To)), w.From, w.To
		c.Events, c.MoreEvents, err = f.decisiveEvents(w)
	}
	return err
}

func (f *forker) describeWindow(w decisive.Window) string {
	from, to := f.subject.log.timeOf(w.From), f.subject.log.timeOf(w.To)
	return fmt.Sprintf("the %v from %s (event %d) to %s (event %d)", to.Sub(from).Round(time.Microsecond), from, w.From, to, w.To)
}

// windowFromTrigger returns the window of a violation for which forks found none, and names its
// trigger. That is the last fault that began before the violation, since the reduced run needs
// its faults. Without one, it follows the violation's causes back to a timer.
func (f *forker) windowFromTrigger(end uint64) (w decisive.Window, trigger string, err error) {
	log := f.subject.log
	for _, fault := range f.subject.outcome.Faults {
		// The first event at that time, or the one with the probe that the fault waited for.
		start := log.lastEventBy(sim.Time(fault.Start)-1) + 1
		if fault.Done > 0 && start <= end && start > w.From {
			w = decisive.Window{From: start, To: end}
		}
	}
	if w.From > 0 {
		return w, "the last fault", nil
	}
	w, err = f.subject.sinceLastTimer(end)
	return w, "the last timer among the violation's causes", err
}

// sinceLastTimer returns the window from the last timer in an event's chain of causes to the event.
func (t trial) sinceLastTimer(end uint64) (decisive.Window, error) {
	w := decisive.Window{From: end, To: end}
	recorded, err := t.record(decisive.Window{From: 1, To: end})
	for _, cause := range slices.Backward(causesOfLast(recorded)) {
		e := &recorded[cause-recorded[0].Number]
		if w.From = cause; !strings.HasPrefix(e.Label, "net.") && e.At.Sub(t.log.timeOf(e.Cause)) >= minTimer {
			break
		}
	}
	return w, err
}

func (f *forker) curveNote(complete bool) string {
	note := "A future repeats the reduced run up to an event, and continues with other random choices."
	note += " It counts as failing if the same check fails"
	if len(f.anomaly.ops) > 0 {
		note += " for one of the same operations"
	} else if f.anomaly.place != "" {
		note += " at " + f.anomaly.place
	}
	if f.horizon > 0 {
		note += fmt.Sprintf(" by %s", f.horizon)
	}
	note += "."
	if !complete {
		note += " The search stopped early; a larger -budget narrows the window."
	}
	return note
}
