package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/internal/verdict/report"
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

// A bug is frequent if more than one in frequentOneIn of the futures from the first event have it.
const frequentOneIn = 4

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
	// byInstance is set if futures fail only by the violation of the reduced run, and not by any of its kind.
	byInstance bool
	// machines run the code under test; nil: all do.
	machines []string
	// witnesses are the machines of the two events that contradict each other, if the check names them.
	witnesses []string
}

func (e *explainer) newForker(q run.Request, subject trial) *forker {
	f := &forker{explainer: e, request: q, subject: subject, anomaly: e.anomalyOf(subject)}
	f.origin = originOf(subject, f.anomaly)
	if f.anomaly.located && e.goal.Exit() == run.ExitSafety {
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
	futures := make([]future, n)
	runFuture := func(i int) {
		t, err := f.runRequest(f.request, harness.Options{Until: f.horizon, ForkAt: event, ForkSeed: firstSeed + uint64(i)})
		if err == nil && t.outcome != nil {
			futures[i] = f.classify(t)
		}
	}
	// If the first half all have the violation, the others would not change the search.
	f.inParallel(n/2, deadline, runFuture)
	if slices.ContainsFunc(futures[:n/2], func(each future) bool { return !f.fails(each) }) {
		f.inParallel(n-n/2, deadline, func(i int) { runFuture(n/2 + i) })
	}
	p := f.count(futures)
	// A frequent bug recurs in the futures of every moment, which would make the curve flat.
	if event == 1 && p.Failed*frequentOneIn > p.Total {
		f.byInstance = true
		p = f.count(futures)
	}
	p.At, p.Event = int64(f.subject.log.timeOf(event)), event
	return p
}

// future is how one fork has ended.
type future struct {
	ran, violated bool
	// sameKind is set if it has an anomaly of the reduced run's kind, and sameInstance if that is the same one.
	sameKind, sameInstance bool
}

func (f *forker) classify(t trial) future {
	sameKind := f.hasSameKind(t.result)
	return future{ran: true, violated: t.result.Violated(), sameKind: sameKind, sameInstance: sameKind && f.hasSameViolation(t)}
}

func (f *forker) fails(each future) bool {
	return each.sameInstance || each.sameKind && !f.byInstance
}

func (f *forker) count(futures []future) (p report.CurvePoint) {
	for _, each := range futures {
		if !each.ran {
			continue
		}
		p.Total++
		if f.fails(each) {
			p.Failed++
		} else if each.sameKind || each.violated && !f.byInstance {
			p.Other++
		}
	}
	return p
}

// hasSameKind reports whether a future has the kind of anomaly that is being explained. One wrong write
// shows as several kinds of anomalies in a history, and later operations decide which comes first. So
// any kind that the check has found in the reduced run counts.
func (f *forker) hasSameKind(future *run.Result) bool {
	goal := f.goal.Finding
	if slices.ContainsFunc(future.Anomalies(), func(a run.Finding) bool { return goal.IsLike(&a) }) {
		return true
	}
	kindsIn := func(r *run.Result) (kinds []checker.AnomalyKind) {
		for _, v := range r.Verdicts {
			for _, a := range v.Anomalies {
				if v.Check == goal.Check && v.Verdict == run.WordViolation && guarantee.Describe(a.Kind, v.Check).IsOfHistory() {
					kinds = append(kinds, a.Kind)
				}
			}
		}
		return kinds
	}
	wanted := kindsIn(f.subject.result)
	return slices.ContainsFunc(kindsIn(future), func(kind checker.AnomalyKind) bool { return slices.Contains(wanted, kind) })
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
		text = append(text, f.describeCounts(search, w))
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
	if !found && !f.anomaly.located && x.Curve != nil && f.goal.Exit() == run.ExitSafety {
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

// describeCounts describes a window, and claims no more than the futures show.
func (f *forker) describeCounts(search *decisive.Search, w decisive.Window) string {
	curve := search.Curve()
	if !slices.ContainsFunc(curve, func(p report.CurvePoint) bool { return p.Failed > 0 }) {
		return fmt.Sprintf("No future has this violation, so the forks show no decisive moment. The last fork without it starts a window of %s.",
			strings.TrimPrefix(f.describeWindow(w), "the "))
	}
	first := search.Points[max(w.From, 1)]
	text := fmt.Sprintf("The decisive window is %s. At its start, %d of %d futures have this violation", f.describeWindow(w), first.Failed, first.Total)
	certain := len(curve)
	for certain > 0 && curve[certain-1].Failed == curve[certain-1].Total {
		certain--
	}
	if certain < len(curve) {
		p := curve[certain]
		return text + fmt.Sprintf("; from %s (event %d) on, all do.", sim.Time(p.At), p.Event)
	}
	last := curve[len(curve)-1]
	return text + fmt.Sprintf("; at the last fork, event %d, %d of %d do.", last.Event, last.Failed, last.Total)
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
	note += " It counts as failing if it has the same kind of anomaly"
	if f.byInstance && len(f.anomaly.ops) > 0 {
		note += " for one of the same operations"
	} else if f.byInstance && f.anomaly.place != "" {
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
