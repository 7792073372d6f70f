package liveness

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
)

// View is what placement has to know of a node at time now, as far as it is known here.
func (l *Liveness) View(n kv.NodeID, now hlc.Timestamp) (v placement.Liveness, known bool) {
	e := l.entry(n)
	if e == nil {
		return v, false
	}
	v = placement.Liveness{Back: -1, Draining: e.Draining,
		Decommissioning: e.Membership == Decommissioning, Decommissioned: e.Membership == Decommissioned}
	if e.Expired(now) {
		v.Silent = max(time.Duration(now.Wall-e.Expiration.Wall), 1)
	}
	if !e.back.IsEmpty() {
		v.Back = max(time.Duration(now.Wall-e.back.Wall), 0)
	}
	return v, true
}

// Status judges a node at time now, by what is known of it here.
func (l *Liveness) Status(n kv.NodeID, now hlc.Timestamp) (s placement.Status, known bool) {
	v, known := l.View(n, now)
	return l.settings.Status(v), known
}

// Informed reports that the records were read. Before that a node may seem to be dead, by what is
// known here, that was there a moment ago.
func (l *Liveness) Informed() bool { return l.informed }

// IsLive reports that a node's record has not expired at time now, by what is known
// here, and that the node is a member. It may hold leases and vote.
func (l *Liveness) IsLive(n kv.NodeID, now hlc.Timestamp) bool {
	e := l.entry(n)
	return e != nil && !e.Expired(now) && e.Membership != Decommissioned
}

// EpochStatus says what an epoch is worth, to whoever looks at a lease of it.
type EpochStatus uint8

// The statuses.
const (
	EpochUnknown EpochStatus = iota // nothing is known, or only what is older: Read the record
	EpochHeld                       // it may be in use: by this node, which may use it, or by another
	EpochStasis                     // own, and so near its end, or past it, that it may not be used: Heartbeat
	EpochExpired                    // another's, and its record has expired by our clock: IncrementEpoch ends it
	EpochOver                       // a higher epoch is known: nobody ever uses this one again
)

var epochStatusNames = [...]string{"unknown", "held", "in stasis", "expired", "over"}

// String is the status's name.
func (s EpochStatus) String() string { return epochStatusNames[s] }

// Epoch judges the epoch of a lease that a node holds, at time now, and gives the record
// by which it is judged.
func (l *Liveness) Epoch(n kv.NodeID, epoch int64, now hlc.Timestamp) (EpochStatus, Seen) {
	seen := l.Record(n)
	switch {
	case seen.Epoch > epoch:
		return EpochOver, seen
	case seen.Epoch < epoch:
		return EpochUnknown, seen
	case n == l.self && l.HoldsEpoch(epoch, now):
		return EpochHeld, seen
	case n == l.self:
		return EpochStasis, seen
	case seen.Expired(now):
		return EpochExpired, seen
	}
	return EpochHeld, seen
}

// HoldsEpoch reports whether this node may use the epoch at time now by its own
// clock. Its last heartbeat must have confirmed the epoch for more than the maximum clock offset.
func (l *Liveness) HoldsEpoch(epoch int64, now hlc.Timestamp) bool {
	return epoch == l.held.epoch && now.Less(l.held.expiration.Add(-l.clock.MaxOffset()))
}

// Self is the epoch that this incarnation of the node holds, and when that expires. The
// epoch may be used until the maximum clock offset before. 0: it holds none.
func (l *Liveness) Self() (epoch int64, expiration hlc.Timestamp) {
	return l.held.epoch, l.held.expiration
}

// Record is the newest record of a node that is known here; the zero Seen if none is.
func (l *Liveness) Record(n kv.NodeID) Seen {
	if e := l.entry(n); e != nil {
		return e.Seen
	}
	return Seen{}
}

// Records are the newest records that are known here, in the order of the nodes.
func (l *Liveness) Records() []Seen {
	all := make([]Seen, len(l.cache))
	for i := range l.cache {
		all[i] = l.cache[i].Seen
	}
	return all
}

// entry is what is known about a node.
type entry struct {
	Seen
	back hlc.Timestamp // when it was last seen to be live again; empty: it was not away
	met  bool          // this incarnation has seen it live
	ends []epochEnd    // of the latest epochs, oldest first
}

// entry is what is known about a node; nil: nothing.
func (l *Liveness) entry(n kv.NodeID) *entry {
	if i, found := l.find(n); found {
		return &l.cache[i]
	}
	return nil
}

// find is the place of a node in the cache. Nodes mostly have the numbers from 1 on, and
// are where those say.
func (l *Liveness) find(n kv.NodeID) (i int, found bool) {
	if i := int(n) - 1; i < len(l.cache) && i >= 0 && l.cache[i].NodeID == n {
		return i, true
	}
	return slices.BinarySearchFunc(l.cache, n, func(e entry, n kv.NodeID) int { return cmp.Compare(e.NodeID, n) })
}

// learn caches a record that some node has read from the database, unless a newer one is cached.
// The node stops using its epoch if the record has ended it.
func (l *Liveness) learn(s Seen) {
	i, found := l.find(s.NodeID)
	if !found {
		l.cache = slices.Insert(l.cache, i, entry{Seen: Seen{Record: Record{NodeID: s.NodeID}}})
	}
	e := &l.cache[i]
	if s.Revision <= e.Revision {
		return
	}
	now := l.clock.Present()
	before := e.Seen
	e.Seen = s
	if s.Epoch > before.Epoch {
		e.noteEnd(epochEnd{s.Epoch - 1, s.Expiration})
	}
	wasLive := before.Exists() && !before.Expired(now)
	isLive := !s.Expired(now)
	// What is known before the records were read, and has expired, is merely old.
	if before.Exists() && (e.met || l.informed) && isLive && !before.Draining && (!wasLive || s.Epoch > before.Epoch) {
		l.e.Probe(ProbeSuspect)
		e.back = now
	}
	e.met = e.met || isLive
	if s.NodeID == l.self && s.Epoch > l.held.epoch && l.held.epoch > 0 {
		l.e.Probe(ProbeEpochLost)
		l.held = holding{}
	}
}
