package fault

import (
	"fmt"
	"slices"
	"time"

	"pgregory.net/rapid"
)

// The values that generators draw, in the order in which they shrink. The durations lie on both sides
// of usual election, lease and request timeouts. The delays lie within a request.
var (
	allKinds  = []Kind{LostCommitResponse, Crash, Partition, Pause, PowerLoss, ClockOffset, LostCommitRequest}
	durations = []time.Duration{100 * time.Millisecond, time.Second, 3 * time.Second, 10 * time.Second, 20 * time.Second, time.Minute}
	delays    = []time.Duration{0, 2 * time.Millisecond, 10 * time.Millisecond, 50 * time.Millisecond, 150 * time.Millisecond, 400 * time.Millisecond}
)

// Survivable returns a generator of faults of the given kinds, or of all kinds, that leave each
// replication group a majority, also together with Layout.Earlier. If none can start now, the drawn one
// is delayed until enough of those have ended. Faults shrink towards one node and a short time.
//
// It panics if the layout survives no fault of a given kind.
func Survivable(l Layout, kinds ...Kind) *rapid.Generator[Fault] {
	byKind := l.mustList(kinds, l.earliestStart)
	replaceDelayed(byKind)
	return l.generator(byKind)
}

// replaceDelayed replaces the delayed faults with the first that can start now, if there is one. A
// delayed fault shrinks badly, since it needs steps that only pass time. The other faults keep their
// positions, so that a draw means the same when shrinking has removed an earlier fault. The substitute
// is the first, so that a smaller draw selects it without that earlier fault.
func replaceDelayed(byKind [][]Fault) {
	all := slices.Concat(byKind...)
	first := slices.IndexFunc(all, func(f Fault) bool { return f.After == 0 })
	for _, faults := range byKind {
		for i, f := range faults {
			if f.After > 0 && first >= 0 {
				faults[i] = all[first]
			}
		}
	}
}

// Any is like Survivable, but its faults may make the system unavailable.
func Any(l Layout, kinds ...Kind) *rapid.Generator[Fault] {
	return l.generator(l.mustList(kinds, func(Fault) (time.Duration, bool) { return 0, true }))
}

// Sequences returns a generator of lists of faults that the layout survives together. A list is empty
// if the layout survives none, as with a single node.
func Sequences(l Layout, kinds ...Kind) *rapid.Generator[[]Fault] {
	l.mustList(kinds, func(Fault) (time.Duration, bool) { return 0, true }) // rejects impossible kinds
	if len(kinds) == 0 {
		kinds = allKinds
	}
	const maxFaults = 8
	return rapid.Custom(func(t *rapid.T) (drawn []Fault) {
		for range rapid.IntRange(0, maxFaults).Draw(t, "faults") {
			next := l
			next.Earlier = slices.Concat(l.Earlier, drawn)
			candidates := next.list(kinds, next.earliestStart)
			if len(candidates) == 0 {
				break
			}
			drawn = append(drawn, next.generator(candidates).Draw(t, "fault"))
		}
		return drawn
	})
}

// startFunc returns the earliest delay of a fault, and reports whether the fault may be drawn.
type startFunc func(Fault) (time.Duration, bool)

// list returns the faults that may be drawn, grouped by kind, without their durations.
func (l Layout) list(kinds []Kind, start startFunc) (byKind [][]Fault) {
	places := slices.Concat(l.targets()...)
	for _, kind := range kinds {
		targets := places
		if kind.AtCommit() {
			targets = []Target{{}}
		}
		var faults []Fault
		for _, target := range targets {
			f := Fault{Kind: kind, Target: target}
			if kind == ClockOffset {
				f.By = l.maxShift()
			}
			var ok bool
			f.After, ok = start(f)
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

func (l Layout) generator(byKind [][]Fault) *rapid.Generator[Fault] {
	return rapid.Custom(func(t *rapid.T) Fault {
		// Every kind makes the same draws, so that shrinking the kind does not shift later ones.
		f := rapid.SampledFrom(rapid.SampledFrom(byKind).Draw(t, "kind")).Draw(t, "target")
		duration := rapid.SampledFrom(durations).Draw(t, "duration")
		delay := rapid.SampledFrom(delays).Draw(t, "delay")
		f.By /= rapid.SampledFrom([]time.Duration{10, -10, 1, -1}).Draw(t, "shift")
		if f.Kind.AtCommit() {
			return f
		}
		if l.Window > 0 {
			room := l.Window - f.After
			delay = min(delay, room/2)
			duration = min(duration, room-delay)
		}
		f.After += delay
		f.For = duration
		return f
	})
}
