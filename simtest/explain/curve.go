package explain

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"simulacrum/checker/report"
)

// minGap is the number of events between two points below which the search does not go.
const minGap = 8

// window is a range of events, including both ends.
type window struct{ from, to uint64 }

func (w window) contains(event uint64) bool { return w.from <= event && event <= w.to }

// windowSearch chooses the events at which futures are forked, to find the decisive window.
//
// The window starts at the last point at which the violation was still unlikely. It ends when the
// violation exists, and not where the share of failing futures reaches certainty: a fork changes
// random choices, and the faulty code can run long after the choice that made it inevitable.
type windowSearch struct {
	// wrongAt is the event that the check blames; 0 if it names none. If exact is set, the state is
	// known to be wrong after that event. last is the last event that can matter.
	wrongAt, last uint64
	exact         bool
	// firstCall is the event in which the first of the violation's operations is called; 0 if it
	// has none.
	firstCall uint64
	// lastSeen is the call of the last earlier read of their keys, if the operations only read; else 0.
	lastSeen uint64
	// measure runs futures from an event. It returns a point without futures when the time is up.
	measure func(event uint64) report.CurvePoint

	points     map[uint64]report.CurvePoint
	incomplete bool // the time was up
	latent     bool // the state was wrong before the first call, and the window starts at lastSeen
}

// run returns the decisive window. It returns false if the time ran out before the window had a
// start, or if the violation is predetermined.
func (s *windowSearch) run() (w window, found bool) {
	s.points = map[uint64]report.CurvePoint{}
	if s.at(1).Total == 0 || s.predetermined() {
		return window{}, false
	}
	w.to = s.findEnd()
	// If a read is certain to fail once it is called, forks would only find the choice of its key.
	if s.latent = s.lastSeen > 0 && certain(s.at(s.firstCall+1)); s.latent {
		return window{s.lastSeen, w.to}, true
	}
	w.from = s.findStart(w.to)
	return w, w.from > 1 || !s.incomplete
}

// predetermined reports whether most futures have the violation even when they are forked at the
// first event. The scenario then decides it, and a search would follow sampling noise.
func (s *windowSearch) predetermined() bool {
	base := s.points[1]
	return base.Total > 0 && 2*base.Failed > base.Total
}

func (s *windowSearch) at(event uint64) report.CurvePoint {
	p, ok := s.points[event]
	if !ok {
		if p = s.measure(event); p.Total > 0 {
			s.points[event] = p
		} else {
			s.incomplete = true
		}
	}
	return p
}

// curve returns the measured points in event order.
func (s *windowSearch) curve() []report.CurvePoint {
	return slices.SortedFunc(maps.Values(s.points), func(a, b report.CurvePoint) int { return cmp.Compare(a.Event, b.Event) })
}

// findEnd returns the blamed event if all futures after it fail. Otherwise it returns the first
// point from which they do: a check can blame a write that is lost later, or no event at all.
func (s *windowSearch) findEnd() uint64 {
	if s.wrongAt > 0 && (s.exact || certain(s.at(s.wrongAt+1)) || s.incomplete) {
		return s.wrongAt
	}
	const steps = 6
	lo, hi := s.wrongAt+1, s.last
	for i := 0; i < steps && hi > lo+minGap && !s.incomplete; i++ {
		if mid := lo + (hi-lo)/2; certain(s.at(mid)) {
			hi = mid
		} else {
			lo = mid
		}
	}
	return max(hi, s.wrongAt)
}

// findStart returns the last point before end at which the violation is unlikely, or 1. It bisects
// the logarithm of the distance from end, since that distance can be a few events or most of the
// run, and stops when it is known within a factor of 1.5.
func (s *windowSearch) findStart(end uint64) uint64 {
	near, far := uint64(minGap/2), end-1
	try := func(distance uint64) {
		if p := s.at(end - distance); s.likely(p) {
			near = distance
		} else if p.Total > 0 {
			far = distance
		}
	}
	if s.firstCall > 1 && s.firstCall < end {
		try(end - s.firstCall)
	}
	for far > minGap && 2*far > 3*near && !s.incomplete {
		try(uint64(math.Sqrt(float64(near) * float64(far))))
	}
	return end - far
}

// likely reports whether the futures of a point show that the cause may already be in their past.
// The threshold is low, since a wrong state often remains unnoticed in most futures.
func (s *windowSearch) likely(p report.CurvePoint) bool {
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
	if s.firstCall > 0 {
		rise = 1.0 / 8
	}
	chance := share(base.Failed, base.Total)
	return share(p.Failed, p.Total)-chance >= float64(rise*(1-chance))
}

func certain(p report.CurvePoint) bool { return p.Total > 0 && p.Failed == p.Total }

func share(n, total int) float64 { return float64(n) / float64(total) }
