package nemesis

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"simulacrum/sim/env"
)

// A storm repeats a few races, holds and rare paths throughout a run. A hot point has one cell for each
// event in the race matrix, but the outcome also depends on the held request and on the transactions
// that are open. A single visit seldom has the combination that exposes a bug.

const (
	// stormRepetitions is more than fit into the fault window of a short run.
	stormRepetitions = 200
	// These limit the kinds of events, the holds and the buggify paths of one storm.
	maxStormEvents, maxStormHolds, maxStormPaths = 3, 6, 5
	// hotVisits is the number of visits after which a repeated race or hold may choose a point.
	hotVisits = 24
)

// DrawStorm returns n repeated races, with some repeated holds and some forced paths.
func DrawStorm(rng *rand.Rand, n int, b Bounds) (faults []Fault) {
	early := func() Trigger {
		at := drawWildcard(rng, b, (b.To-b.From)/1000*time.Duration(rng.IntN(200)))
		at.Probe = waitPrefix + "*" // a task that passes a probe stops at its next wait anyway
		return at
	}
	events := drawEvents(rng, b, maxStormEvents)
	// Slow events repeat less often in a run, so they get more of the runs.
	slices.SortStableFunc(events[:min(2, len(events))], func(a, b RaceEvent) int { return cmp.Compare(b.Limit, a.Limit) })
	events = events[:min(len(events), 1+rng.IntN(maxStormEvents))]
	for range n {
		f := drawRace(rng, b, early(), events)
		if b.Model.Topology.Ranges > 0 && rng.IntN(4) > 0 {
			f.At.Range = Any // the event then concerns the task
		}
		f.Times, f.Every, f.Linger = stormRepetitions, b.Election/8, f.Linger/8
		if endsProcess(f.Event) {
			f.Every = 4 * b.Election // the node needs time to recover
		}
		faults = append(faults, f)
	}
	for range rng.IntN(maxStormHolds + 1) {
		length := b.Election >> (3 + rng.IntN(3))
		faults = append(faults, Fault{At: early(), Kind: HoldTask, Who: [][]string{{Any}}, For: length, Times: stormRepetitions, Every: 2 * length, Drawn: true})
	}
	paths := withPrefix(b.Probes, env.BuggifyPrefix)
	for _, i := range rng.Perm(len(paths))[:min(len(paths), rng.IntN(maxStormPaths+1))] {
		faults = append(faults, Fault{At: Trigger{T: b.From}, Kind: Buggify, Who: [][]string{{"all"}}, For: b.To - b.From, Times: 1, Path: paths[i], Drawn: true})
	}
	return faults
}

// isStorm reports whether f repeats so often that it needs a hot point.
func (f *Fault) isStorm() bool { return f.Kind.holdsTask() && f.Times >= stormRepetitions }
