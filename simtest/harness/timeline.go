package harness

import (
	"cmp"
	"slices"

	"simulacrum/checker"
	"simulacrum/internal/verdict/guarantee"
	"simulacrum/sim"
	"simulacrum/simtest/internal/pattern"
	"simulacrum/simtest/internal/timeline"
	"simulacrum/simtest/run"
)

// Known returns the findings that the scenario and the request name as known.
func (s *Setup) Known(q run.Request) run.Known { return q.Known.With(s.Scenario.Known...) }

// timeOf returns the time of a violation's event, or 0 if it has none.
func (o *Outcome) timeOf(v *checker.Verdict, event uint64) int64 {
	if place, _ := pattern.CutPlace(v.Summary); place.At > 0 && event == v.Event && o.eventTime != nil {
		// The system may have moved the event to an earlier origin.
		if origin := o.eventTime(event); sim.Time(place.At).Sub(origin) < sim.TimeResolution {
			return int64(place.At)
		}
	}
	if id := slices.IndexFunc(o.Moments, func(m Moment) bool { return m.Answer == event }); event > 0 && id >= 0 && id < len(o.History.Ops) {
		return min(o.History.Ops[id].Return, int64(o.End))
	}
	if event == 0 || o.eventTime == nil {
		return 0
	}
	return int64(o.eventTime(event))
}

// openingFinding returns the finding with which a report begins: the earliest that is not known.
func (o *Outcome) openingFinding(q run.Request, out *run.Result) *run.Finding {
	known := o.Setup.Known(q)
	if fresh := known.New(out); o.Explanation == nil && len(fresh) > 0 {
		return fresh[0]
	}
	return known.FirstNew(out) // that is the one which was explained
}

// isAboutNodes reports whether the nodes may be at fault. A race or a broken invariant of an application
// is explained by its statements, and the inner workings of its database would only distract.
func isAboutNodes(f *run.Finding, out *run.Result) bool {
	anomaly := guarantee.Describe(f.Kind, f.Check)
	isOwn := anomaly.Scope() == guarantee.Feature || anomaly.Scope() == guarantee.Data && !anomaly.IsOfHistory()
	return !isOwn || !out.TestsApplication()
}

// newTimelineRecorder returns the recorder for the timeline of a finding.
func (o *Outcome) newTimelineRecorder(f *run.Finding) *timeline.Recorder {
	s := timeline.Subject{
		Title: f.Title, Check: f.Check, Message: f.Message, Event: f.Event, At: sim.Time(f.At), LastCorrect: sim.Time(f.LastCorrect),
		Stalled: f.Exit == run.ExitLiveness, History: o.History, Topology: o.Topology, Faults: o.StartedFaults(), Losses: o.PowerLosses,
	}
	// Samples find a wrong state late. What happened after a client saw it cannot be its cause.
	if first := f.Earliest(); f.LastCorrect > 0 && first.Event > 0 {
		s.Event, s.At, s.Message = first.Event, sim.Time(first.At), first.Message
		f = first
	}
	if s.Event == 0 && s.At > 0 {
		s.Event = o.lastEventBy(s.At)
	}
	if s.Event == 0 {
		s.Event, s.At = cmp.Or(o.StoppedAt, o.Events), o.End
	}
	if o.eventTime != nil {
		s.At = o.eventTime(s.Event)
	}
	for _, v := range o.Verdicts {
		if v.Check == s.Check && v.Valid == checker.Violation {
			s.Nodes = v.Nodes
		}
	}
	for _, id := range f.Ops {
		if id >= 0 && id < len(o.History.Ops) {
			s.Ops = append(s.Ops, o.History.Ops[id])
		}
	}
	return timeline.NewRecorder(s)
}

// lastEventBy returns an event shortly after a time, or the last one of the run.
func (o *Outcome) lastEventBy(at sim.Time) uint64 {
	if o.eventTime == nil {
		return 0
	}
	low, high := uint64(1), o.Events
	for low < high {
		if mid := (low + high + 1) / 2; o.eventTime(mid) <= at {
			low = mid
		} else {
			high = mid - 1
		}
	}
	return low
}

// clientOf returns the client of an errand that tagOperations or an outside program has begun, or "".
func (o *Outcome) clientOf(errand sim.Errand) string {
	switch e := errand.(type) {
	case ClientErrand:
		return string(e)
	case operationErrand:
		if int(e) < len(o.History.Ops) {
			return o.History.Ops[e].Client
		}
	}
	return ""
}
