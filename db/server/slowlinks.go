package server

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/store"
)

const (
	// A link is delayed if its round trip exceeds twice its shortest one by minLinkDelay.
	minLinkDelay = 4 * time.Millisecond
	// delayedChecks is the number of consecutive checks that must find the links delayed.
	delayedChecks = 3
	// severeLinkDelay needs only two pings to count, because requests time out behind it. It exceeds
	// the delay that bulk data may cause.
	severeLinkDelay = 800 * time.Millisecond
)

// linkMonitor detects that a node's own links are delayed. A distant node is not slow, so each link
// is compared with its own past. The two nearest peers decide: one delayed link may be the peer's
// fault, and a delay between regions is no reason to move leases out of one.
type linkMonitor struct {
	shortest  map[kv.NodeID]time.Duration
	delayed   int           // consecutive checks
	slowUntil time.Duration // Mono
}

// roundTrip is the present round trip to a peer.
type roundTrip struct {
	to     kv.NodeID
	time   time.Duration // the shortest of the recent ones
	latest time.Duration // the shorter of the last two
}

// check records the round trips at time now, and reorders them. lag is how long the node's own
// events wait for the processor.
func (m *linkMonitor) check(now, lag time.Duration, trips []roundTrip) {
	if m.shortest == nil {
		m.shortest = map[kv.NodeID]time.Duration{}
	}
	for _, t := range trips {
		m.shortest[t.to] = min(t.time, cmp.Or(m.shortest[t.to], t.time))
	}
	slices.SortStableFunc(trips, func(a, b roundTrip) int { return cmp.Compare(m.shortest[a.to], m.shortest[b.to]) })
	// Load delays pings too. Shedding all leases would only move that load to another node.
	isDelayed := func(t roundTrip) bool { return t.time > 2*m.shortest[t.to]+minLinkDelay+4*lag }
	isSevere := func(t roundTrip) bool { return t.latest > 2*m.shortest[t.to]+severeLinkDelay+4*lag }
	if len(trips) >= 2 && isSevere(trips[0]) && isSevere(trips[1]) {
		m.slowUntil = now + store.SlowPeriod
	}
	if len(trips) < 2 || !isDelayed(trips[0]) || !isDelayed(trips[1]) {
		m.delayed = 0
		return
	}
	m.delayed++
	if m.delayed >= delayedChecks {
		m.slowUntil = now + store.SlowPeriod
	}
}

// slow reports whether the links were delayed within the last store.SlowPeriod.
func (m *linkMonitor) slow(now time.Duration) bool { return now < m.slowUntil }
