package explain

import (
	"fmt"
	"strings"
	"sync/atomic"
	"time"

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

// forker runs other futures of the reduced run.
type forker struct {
	*explainer
	request run.Request
	subject trial
	anomaly anomaly
	horizon sim.Time                     // at which futures stop; 0: they run to their end
	points  map[uint64]report.CurvePoint // measured so far, by event
	forks   uint64                       // started so far; each has its own seed
}

func (e *explainer) newForker(q run.Request, subject trial) *forker {
	f := &forker{explainer: e, request: q, subject: subject, anomaly: e.anomalyOf(subject), points: map[uint64]report.CurvePoint{}}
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
	if p, ok := f.points[event]; ok {
		return p
	}
	p := report.CurvePoint{At: int64(f.subject.log.timeOf(event)), Event: event}
	f.addFutures(&p, deadline)
	// If most futures fail from the start, all of one batch may fail by chance.
	if start := f.points[1]; p.Failed == p.Total && event <= f.anomaly.event && 2*start.Failed > start.Total {
		f.addFutures(&p, deadline)
	}
	f.points[event] = p
	return p
}

// addFutures runs one batch of futures from a point, and adds them to its counts.
func (f *forker) addFutures(p *report.CurvePoint, deadline time.Time) {
	n, firstSeed := f.futuresPerPoint(), f.forks+1
	f.forks += uint64(n)
	var failed, total atomic.Int64
	f.inParallel(n, deadline, func(i int) {
		t, err := f.runRequest(f.request, harness.Options{Until: f.horizon, ForkAt: p.Event, ForkSeed: firstSeed + uint64(i)})
		if err != nil || t.outcome == nil {
			return
		}
		if total.Add(1); f.failsAlike(t) {
			failed.Add(1)
		}
	})
	p.Failed, p.Total = p.Failed+int(failed.Load()), p.Total+int(total.Load())
}

// explain adds the curve and the decisive window.
func (f *forker) explain(x *report.Explanation, deadline time.Time) (err error) {
	var text []string
	if f.anomaly.located {
		text = append(text, fmt.Sprintf("The check points to %s (event %d).", f.anomaly.at, f.anomaly.event))
	}
	f.measure(1, deadline) // first, since it is the most useful point if time is short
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
		text = append(text, fmt.Sprintf("No moment is decisive: %d of %d futures fail even when forked at the first event.", c[0].Failed, c[0].Total))
	default:
		text = append(text, "Too few futures ran to find the decisive moment; raise -budget.")
	}
	x.Blocks = append(x.Blocks, report.TextBlock{Title: "When it became inevitable", Text: strings.Join(text, " ")})
	return err
}

func (f *forker) curveNote(complete bool) string {
	note := "A future repeats the reduced run up to an event, and continues with other random choices."
	if f.horizon > 0 {
		note += fmt.Sprintf(" It counts as failing if the same check fails by %s.", f.horizon)
	}
	if !complete {
		note += " The search stopped early; a larger -budget narrows the window."
	}
	return note
}
