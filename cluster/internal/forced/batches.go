package forced

import (
	"math/rand/v2"

	"simulacrum/db/keys"
	"simulacrum/db/mvcc"
	"simulacrum/db/storage"
)

// Scheduler describes the running code. It is implemented by sim.Sim.
type Scheduler interface {
	// Events returns the number of the running event.
	Events() uint64
	// Range returns the range on which the running code works, or 0.
	Range() int64
}

// Boundaries chooses the boundaries between batches at which the path sync-between-batches can act.
//
// A run has thousands of batches, and time for about ten power losses. So boundaries are grouped by
// the kinds of keys that their batches write, and the chance of a boundary is inversely proportional
// to the size of its group. The few batches of merges are then chosen about as often as all Raft
// appends. No operation is named, so a new one is covered too.
//
// One value serves all nodes of a cluster, so that its counts survive restarts.
type Boundaries struct {
	scheduler   Scheduler
	random      *rand.Rand
	storePrefix keys.Key

	// These counts are looked up only.
	batches    map[batchKind]int
	unfinished map[batchKind]int    // batches that another one has followed in the same step
	pairs      map[[2]batchKind]int // the same, by the kinds of both
}

// Boundaries inside a step are favoured. Other faults seldom separate its batches, because they
// reach the log in one write.
const (
	// sameStepWeight multiplies the chance of such a boundary.
	sameStepWeight = 32
	// steadyCount is about what appends reach before the first fault, and splits in a whole run.
	steadyCount = 256
	// repeatPenalty divides the other chances, except for the first of a group.
	repeatPenalty = 4
)

// step identifies the work of one event on one range.
type step struct {
	event   uint64
	rangeID int64
}

// batchKind has a bit for each class of keys that a batch writes, and for each of which it deletes a span.
type batchKind struct{ written, cleared uint64 }

// The classes of keys. The state of a replica or a store has one for each first letter of its name.
const (
	letters = 26

	dataClass         = 0
	descriptorClass   = 1
	firstReplicaClass = 2
	firstStoreClass   = firstReplicaClass + letters
)

// NewBoundaries returns the Boundaries of a new cluster.
func NewBoundaries(s Scheduler, random *rand.Rand) *Boundaries {
	return &Boundaries{
		scheduler: s, random: random, storePrefix: keys.StoreKey(""),
		batches: map[batchKind]int{}, unfinished: map[batchKind]int{}, pairs: map[[2]batchKind]int{},
	}
}

// NewFilter returns the filter for one engine.
func (x *Boundaries) NewFilter() storage.BoundaryFilter {
	var lastKind batchKind
	var lastStep step
	var lastChosen bool
	return func(next *storage.Batch) bool {
		kind, now := x.kindOf(next), step{x.scheduler.Events(), x.scheduler.Range()}
		x.batches[kind]++
		chosen := x.chooses(x.batches[kind])
		// An operation may wait between its batches, so a chosen batch offers both its boundaries.
		isCandidate := chosen || lastChosen
		if now == lastStep {
			pair := [2]batchKind{lastKind, kind}
			x.pairs[pair]++
			x.unfinished[lastKind]++
			// The earlier batch determines what a restart finds, so its kind counts most. Else the
			// appends that precede each kind of command would get most power losses.
			isCandidate = x.favours(x.unfinished[lastKind]) || x.chooses(x.pairs[pair])
		}
		lastKind, lastStep, lastChosen = kind, now, chosen
		return isCandidate
	}
}

// chooses draws whether the nth member of a group is chosen.
func (x *Boundaries) chooses(n int) bool { return n == 1 || x.random.IntN(n*repeatPenalty) == 0 }

// favours is like chooses with a higher chance, which it denies to the large groups of the steady state.
func (x *Boundaries) favours(n int) bool { return n < steadyCount && x.random.IntN(n) < sameStepWeight }

func (x *Boundaries) kindOf(b *storage.Batch) (kind batchKind) {
	for op := range b.All() {
		bit := uint64(1) << x.classOf(op.Key)
		if op.Kind == "delete-range" {
			kind.cleared |= bit
		} else {
			kind.written |= bit
		}
	}
	return kind
}

// classOf returns the class of an engine key.
func (x *Boundaries) classOf(k keys.Key) byte {
	if !k.Less(keys.LocalEnd) {
		return dataClass
	}
	if _, rest, ok := keys.DecodeRangeID(k); ok && len(rest) > 1 {
		return firstReplicaClass + rest[1]%letters // rest[0] says whether the state is replicated
	}
	if n := len(x.storePrefix); len(k) > n && k.HasPrefix(x.storePrefix) {
		return firstStoreClass + k[n]%letters
	}
	if mvcc.Prefix(k) < len(k) { // no other local key has versions
		return descriptorClass
	}
	return dataClass
}
