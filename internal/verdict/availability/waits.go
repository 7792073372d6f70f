package availability

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"simulacrum/nemesis"
)

// Request is the time for which one request waited.
type Request struct {
	Period
	Served bool
}

// Unit has the requests of one kind that a gateway sent to a range. Reads and writes are separate
// units, because a replica that cannot write may still read.
type Unit struct {
	Range    *Range
	Gateway  string
	Writes   bool
	Requests []Request
}

// String returns a description such as "writes to r4 through n2".
func (u *Unit) String() string {
	text := "reads of " + u.Range.Name
	if u.Writes {
		text = "writes to " + u.Range.Name
	}
	if u.Gateway != AnyGateway {
		text += " through " + u.Gateway
	}
	return text
}

// answers returns the sorted times at which requests were served.
func (u *Unit) answers() (times []time.Duration) {
	for _, q := range u.Requests {
		if q.Served {
			times = append(times, q.To)
		}
	}
	slices.Sort(times)
	return times
}

// wait is a time in which no request of a unit was served. Its parts are the sorted periods in which
// some request was waiting.
type wait []Period

func (w wait) whole() Period { return Period{w[0].From, w[len(w)-1].To} }

func (w wait) length() (sum time.Duration) {
	for _, part := range w {
		sum += part.Length()
	}
	return sum
}

// within returns the parts of a wait that lie in a period.
func (w wait) within(p Period) (parts wait) {
	for _, part := range w {
		if part = (Period{max(part.From, p.From), min(part.To, p.To)}); part.From < part.To {
			parts = append(parts, part)
		}
	}
	return parts
}

// after returns the first time, from t on, at which a request waits and the wait has lasted for d.
// It returns Forever if there is none.
func (w wait) after(t, d time.Duration) time.Duration {
	for _, part := range w {
		if at := max(t, part.From+max(d, 0)); at < part.To {
			return at
		}
		d -= part.Length()
	}
	return Forever
}

// waits returns those waits of a unit that last longer than a tenth of Brief.
func (m *Model) waits(u *Unit) (all []wait) {
	var last Request
	for _, s := range m.stretches(u) {
		// With few requests, an outage shows as time-outs that are far apart. They add up, unless
		// another fault may have caused the second.
		timedOut := func(q Request) bool { return !q.Served && q.Length() > m.Brief }
		switch {
		case s.continues && timedOut(last) && timedOut(s.Request) && !m.changesIn(Period{last.To, s.From}):
			all[len(all)-1] = append(all[len(all)-1], s.Period)
		case s.Length() > m.Brief/10:
			all = append(all, wait{s.Period})
		}
		last = s.Request
	}
	return all
}

// stretch is a time in which requests followed each other closely, until one was served or they stopped.
type stretch struct {
	Request
	continues bool // nothing was served since the previous stretch
}

// stretches returns the stretches of a unit in order. It sorts the unit's requests.
func (m *Model) stretches(u *Unit) (all []stretch) {
	slices.SortStableFunc(u.Requests, func(a, b Request) int { return cmp.Compare(a.From, b.From) })
	answers := append(u.answers(), Forever)
	nextAnswer := time.Duration(-1)
	for _, q := range u.Requests {
		continues := q.From < nextAnswer
		if !continues || q.From-all[len(all)-1].To > m.Brief/4 {
			all = append(all, stretch{Request{Period: Period{q.From, q.From}}, continues})
			nextAnswer = answers[sort.Search(len(answers), func(i int) bool { return answers[i] > q.From })]
		}
		s := &all[len(all)-1]
		s.To = max(s.To, min(q.To, nextAnswer))
		s.Served = s.To == nextAnswer
	}
	return all
}

// changesIn reports whether a fault starts or ends in a period.
func (m *Model) changesIn(p Period) bool {
	return slices.ContainsFunc(m.Faults, func(f Fault) bool { return p.contains(f.From) || p.contains(f.To) })
}

// grace returns the sorted periods in which the system may be reacting to the start or end of a fault.
func (m *Model) grace() (merged []Period) {
	all := []Period{{m.Healed, max(m.Healed, m.Recovered)}}
	for _, f := range m.Faults {
		if f.Impact == nemesis.Announced {
			continue // it causes no failover, so a series of them must not keep a request waiting
		}
		all = append(all, Period{f.From, f.From + f.Failover}, Period{f.To, f.To + f.Rejoin})
	}
	slices.SortFunc(all, func(a, b Period) int { return cmp.Compare(a.From, b.From) })
	for _, p := range all {
		merged = AppendPeriod(merged, p)
	}
	return merged
}

// lateAt returns the first time at which a wait exceeds its bound, or Forever. The bound is at least
// floor. lastServed is when the range had last served any gateway, which ended the effect of the
// faults that were over by then.
func (m *Model) lateAt(w wait, floor, lastServed time.Duration, grace []Period) time.Duration {
	// Until a fault comes near, only Limit applies: a long wait may be due to the load.
	t := w.after(0, m.Limit)
	for _, f := range m.Faults {
		if f.over() > w[0].From {
			t = min(t, f.From)
		}
	}
	for t < Forever {
		bound := floor
		for _, f := range m.Faults {
			if f.From <= t && f.over() > lastServed {
				bound = max(bound, f.FirstUse)
			}
		}
		next := w.after(t, bound)
		if p, found := periodAt(grace, next); found {
			next = p.To
		}
		if next == t {
			break
		}
		t = next
	}
	return t
}
