package explain

import (
	"cmp"
	"regexp"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/sim"
	"simulacrum/simtest/harness"
)

// anomaly is where a failing trial's violation became visible.
type anomaly struct {
	check string
	event uint64
	at    sim.Time
	// ops are the operations of the violation's first example, if it has any.
	ops []history.Op
	// place is the first name in the violation's message, such as a range or a node; "" if none.
	place string
	// located is false if the violation is only known to exist at the end of the run.
	located bool
	// exact is set if the check saw a wrong state in the event, and did not merely blame an operation.
	exact bool
	// contradicts is the earlier event that the violation cites, or 0.
	contradicts uint64
}

// anomalyOf returns the anomaly of a failing trial that is being explained.
func (e *explainer) anomalyOf(t trial) anomaly {
	o := t.outcome
	a := anomaly{event: o.Events, at: o.End}
	f := e.goal.Match(t.result)
	i := slices.IndexFunc(o.Verdicts, func(v checker.Verdict) bool { return f != nil && v.Valid == checker.Violation && v.Check == f.Check })
	if i < 0 {
		return a
	}
	v := &o.Verdicts[i]
	places := placesOf(v)
	a.check, a.place = v.Check, places[min(f.Detail, len(places)-1)]
	event := cmp.Or(v.Event, o.EventOf(v))
	if f.Detail > 0 { // the verdict's own event is that of another message
		event = cmp.Or(f.Event, t.log.lastEventBy(sim.Time(f.At)))
	}
	if event == 0 || !o.Cut && event == o.Events {
		return a // a check of the final state does not know when it became wrong
	}
	a.event, a.at, a.located, a.exact = event, t.log.timeOf(event), true, v.Event > 0
	if cited := harness.CitedEvent(v); cited < event && f.Detail == 0 {
		a.contradicts = cited
	}
	for _, id := range f.Ops {
		if id >= 0 && id < len(o.History.Ops) {
			a.ops = append(a.ops, o.History.Ops[id])
		}
	}
	return a
}

// placeName matches the names of ranges, nodes and clients.
var placeName = regexp.MustCompile(`\b[a-z][0-9]+\b`)

// placesOf returns the first name in each of a violation's details, or else in its summary.
func placesOf(v *checker.Verdict) (places []string) {
	for _, detail := range v.Details {
		places = append(places, placeName.FindString(detail))
	}
	if len(places) == 0 {
		places = append(places, placeName.FindString(v.Summary))
	}
	return places
}

// recursIn reports whether a future of the anomaly's run has a violation of the same check that
// involves one of the same operations. If the anomaly has none, the place must be the same.
func (a anomaly) recursIn(future, run *harness.Outcome) bool {
	// After the fork, the same id names another operation.
	shared := func(id int) bool {
		return slices.ContainsFunc(a.ops, func(op history.Op) bool { return op.ID == id }) && callOf(run, id) < future.Options.ForkAt
	}
	for i := range future.Verdicts {
		switch v := &future.Verdicts[i]; {
		case v.Valid != checker.Violation || v.Check != a.check:
		case len(a.ops) == 0:
			return slices.Contains(placesOf(v), a.place)
		case slices.ContainsFunc(v.Ops, shared), slices.ContainsFunc(v.Figures, func(f checker.Figure) bool { return slices.ContainsFunc(f.Ops, shared) }):
			return true
		}
	}
	return a.check == "" // the run failed without a violation of any check
}

// callOf returns the event in which an operation was called, or 0 if that is not known.
func callOf(o *harness.Outcome, id int) uint64 {
	if id >= len(o.Moments) {
		return 0
	}
	return o.Moments[id].Call
}

// firstCall returns the event in which the first of the anomaly's operations was called, or 0.
func (a anomaly) firstCall(o *harness.Outcome) uint64 {
	if len(a.ops) == 0 {
		return 0
	}
	return callOf(o, slices.MinFunc(a.ops, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) }).ID)
}

// withEarlierWrites returns the anomaly with more operations if it consists of reads alone: for each
// of their keys, the last successful read before them, and the writes since. Such reads only expose
// a state that became wrong after it was last seen. It returns false if there is nothing to add.
func (a anomaly) withEarlierWrites(h *history.History) (_ anomaly, extended bool) {
	unseen := map[string]bool{}
	first := len(h.Ops)
	for _, op := range a.ops {
		first = min(first, op.ID)
		for _, action := range op.Actions {
			if action.F.Writes() {
				return a, false
			}
			unseen[action.Key] = true
		}
	}
	a.ops = slices.Clone(a.ops)
	for i := first - 1; i >= 0 && len(unseen) > 0; i-- {
		op, related := h.Ops[i], false
		for _, action := range op.Actions {
			sawKey := !action.F.Writes() && op.Outcome == history.OK && op.Return < h.Ops[first].Call
			related = related || unseen[action.Key] && (sawKey || action.F.Writes())
			if sawKey {
				delete(unseen, action.Key)
			}
		}
		if related {
			a.ops, extended = append(a.ops, op), true
		}
	}
	return a, extended
}

// span returns the time from the first call among the anomaly's operations to the violation.
func (a anomaly) span() time.Duration {
	first := a.at
	for i := range a.ops {
		first = min(first, sim.Time(a.ops[i].Call))
	}
	return a.at.Sub(first)
}

// originOf asks the system in which event the state became wrong, which may repeat the run. It
// returns 0 unless that event is earlier than the anomaly's.
func originOf(t trial, a anomaly) uint64 {
	if t.outcome.Reporter == nil || !a.located {
		return 0
	}
	o := *t.outcome // Explain changes the verdicts, and the report calls it again
	o.Verdicts = slices.DeleteFunc(slices.Clone(o.Verdicts), func(v checker.Verdict) bool { return v.Check != a.check })
	for i := range o.Verdicts {
		o.Verdicts[i].Details = slices.Clone(o.Verdicts[i].Details)
	}
	if err := o.Reporter.Explain(&o); err != nil || o.Verdicts[0].Event >= a.event {
		return 0
	}
	return o.Verdicts[0].Event
}
