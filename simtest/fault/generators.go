package fault

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"
	"pgregory.net/rapid"
)

// The values that generators draw, in the order in which they shrink.
var (
	allKinds = []Kind{
		LostCommitResponse, Delay, LostResponse, SerializationFailure, Crash, Partition, LostCommitRequest, DropIdle,
		AmbiguousCommit, Pause, PowerLoss, ClockOffset,
	}
	// The delays lie within a request.
	delays = []time.Duration{0, 2 * time.Millisecond, 10 * time.Millisecond, 50 * time.Millisecond, 150 * time.Millisecond, 400 * time.Millisecond}
	// Most visits lie within the next request, since the case may end after it.
	visits = []int{1, 2, 1, 3, 1, 2, 4, 5, 1, 2, 3, 6, 7, 8, 9, 10}
)

// namedVisits is the largest Nth that is drawn together with a name.
const namedVisits = 3

// durations returns values on both sides of usual timeouts and leases. A case pays for each second that
// it waits, so the short ones are listed more often.
func (l Layout) durations() (all []time.Duration) {
	longest := cmp.Or(l.Longest, time.Minute)
	for _, step := range []struct {
		duration time.Duration
		weight   int
	}{
		{100 * time.Millisecond, 1}, {time.Second, 5}, {3 * time.Second, 8}, {7 * time.Second, 6}, {15 * time.Second, 5},
		{40 * time.Second, 4}, {max(longest/4, 90*time.Second), 2}, {longest, 1},
	} {
		all = append(all, slices.Repeat([]time.Duration{min(step.duration, longest)}, step.weight)...)
	}
	return all
}

// Survivable returns a generator of faults of the given kinds, or of all kinds that apply, that leave
// each replication group a majority, also together with Layout.Earlier. A fault that cannot start now
// keeps its kind, and waits until enough of those have ended. Faults shrink towards one node, a short
// time and the next statement or commit.
//
// It panics if the layout survives no fault of a given kind.
func Survivable(l Layout, kinds ...Kind) *rapid.Generator[Fault] {
	return l.generator(l.mustList(kinds, l.postpone))
}

// postpone is the startFunc of survivable faults.
func (l Layout) postpone(f Fault) (Fault, bool) {
	start, ok := l.EarliestStart(f)
	if !l.SQL {
		f.After = start
		return f, ok
	}
	// The ends of faults that wait for a statement are not known, so a delay cannot be computed.
	f.Queued = start > 0 || !ok
	if !ok {
		l.Earlier = slices.DeleteFunc(slices.Clone(l.Earlier), func(e Fault) bool { return e.For > 0 })
		_, ok = l.EarliestStart(f)
	}
	return f, ok
}

func startAtOnce(f Fault) (Fault, bool) { return f, true }

// Any is like Survivable, but its faults may make the system unavailable.
func Any(l Layout, kinds ...Kind) *rapid.Generator[Fault] {
	return l.generator(l.mustList(kinds, startAtOnce))
}

// Sequences returns a generator of lists of faults that the layout survives together. A list is empty
// if the layout survives none, as with a single node.
func Sequences(l Layout, kinds ...Kind) *rapid.Generator[[]Fault] {
	l.mustList(kinds, startAtOnce) // rejects impossible kinds
	if len(kinds) == 0 {
		kinds = allKinds
	}
	const maxFaults = 8
	return rapid.Custom(func(t *rapid.T) (drawn []Fault) {
		for range rapid.IntRange(0, maxFaults).Draw(t, "faults") {
			next := l
			next.Earlier = slices.Concat(l.Earlier, drawn)
			candidates := next.list(kinds, next.postpone)
			if len(candidates) == 0 {
				break
			}
			drawn = append(drawn, next.generator(candidates).Draw(t, "fault"))
		}
		return drawn
	})
}

// startFunc sets the earliest start of a fault, and reports whether the fault may be drawn.
type startFunc func(Fault) (Fault, bool)

// list returns the faults that may be drawn, grouped by kind, without their durations.
func (l Layout) list(kinds []Kind, start startFunc) (byKind [][]Fault) {
	places := slices.Concat(l.targets()...)
	for _, kind := range kinds {
		targets := places
		if !kind.OnNodes() {
			targets = []Target{{}}
		}
		var faults []Fault
		for _, target := range targets {
			f := Fault{Kind: kind, Target: target}
			if kind == ClockOffset {
				f.By = l.maxShift()
			}
			if kind == Delay {
				f.For = time.Nanosecond // it is invalid without a duration
			}
			f, ok := start(f)
			if ok && l.check(f) == nil {
				faults = append(faults, f)
			}
		}
		if len(faults) > 0 {
			byKind = append(byKind, faults)
		}
	}
	return byKind
}

// mustList is like list, but takes no kinds to mean all, and panics if a named kind has no fault.
func (l Layout) mustList(kinds []Kind, start startFunc) [][]Fault {
	want := len(kinds)
	if want == 0 {
		kinds, want = allKinds, 1
	}
	byKind := l.list(kinds, start)
	if len(byKind) < want {
		missing := slices.DeleteFunc(slices.Clone(kinds), func(k Kind) bool { return len(l.list([]Kind{k}, start)) > 0 })
		panic(fmt.Sprintf("fault: no %v can be drawn for this layout: choose other kinds, add nodes, or use fault.Any for faults that it does not survive", missing))
	}
	return byKind
}

// generator returns a generator that picks one of the listed faults, and draws its place and duration.
func (l Layout) generator(byKind [][]Fault) *rapid.Generator[Fault] {
	durations := l.durations()
	scale := slices.Compact(slices.Clone(durations))
	all := rapid.Custom(func(t *rapid.T) Fault {
		// Every kind makes the same draws, so that shrinking the kind does not shift later ones.
		f := rapid.SampledFrom(rapid.SampledFrom(byKind).Draw(t, "kind")).Draw(t, "target")
		rank := rapid.UintMax(uint(len(durations)-1)).Draw(t, "duration")
		delay := rapid.SampledFrom(delays).Draw(t, "delay")
		f.By /= rapid.SampledFrom([]time.Duration{10, -10, 1, -1}).Draw(t, "shift")
		if l.SQL {
			f = l.drawPlace(t, f)
		}
		duration := durations[rank]
		// A late response stops a worker that has just been granted a lease, while others continue. The
		// length of that lease is unknown, so each step of the scale has the same weight. Taking the
		// remainder removes most of rapid's preference for small numbers.
		if f.Kind == Delay && f.point() == BeforeResponse {
			duration = scale[int(rank)%len(scale)]
		}
		if l.Window > 0 {
			room := l.Window - f.After
			delay = min(delay, room/2)
			duration = min(duration, room-delay)
		}
		if f.Kind.lasts() {
			f.For = duration
		}
		if f.Kind.OnNodes() && !f.waits() {
			f.After += delay
		}
		return f
	})
	// If all kinds need a commit, they are drawn, and the test is reported as vacuous.
	if !l.ReadOnly || !slices.ContainsFunc(byKind, func(faults []Fault) bool { return !faults[0].Kind.AtCommit() }) {
		return all
	}
	// ReadOnly comes from earlier cases. rapid omits rejected draws from a fail file, so that file gives
	// the same faults in a process that has not run those cases.
	return all.Filter(func(f Fault) bool { return !f.point().AtCommit() })
}

// drawPlace draws where in the application's traffic a fault begins.
func (l Layout) drawPlace(t *rapid.T, f Fault) Fault {
	points := f.Kind.points()
	point := rapid.SampledFrom(points).Draw(t, "point")
	nth := rapid.SampledFrom(visits).Draw(t, "visit")
	// The range does not depend on the traffic, so that shrinking an earlier step shifts no later draw.
	name := rapid.Byte().Draw(t, "name")
	places := slices.DeleteFunc(slices.Clone(l.Places), func(p Place) bool { return p.Point != point })
	// A fault on nodes that waits in vain would keep the queued ones from starting.
	unlikely := f.Kind.OnNodes() && point == BetweenRows && len(places) == 0 && len(l.Places) > 0
	if point == "" || unlikely {
		return f
	}
	if point != points[0] {
		f.At = point
	}
	// Half of the faults get a name. It lets them reach a rare statement among frequent ones, such as
	// the polls of a job queue.
	if name%2 == 1 && len(places) > 0 {
		f.Of = choosePlace(places, name).Name
		nth = 1 + (nth-1)%namedVisits
	}
	if nth > 1 {
		f.Nth = nth
	}
	return f
}

// choosePlace returns the place that a draw selects, by rendezvous hashing. An index would select
// another place whenever shrinking removes the first visit of any place, and so keep needless steps.
func choosePlace(places []Place, draw byte) Place {
	rank := func(p Place) uint64 { return xxhash.Sum64(append([]byte{draw}, p.Name...)) }
	return slices.MinFunc(places, func(a, b Place) int { return cmp.Compare(rank(a), rank(b)) })
}
