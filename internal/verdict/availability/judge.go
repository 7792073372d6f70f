package availability

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/checker"
	"simulacrum/checker/history"
	"simulacrum/nemesis"
)

// Outage is a time in which a unit was served at under half of its usual rate.
type Outage struct {
	checker.Outage
	Unit *Unit
	// Fault is the last that began before the deadline and concerns the unit, or nil.
	Fault *nemesis.Disruption
	// Deadline is when the outage should have ended, or Forever.
	Deadline time.Duration
}

// Failover is what one fault has cost.
type Failover struct {
	*nemesis.Disruption
	// Bound is how long requests may wait after its start.
	Bound time.Duration
	// Judged reports whether the fault outlasted its bound, and requests then had to be served.
	Judged bool
}

// Report is the result of Model.Judge.
type Report struct {
	Failovers []Failover // for each fault that disables or delays something
	Late      []Outage   // in order of their deadlines
	Suspects  []Suspect  // likewise
	// Excused is the longest outage that exceeded the bound, but was not late. Its Unit is nil if there is none.
	Excused Outage

	model *Model
}

// Judge compares the outages in a history with their bounds.
func (m *Model) Judge(h *history.History) *Report {
	r := &Report{model: m}
	units := m.units(h)
	for _, u := range units {
		var allowed []Period
		for i, each := range u.Outages(int64(min(u.Bound, m.Starvation)), 0) {
			if i == 0 {
				allowed = m.allowed(u)
			}
			r.judge(Outage{Outage: each, Unit: u}, allowed, h)
		}
	}
	slices.SortStableFunc(r.Late, func(a, b Outage) int { return cmp.Compare(a.Deadline, b.Deadline) })
	slices.SortStableFunc(r.Suspects, func(a, b Suspect) int { return cmp.Compare(a.Deadline, b.Deadline) })
	r.addFailovers(h)
	return r
}

// judge records an outage as late, suspect or excused.
func (r *Report) judge(o Outage, allowed []Period, h *history.History) {
	m := r.model
	if o.Deadline = min(m.deadline(o, allowed, (*instant).worstDelay), m.deadlineAfterHealing(o)); o.Deadline < Forever {
		o.Fault = m.causeOf(o)
		r.Late = append(r.Late, o)
		return
	}
	if o.Deadline = m.deadline(o, allowed, (*instant).neededDelay); o.Deadline < Forever && o.Unit.Interval > 0 {
		o.Fault = m.causeOf(o)
		if s, found := m.suspect(o, h); found {
			r.Suspects = append(r.Suspects, s)
			return
		}
	}
	if o.Deadline = Forever; o.Waited() > max(r.Excused.Waited(), int64(o.Unit.Bound)) {
		r.Excused = o
	}
}

// allowed returns the sorted periods in which the scenario or a reaction to a fault may keep a unit waiting.
func (m *Model) allowed(u *Unit) (merged []Period) {
	all := slices.Clone(m.Excused)
	if !u.isShare {
		all = append(all, m.Pauses...)
	}
	for i := range m.Faults {
		if f := &m.Faults[i]; m.concerns(f, u) {
			start, end := m.reactions(f)
			end.From = m.recoveredAt(f)
			if all = append(all, start); end.Length() > 0 {
				all = append(all, end)
			}
		}
	}
	slices.SortFunc(all, func(a, b Period) int { return cmp.Compare(a.From, b.From) })
	for _, p := range all {
		merged = AppendPeriod(merged, p)
	}
	return merged
}

// deadline returns when an outage had lasted for its bound, and for the time of one request outside the
// allowed periods. It returns Forever if it ended before. delayOf says how long each step may take; the
// time of an instant counts for so much less as that lengthens the bound.
func (m *Model) deadline(o Outage, allowed []Period, delayOf func(*instant, Route) time.Duration) time.Duration {
	const step = 50 * time.Millisecond
	bound, beyond := o.Unit.Bound, m.Request
	if o.Unit.isShare { // the others are served first
		beyond = bound / 2
	}
	var age, unexplained time.Duration
	for i, part := range o.Parts {
		if i > 0 && time.Duration(part.From-o.Parts[i-1].To) > bound { // no client asked, so service may have been back
			age, unexplained = 0, 0
		}
		for _, x := range m.during(periodOf(part)) {
			delay := delayOf(x, o.Unit.Route)
			if delay == Forever || m.ClientTimeout > 0 && requestSteps*delay > m.ClientTimeout {
				continue
			}
			scaled := func(d, limit time.Duration) time.Duration {
				return d * (limit / time.Millisecond) / ((limit+2*requestSteps*delay)/time.Millisecond + 1)
			}
			for t, end := max(x.From, time.Duration(part.From)), min(x.To, time.Duration(part.To)); t < end; t += step {
				for len(allowed) > 0 && allowed[0].To <= t {
					allowed = allowed[1:]
				}
				d := min(step, end-t)
				// Requests that wait for each other's locks run one at a time, each with the delays of all its steps.
				queued := time.Duration(o.Unit.answersDuring(Period{t, t + d})) * requestSteps * delay
				age = max(age+scaled(d-queued, bound), 0)
				if len(allowed) > 0 && allowed[0].From <= t {
					continue
				}
				if unexplained += scaled(d, beyond); age > bound && unexplained > beyond {
					return t
				}
			}
		}
	}
	return Forever
}

// deadlineAfterHealing returns the time by which all must be served again after the faults have healed, if an
// outage without any success lasted from the healing until then. Otherwise it returns Forever. A scenario may
// choose a time that is shorter than the system's timers.
func (m *Model) deadlineAfterHealing(o Outage) time.Duration {
	due := Period{m.Healed, m.Healed + m.Starvation}
	covers := func(w checker.Window) bool { return time.Duration(w.From) <= due.From && due.To < time.Duration(w.To) }
	if o.Successes > 0 || o.Unit.Bound > max(m.Bound(), m.Starvation) || !slices.ContainsFunc(o.Parts, covers) || slices.ContainsFunc(m.Excused, due.overlaps) ||
		m.during(due)[0].neededDelay(o.Unit.Route) == Forever {
		return Forever
	}
	return due.To
}

// causeOf returns the last fault that concerns an outage, and was active between its start and its deadline.
func (m *Model) causeOf(o Outage) *nemesis.Disruption {
	for i := len(m.Faults) - 1; i >= 0; i-- {
		f := &m.Faults[i]
		start, end := m.reactions(f)
		if f.From <= o.Deadline && max(start.To, end.To, f.To) >= time.Duration(o.From) && m.concerns(f, o.Unit) {
			return f
		}
	}
	return nil
}

// addFailovers adds each fault, and whether service was due after its bound.
func (r *Report) addFailovers(h *history.History) {
	m := r.model
	for i := range m.Faults {
		if f := &m.Faults[i]; f.Impact != nemesis.Holding {
			start, _ := m.reactions(f)
			r.Failovers = append(r.Failovers, Failover{Disruption: f, Bound: max(start.Length()+m.Request, m.Bound())})
		}
	}
	allowed := m.allowed(&Unit{})
	checker.Waits(h, int64(m.End), func(op *history.Op, waits []checker.Wait) {
		call := time.Duration(op.Call)
		isDue := func() bool {
			return !slices.ContainsFunc(allowed, func(p Period) bool { return p.contains(call) }) &&
				m.during(Period{call, call})[0].neededDelay(Route{}) < Forever
		}
		for i := range r.Failovers {
			f := &r.Failovers[i]
			if time.Duration(waits[len(waits)-1].To) < f.From {
				break
			}
			tested := Period{f.From + f.Bound, f.To}
			if f.From == f.To { // it is momentary
				tested.To = tested.From + f.Bound
			}
			f.Judged = f.Judged || !m.OnlyStarvation && tested.contains(call) && isDue()
		}
	})
}
