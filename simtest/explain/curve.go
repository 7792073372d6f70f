package explain

import (
	"cmp"
	"math"
	"slices"

	"simulacrum/checker/report"
)

const (
	// maxPoints limits the events at which futures are forked.
	maxPoints = 20
	// minGap is the number of events between two points below which the search does not go.
	minGap = 48
	// minRise is by how many futures the last point must exceed the first to count as a rise.
	minRise = 2
	// smallRise is the rise below which sampling noise is as large as half of it.
	smallRise = 0.4
	// decisiveShare is the part of the whole rise that the decisive window must contain.
	decisiveShare = 0.5
)

// curve is the share of failing futures by the event at which they were forked, in event order.
type curve []report.CurvePoint

// searchCurve measures the share at the first and the last event, and then bisects towards the
// steepest rise. If nearEnd is set, the rise is expected shortly before the last event. measure
// returns a point without futures when the time is up; complete is then false.
func searchCurve(last uint64, nearEnd bool, measure func(event uint64) report.CurvePoint) (c curve, complete bool) {
	add := func(event uint64) bool {
		p := measure(event)
		if p.Total > 0 {
			c = append(c, p)
			slices.SortFunc(c, func(a, b report.CurvePoint) int { return cmp.Compare(a.Event, b.Event) })
		}
		return p.Total > 0
	}
	if !add(1) || !add(last) {
		return c, false
	}
	for len(c) < maxPoints {
		event, ok := c.nextEvent(nearEnd)
		if !ok {
			break
		}
		if !add(event) {
			return c, false
		}
	}
	return c, true
}

// nextEvent returns an event in the widest gap of the decisive window, or false if the window is
// known well enough.
func (c curve) nextEvent(nearEnd bool) (event uint64, ok bool) {
	from, to, ok := c.window()
	if !ok {
		return 0, false
	}
	var lo, hi uint64
	for i := from; i < to; i++ {
		if c[i+1].Event-c[i].Event > hi-lo {
			lo, hi = c[i].Event, c[i+1].Event
		}
	}
	if hi-lo <= max(minGap, (c[to].Event-c[from].Event)/4) {
		return 0, false
	}
	// Bisecting the logarithm of the distance from the end finds the scale in a few steps.
	end := c[len(c)-1].Event
	if far, near := end-lo, max(end-hi, minGap); nearEnd && far > 4*near {
		return end - uint64(math.Sqrt(float64(far)*float64(near))), true
	}
	return lo + (hi-lo)/2, true
}

// window returns the indexes of the two closest points between which half of the rise happens, or
// false if the curve does not rise. Of a small rise it returns the last step.
func (c curve) window() (from, to int, ok bool) {
	if len(c) < 2 {
		return 0, 0, false
	}
	shares := c.monotoneShares()
	rise := shares[len(c)-1] - shares[0]
	if math.Round(rise*float64(c[0].Total)) < minRise {
		return 0, 0, false
	}
	if rise < smallRise {
		to = slices.Index(shares, shares[len(c)-1])
		return to - 1, to, true
	}
	to = len(c) - 1
	for i := range c {
		for j := i + 1; j < len(c); j++ {
			if shares[j]-shares[i] >= decisiveShare*rise && c[j].Event-c[i].Event < c[to].Event-c[from].Event {
				from, to = i, j
			}
		}
	}
	return from, to, true
}

// monotoneShares returns the nondecreasing shares that fit the points best, by pooling adjacent
// points that are out of order. With few futures per point, a dip is more likely noise than real.
func (c curve) monotoneShares() []float64 {
	type pool struct{ failed, total, points int }
	var pools []pool
	for _, p := range c {
		next := pool{p.Failed, p.Total, 1}
		for len(pools) > 0 {
			prev := pools[len(pools)-1]
			if prev.failed*next.total <= next.failed*prev.total {
				break
			}
			next, pools = pool{prev.failed + next.failed, prev.total + next.total, prev.points + next.points}, pools[:len(pools)-1]
		}
		pools = append(pools, next)
	}
	var shares []float64
	for _, p := range pools {
		shares = append(shares, slices.Repeat([]float64{float64(p.failed) / float64(p.total)}, p.points)...)
	}
	return shares
}
