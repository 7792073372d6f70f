package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/checker/report"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
	"simulacrum/simtest/run"
)

// Bounds of the time after the violation within which a future must fail. With much more, futures
// would fail by unrelated instances of a frequent bug and flatten the curve.
const (
	minFutureSlack = 250 * time.Millisecond
	maxFutureSlack = 3 * time.Second
)

// sameInstanceWithin is how close in time two violations without operations must be to count as one.
const sameInstanceWithin = 50 * time.Millisecond

// future is the outcome of one forked run.
type future struct {
	forkedAt uint64
	// failed is set if the same check failed, and sameInstance if it did so for the same anomaly.
	failed, sameInstance bool
}

// forker runs other futures of the reduced run.
type forker struct {
	*explainer
	request run.Request
	subject trial
	anomaly anomaly
	horizon sim.Time // at which futures stop; 0: they run to their end
	futures []future
	forks   uint64 // started so far; each has its own seed
	// byInstance is set if only futures with the reduced run's own anomaly count as failing.
	byInstance bool
}

func (e *explainer) newForker(q run.Request, subject trial) *forker {
	f := &forker{explainer: e, request: q, subject: subject, anomaly: e.anomalyOf(subject)}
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
	const shortRun = 20_000 // events
	if f.horizon > 0 && f.anomaly.event < shortRun || f.subject.outcome.Events < shortRun {
		return 24
	}
	return 8
}

// measure returns how many of the futures forked at an event fail. It runs them on the first call.
func (f *forker) measure(event uint64, deadline time.Time) report.CurvePoint {
	if !slices.ContainsFunc(f.futures, func(x future) bool { return x.forkedAt == event }) {
		f.fork(event, deadline)
	}
	p := report.CurvePoint{At: int64(f.subject.log.timeOf(event)), Event: event}
	for _, x := range f.futures {
		if x.forkedAt != event {
			continue
		}
		if p.Total++; x.sameInstance || x.failed && !f.byInstance {
			p.Failed++
		}
	}
	return p
}

func (f *forker) fork(event uint64, deadline time.Time) {
	futures, firstSeed := make([]*future, f.futuresPerPoint()), f.forks+1
	f.forks += uint64(len(futures))
	f.inParallel(len(futures), deadline, func(i int) {
		t, err := f.runRequest(f.request, harness.Options{Until: f.horizon, ForkAt: event, ForkSeed: firstSeed + uint64(i)})
		if err == nil && t.outcome != nil {
			failed := f.failsAlike(t)
			futures[i] = &future{forkedAt: event, failed: failed, sameInstance: failed && f.isSameInstance(f.anomalyOf(t))}
		}
	})
	for _, x := range futures {
		if x != nil {
			f.futures = append(f.futures, *x)
		}
	}
}

// isSameInstance reports whether a future's anomaly is the reduced run's own: it has the same
// operations or, for a check that names none, shows at about the same time.
func (f *forker) isSameInstance(other anomaly) bool {
	if len(f.anomaly.ops) == 0 {
		return other.at.Sub(f.anomaly.at).Abs() <= sameInstanceWithin
	}
	for _, a := range f.anomaly.ops {
		if !slices.ContainsFunc(other.ops, func(b history.Op) bool { return a.Client == b.Client && a.Call == b.Call }) {
			return false
		}
	}
	return true
}

// explain adds the curve and the decisive window.
func (f *forker) explain(x *report.Explanation, deadline time.Time) (err error) {
	var text []string
	if f.anomaly.located {
		text = append(text, fmt.Sprintf("The check points to %s (event %d).", f.anomaly.at, f.anomaly.event))
	}
	// If most futures fail anyway, their share cannot rise by much.
	if start := f.measure(1, deadline); start.Total > 0 && 4*start.Failed >= 3*start.Total {
		text = append(text, fmt.Sprintf("The violation needs no rare timing: %d of %d futures fail even when forked at the first event.", start.Failed, start.Total))
		if f.byInstance = f.anomaly.located; f.byInstance {
			text = append(text, "So only futures that repeat this very anomaly count as failing below.")
		}
	}
	last, nearEnd := f.anomaly.event+1, f.anomaly.located
	if p := f.measure(last, deadline); p.Failed < p.Total && f.lastEvent() > last {
		last, nearEnd = f.lastEvent(), false
	}
	c, complete := searchCurve(last, nearEnd, func(event uint64) report.CurvePoint { return f.measure(event, deadline) })
	if len(c) > 0 {
		x.Curve = &report.FailureCurve{Points: c, Note: f.curveNote(complete)}
	}
	switch from, to, rises := c.window(); {
	case rises:
		first, last := c[from], c[to]
		text = append(text, fmt.Sprintf("Between %s (event %d) and %s (event %d), the share of failing futures rises from %d of %d to %d of %d.",
			sim.Time(first.At), first.Event, sim.Time(last.At), last.Event, first.Failed, first.Total, last.Failed, last.Total))
		x.Curve.From, x.Curve.To = first.At, last.At
		x.Curve.Events, x.Curve.MoreEvents, err = f.decisiveEvents(first.Event, last.Event)
	case complete:
		text = append(text, "No moment is decisive: the share of failing futures does not rise.")
	default:
		text = append(text, "Too few futures ran to find the decisive moment; raise -budget.")
	}
	x.Blocks = append(x.Blocks, report.TextBlock{Title: "When it became inevitable", Text: strings.Join(text, " ")})
	return err
}

func (f *forker) curveNote(complete bool) string {
	note := "A future repeats the reduced run up to an event, and continues with other random choices."
	if f.horizon > 0 {
		note += fmt.Sprintf(" It ends at %s.", f.horizon)
	}
	if !complete {
		note += " The search stopped early; a larger -budget narrows the window."
	}
	return note
}
