package store

import (
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/placement"
	"simulacrum/db/replica"
)

// placementEvents queues ranges for the allocator as soon as something happens that can leave them
// misplaced. The periodic scan alone would take up to allocator.interval to find them.
//
// A change of the layout or of a store's status affects all ranges. A split, a new lease or a
// completed move affects one. The affected ranges are checked repeatedly for a while, because the
// first check often comes too early: Raft leadership has not followed the lease yet, or the
// followers' progress is unknown.
//
// Events trigger moves for balance only for ranges that were just split for load, and for new
// ranges of tables (see spread.go). Otherwise every lease that an operator relocates would move back
// at once.
type placementEvents struct {
	a    *allocator
	host queueHost

	next    time.Duration // Mono, the time of the next check
	layout  *placement.Layout
	status  uint64 // hash of the stores and their statuses at the last check
	watched []watchedRange

	allUntil  time.Duration // Mono; until then, passes over all ranges are repeated
	remaining int64         // ranges left in the current pass
	cursor    kv.RangeID
}

// watchedRange is a range that had an event recently.
type watchedRange struct {
	id           kv.RangeID
	until        time.Duration // Mono
	balanceUntil time.Duration // Mono; until then, the range may also move for balance
	// Between these times (Mono), the range is spread: see spread.go.
	spreadFrom, spreadUntil time.Duration
}

const (
	// eventCheckInterval is the time between two checks of an affected range.
	eventCheckInterval = time.Second
	// eventWindow is how long a range is checked after an event.
	eventWindow = 10 * time.Second
	// balanceWindow is how long a range that was split for load may move for balance. It covers several
	// rounds of gossip, because the stores' published figures do not include the range at first.
	balanceWindow = time.Minute
	// rangesPerCheck limits the work of one check on a store with many ranges.
	rangesPerCheck = 1000
)

// enabled reports whether the allocator runs at all.
func (e *placementEvents) enabled() bool { return e.a.replicas.interval > 0 }

// watch schedules checks of a range from the next tick until eventWindow has passed.
func (e *placementEvents) watch(id kv.RangeID) { e.watchFor(id, 0) }

// watchFor is like watch, and also lets the range move for balance during the given time.
func (e *placementEvents) watchFor(id kv.RangeID, balance time.Duration) {
	if !e.enabled() {
		return
	}
	i, found := e.find(id)
	if !found {
		e.watched = slices.Insert(e.watched, i, watchedRange{id: id})
	}
	now, w := e.a.p.Mono(), &e.watched[i]
	w.balanceUntil = max(w.balanceUntil, now+balance)
	w.until = max(w.balanceUntil, w.spreadUntil, now+eventWindow)
	e.next = now
}

// find returns the index of a range in watched, or where it would be inserted.
func (e *placementEvents) find(id kv.RangeID) (int, bool) {
	return slices.BinarySearchFunc(e.watched, id, func(w watchedRange, id kv.RangeID) int { return int(w.id - id) })
}

// tick detects cluster-wide events and checks the affected ranges.
func (e *placementEvents) tick() {
	if !e.enabled() {
		return
	}
	now, layout := e.a.p.Mono(), e.a.wanted()
	if layout == nil || layout == e.layout && now < e.next {
		return
	}
	e.next = now + eventCheckInterval
	status, mustShed := e.storeStatuses()
	if mustShed {
		e.allUntil = now + eventWindow
	}
	if layout != e.layout || status != e.status {
		e.layout, e.status = layout, status
		e.allUntil, e.remaining = now+eventWindow, e.host.count()
	}
	e.watched = slices.DeleteFunc(e.watched, func(w watchedRange) bool { return w.until <= now })
	for _, w := range e.watched {
		e.check(w.id, now < w.balanceUntil)
	}
	if e.remaining == 0 && now < e.allUntil {
		e.remaining = e.host.count()
	}
	e.remaining = min(e.remaining, e.host.count())
	for range min(e.remaining, rangesPerCheck) {
		e.remaining--
		e.cursor = e.host.after(e.cursor)
		e.check(e.cursor, false)
	}
}

// storeStatuses returns a hash of the known stores, their statuses and which of them are slow. It also
// reports whether any must shed replicas for lack of space.
func (e *placementEvents) storeStatuses() (h uint64, mustShed bool) {
	h = offset64
	for _, s := range e.a.withDead(e.a.world.Stores(e.a.clock.Now())) {
		h = (h ^ (uint64(s.ID)<<8 | uint64(s.Status))) * prime64
		mustShed = mustShed || e.a.set.MustShed(&s)
		if e.a.isSlow != nil && e.a.isSlow(s.ID) {
			h++
		}
	}
	return h, mustShed
}

// check queues a range if it is misplaced or can leave a nearly full disk. If balance is set, any
// possible move counts.
func (e *placementEvents) check(id kv.RangeID, balance bool) {
	_, d, ok := e.a.decide(id, nil)
	if !ok || d.Action == placement.NoAction && !blocked(d) {
		return
	}
	forLoad := d.Reason.Cause == placement.Uneven || d.Reason.Cause == placement.FollowsRequests
	if balance || !forLoad || d.FreesDisk() {
		e.a.replicas.consider(id)
		e.a.leases.consider(id)
	}
}

// LeaseAcquired implements replica.Host.
func (s *Store) LeaseAcquired(r *replica.Replica) { s.allocator.events.watch(r.RangeID()) }
