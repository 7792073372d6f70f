// Package decisive finds the events of a failing run in which its violation became inevitable. The caller
// forks the run at the events that the search chooses, and counts the futures that fail.
package decisive

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"simulacrum/internal/verdict/report"
)

// minGap is the number of events between two points below which the search does not go.
const minGap = 8

// Window is a range of events, including both ends.
type Window struct{ From, To uint64 }

// Contains reports whether an event is in the window.
func (w Window) Contains(event uint64) bool { return w.From <= event && event <= w.To }

// Search chooses the events at which futures are forked, to find the decisive window.
//
// The window starts at the last point at which the violation was still unlikely. It ends when the
// violation exists, and not where the share of failing futures reaches certainty: a fork changes
// random choices, and the faulty code can run long after the choice that made it inevitable.
type Search struct {
	// WrongAt is the event that the check blames; 0 if it names none. If Exact is set, the state is
	// known to be wrong after that event. Last is the last event that can matter.
	WrongAt, Last uint64
	Exact         bool
	// FirstCall is the event in which the first of the violation's operations is called; 0 if it
	// has none.
	FirstCall uint64
	// LastSeen is the call of the last earlier read of their keys, if the operations only read; else 0.
	LastSeen uint64
	// Measure runs futures from an event. It returns a point without futures when the time is up.
	Measure func(event uint64) report.CurvePoint

	// Run sets the following fields.
	Points     map[uint64]report.CurvePoint
	Incomplete bool // the time was up
	Latent     bool // the state was wrong before the first call, and the window starts at LastSeen
}

// Run returns the decisive window. It returns false if the time ran out before the window had a
// start, or if the violation is predetermined.
func (s *Search) Run() (w Window, found bool) {
	s.Points = map[uint64]report.CurvePoint{}
	if s.at(1).Total == 0 || s.Predetermined() {
		return Window{}, false
	}
	w.To = s.findEnd()
	// If a read is certain to fail once it is called, forks would only find the choice of its key.
	if s.Latent = s.LastSeen > 0 && certain(s.at(s.FirstCall+1)); s.Latent {
		return Window{s.LastSeen, w.To}, true
	}
	w.From = s.findStart(w.To)
	return w, w.From > 1 || !s.Incomplete
}

// Predetermined reports whether most futures have the violation even when they are forked at the
// first event. The scenario then decides it, and a search would follow sampling noise.
func (s *Search) Predetermined() bool {
	base := s.Points[1]
	return base.Total > 0 && 2*base.Failed > base.Total
}

func (s *Search) at(event uint64) report.CurvePoint {
	p, ok := s.Points[event]
	if !ok {
		if p = s.Measure(event); p.Total > 0 {
			s.Points[event] = p
		} else {
			s.Incomplete = true
		}
	}
	return p
}

// Curve returns the measured points in event order.
func (s *Search) Curve() []report.CurvePoint {
	return slices.SortedFunc(maps.Values(s.Points), func(a, b report.CurvePoint) int { return cmp.Compare(a.Event, b.Event) })
}

// findEnd returns the blamed event if all futures after it fail. Otherwise it returns the first
// point from which they do: a check can blame a write that is lost later, or no event at all.
func (s *Search) findEnd() uint64 {
	if s.WrongAt > 0 {
		isConfirmed := s.Exact || certain(s.at(s.WrongAt+1))
		// An incomplete search has no forks left to find a better end.
		if isConfirmed || s.Incomplete {
			return s.WrongAt
		}
	}
	const steps = 6
	lo, hi := s.WrongAt+1, s.Last
	for i := 0; i < steps && hi > lo+minGap && !s.Incomplete; i++ {
		if mid := lo + (hi-lo)/2; certain(s.at(mid)) {
			hi = mid
		} else {
			lo = mid
		}
	}
	return max(hi, s.WrongAt)
}

// findStart returns the last point before end at which the violation is unlikely, or 1. It bisects
// the logarithm of the distance from end, since that distance can be a few events or most of the
// run, and stops when it is known within a factor of 1.5.
func (s *Search) findStart(end uint64) uint64 {
	near, far := uint64(minGap/2), end-1
	try := func(distance uint64) {
		if p := s.at(end - distance); s.likely(p) {
			near = distance
		} else if p.Total > 0 {
			far = distance
		}
	}
	if s.FirstCall > 1 && s.FirstCall < end {
		try(end - s.FirstCall)
	}
	for far > minGap && 2*far > 3*near && !s.Incomplete {
		try(uint64(math.Sqrt(float64(near) * float64(far))))
	}
	return end - far
}

// likely reports whether the futures of a point show that the cause may already be in their past.
// The threshold is low, since a wrong state often remains unnoticed in most futures.
func (s *Search) likely(p report.CurvePoint) bool {
	if p.Total == 0 {
		return false
	}
	base := s.at(1)
	// The state can be wrong before the violation's operations begin. Other operations then expose it.
	if share(p.Failed+p.Other, p.Total) >= share(base.Failed+base.Other, base.Total)+0.5 {
		return true
	}
	// No future fails by chance in an operation of this violation, but some do in the same range.
	rise := 1.0 / 4
	if s.FirstCall > 0 {
		rise = 1.0 / 8
	}
	chance := share(base.Failed, base.Total)
	return share(p.Failed, p.Total)-chance >= float64(rise*(1-chance))
}

func certain(p report.CurvePoint) bool { return p.Total > 0 && p.Failed == p.Total }

func share(n, total int) float64 { return float64(n) / float64(total) }
