package availability

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/nemesis"
)

// Outage is a wait of one unit.
type Outage struct {
	Period
	Unit *Unit
	// Fault is its likely cause, or nil.
	Fault *Fault
	// Deadline is when a late outage should have ended.
	Deadline time.Duration
	// Excuse is the rule that excuses it, if any.
	Excuse string
}

// Failover is what one fault has cost.
type Failover struct {
	*Fault
	// Longest is its longest outage in which service was due. Its Unit is nil if there was none.
	Longest Outage
	// Judged reports whether the fault outlasted its bound, and requests then had to be served.
	Judged bool
}

// Report is the result of Model.Judge.
type Report struct {
	Failovers []Failover // one for each fault
	Late      []Outage   // in order of their deadlines
	Excused   []Outage   // the longest under each rule, longest first
	Slow      []Slowdown

	healed time.Duration
}

// service identifies the reads or the writes of a range, through all gateways.
type service struct {
	of     *Range
	writes bool
}

// judge accumulates a Report.
type judge struct {
	*Model
	report  *Report
	grace   []Period
	answers map[service][]time.Duration // sorted; looked up only
}

// Judge compares the waits of all units with their bounds.
func (m *Model) Judge(units []*Unit) *Report {
	j := &judge{Model: m, report: &Report{healed: m.Healed}, grace: m.grace(), answers: map[service][]time.Duration{}}
	for i := range m.Faults {
		j.report.Failovers = append(j.report.Failovers, Failover{Fault: &m.Faults[i]})
	}
	for _, u := range units {
		s := service{u.Range, u.Writes}
		j.answers[s] = append(j.answers[s], u.answers()...)
	}
	for _, u := range units {
		slices.Sort(j.answers[service{u.Range, u.Writes}])
		for _, w := range m.waits(u) {
			j.judgeWait(u, w)
		}
	}
	for i := range j.report.Failovers {
		f := &j.report.Failovers[i]
		f.Judged = f.Judged || j.wasTested(f.Fault, units)
	}
	j.report.Slow = m.slowdowns(units)
	slices.SortStableFunc(j.report.Late, func(a, b Outage) int { return cmp.Compare(a.Deadline, b.Deadline) })
	slices.SortStableFunc(j.report.Excused, func(a, b Outage) int { return cmp.Compare(b.Length(), a.Length()) })
	return j.report
}

// judgeWait divides a wait where its excuse changes, and records each part.
func (j *judge) judgeWait(u *Unit, w wait) {
	for rest := j.during(w.whole()); len(rest) > 0; {
		excuse, n := rest[0].excuse(u.Range, u.Gateway), 1
		for n < len(rest) && rest[n].excuse(u.Range, u.Gateway) == excuse {
			n++
		}
		part := w.within(Period{rest[0].From, rest[n-1].To})
		rest = rest[n:]
		switch {
		case len(part) == 0:
		case excuse == "":
			j.judgeDueWait(u, part)
		default:
			j.noteExcused(Outage{Period: part.whole(), Unit: u, Excuse: excuse})
		}
	}
}

func (j *judge) judgeDueWait(u *Unit, w wait) {
	o := Outage{Period: w.whole(), Unit: u, Deadline: Forever}
	if w.length() > j.Brief {
		lastServed, floor := lastBy(j.answers[service{u.Range, u.Writes}], o.From), j.Brief
		if j.isResuming(u, o.From, lastServed) {
			floor = j.Resume
		}
		o.Deadline = j.lateAt(w, floor, lastServed, j.grace)
	}
	isLate := o.Deadline < Forever
	if cause := j.causeOf(Period{o.From, min(o.To, o.Deadline)}); cause != nil {
		o.Fault = cause.Fault
		cause.Judged = cause.Judged || isLate
		if o.Length() > cause.Longest.Length() {
			cause.Longest = o
		}
	}
	switch {
	case isLate:
		j.report.Late = append(j.report.Late, o)
	case o.Fault != nil && w.length() > o.Fault.Failover:
		o.Excuse = "other faults, or the end of this one, started the bound again"
		if o.Fault.Impact == nemesis.Unbounded {
			o.Excuse = o.Fault.Kind.String()
		}
		j.noteExcused(o)
	}
}

// isResuming reports whether a unit may still be starting at a time, or recovering from an excused
// outage. That is over once it has been served, or Resume has passed and its range has served others.
func (j *judge) isResuming(u *Unit, at, rangeServed time.Duration) bool {
	since := max(lastBy(u.answers(), at), min(rangeServed, at-j.Resume))
	if since <= 0 && at < j.Resume {
		return true
	}
	return slices.ContainsFunc(j.during(Period{since, at}), func(x *instant) bool { return x.excuse(u.Range, u.Gateway) != "" })
}

// lastBy returns the last of sorted times that is not after t, or 0.
func lastBy(times []time.Duration, t time.Duration) time.Duration {
	if i, _ := slices.BinarySearch(times, t+1); i > 0 {
		return times[i-1]
	}
	return 0
}

// causeOf returns the fault with the longest bound among those that were active during a wait, or else
// among those that had just ended. It returns nil if there is none.
func (j *judge) causeOf(p Period) (cause *Failover) {
	rank := func(f *Failover) time.Duration {
		if max(f.To, f.From+f.Failover) > p.From {
			return Forever + f.Failover
		}
		return f.Failover
	}
	for i := range j.report.Failovers {
		f := &j.report.Failovers[i]
		isNear := f.From < p.To && f.over() > p.From
		if isNear && (cause == nil || rank(f) >= rank(cause)) {
			cause = f
		}
	}
	return cause
}

func (j *judge) noteExcused(o Outage) {
	if o.Length() <= j.Brief || o.Excuse == unknownRange {
		return
	}
	all := &j.report.Excused
	switch i := slices.IndexFunc(*all, func(e Outage) bool { return e.Excuse == o.Excuse }); {
	case i < 0:
		*all = append(*all, o)
	case o.Length() > (*all)[i].Length():
		(*all)[i] = o
	}
}

// wasTested reports whether a request was served after a fault's bound, at a time when it had to be.
// The fault must still have been active. A momentary one must have been the last within its bound.
func (j *judge) wasTested(f *Fault, units []*Unit) bool {
	tested := Period{f.From + f.Failover, f.To}
	if f.Momentary && !j.changesIn(Period{f.To + 1, tested.From + j.Brief}) {
		tested.To = tested.From + f.Failover
	}
	isUnbounded := func(other Fault) bool {
		return other.FirstUse >= Forever && other.From <= tested.From && other.over() >= tested.To
	}
	if !f.Effective || tested.Length() <= 0 || slices.ContainsFunc(j.Faults, isUnbounded) {
		return false
	}
	for _, u := range units {
		first, _ := slices.BinarySearchFunc(u.Requests, tested.From, func(q Request, t time.Duration) int { return cmp.Compare(q.From, t) })
		for _, q := range u.Requests[first:] {
			if q.From >= tested.To {
				break
			}
			if _, inGrace := periodAt(j.grace, q.From); q.Served && !inGrace && j.Excuse(u.Range, u.Gateway, q.From) == "" {
				return true
			}
		}
	}
	return false
}
