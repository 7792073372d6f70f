// Package fanout lets a fault fail one part of parallel work while the other parts succeed.
//
// Crashes and partitions seldom do that: each part retries until a deadline that all parts share.
// So code that combines the results of parts would hardly ever see a success after a failure.
//
// The caller starts the parts and waits for them, and runs each of them through Do. On a real node,
// Do only calls the part.
package fanout

import (
	"errors"
	"time"

	"simulacrum/sim/env"
)

// The forced paths. A path is forced ever more rarely as its visits add up, so each kind of work has
// its own. Otherwise the frequent batches would leave no failures for the others.
const (
	// Batch is for the ranges of a divided batch.
	Batch env.Probe = env.BuggifyPrefix + "fail-part-of-batch"
	// Resolution is for the batches that resolve locks, and for the pushes of their holders.
	Resolution env.Probe = env.BuggifyPrefix + "fail-part-of-resolution"
	// Query is for the flows of a distributed query.
	Query env.Probe = env.BuggifyPrefix + "fail-part-of-query"
	// Snapshot is for the chunks of a snapshot.
	Snapshot env.Probe = env.BuggifyPrefix + "fail-part-of-snapshot"
	// Broadcast is for calls to several nodes or replicas.
	Broadcast env.Probe = env.BuggifyPrefix + "fail-part-of-broadcast"
)

// HookProbes returns the probes of this package's forced paths.
func HookProbes() []env.Probe { return []env.Probe{Batch, Resolution, Query, Snapshot, Broadcast} }

// The errors of a forced failure. The caller must treat them like those of an unreachable peer.
var (
	ErrNotSent      = errors.New("a fault has dropped the request")
	ErrResponseLost = errors.New("a fault has dropped the response")
)

const (
	// A failure takes between minDelay and 128 times as long, so that it can come before or after the
	// results of the other parts, and so that a retry loop reaches its deadline.
	minDelay       = 250 * time.Microsecond
	delayDoublings = 8

	// Work of unknown size counts as 1, 2, 4, 8 or 16 parts. Most of it is small.
	sizeDoublings = 5
)

// Group is one fan-out. A fault can fail only one of its parts.
type Group struct {
	p      env.Process
	path   env.Probe
	victim int
}

// New returns a group whose parts have the numbers 0 to n-1.
func New(p env.Process, path env.Probe, n int) Group {
	return Group{p: p, path: path, victim: hashTime(p) % max(n, 1)}
}

// NewUnsized is like New for work whose number of parts is not known in advance.
func NewUnsized(p env.Process, path env.Probe) Group {
	return New(p, path, 1<<(hashTime(p)%sizeDoublings))
}

// hashTime returns a number that is arbitrary but deterministic. Every fan-out needs one, also
// without faults, and looking up a random stream would allocate.
func hashTime(p env.Process) int {
	const goldenRatio = 0x9e3779b97f4a7c15
	return int(uint64(p.Mono()) * goldenRatio >> 33)
}

// Do runs part i of a group in the task t, and returns its result. If a fault fails the part, Do
// returns the zero value, with ErrNotSent if it has not called part and ErrResponseLost if it has.
func Do[T any](t env.Task, g Group, i int, part func() (T, error)) (T, error) {
	if i != g.victim || !env.Buggify(g.p, g.path) {
		return part()
	}
	random := g.p.Rand(string(g.path) + " outcome")
	failure := ErrNotSent
	if random.IntN(2) == 0 {
		_, _ = part() // the result is lost
		failure = ErrResponseLost
	}
	_ = t.Sleep(minDelay << random.IntN(delayDoublings)) // the part fails in any case
	var zero T
	return zero, failure
}
