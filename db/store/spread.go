package store

import (
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/placement"
)

// A range that is split off for a table, a partition or SPLIT AT starts on the stores of its left
// neighbour. The store that made the split spreads it with placement.Spread. No other store does,
// so spreading ends when the lease has moved once, and cannot oscillate.
const (
	// spreadDelay lets a series of splits finish first: a split must wait for a move of its range.
	spreadDelay = 2 * time.Second
	// spreadWindow is how long a new range is spread at most.
	spreadWindow = 30 * time.Second
)

func isUserTableKey(k keys.Key) bool {
	return !k.Less(keys.TablePrefix(keys.FirstUserTable)) && k.Less(keys.ClientStart)
}

// SplitsTables reports whether a new table should get a range of its own. Once the stores have many
// ranges, further small ones cost more than they help to balance.
func (s *Store) SplitsTables() bool {
	return s.allocator.events.enabled() && int64(len(s.replicas)) < s.cfg.Env.Knob(&knobTableRanges)
}

// spreadAfterSplit starts spreading the range right, which this store has split off parent.
func (a *allocator) spreadAfterSplit(parent *kv.RangeDescriptor, right kv.RangeID) {
	e := &a.events
	if !e.enabled() {
		return
	}
	// Gossip reports the new replicas and the new lease only after up to server.publish.
	added := placement.Decision{Range: right, Action: placement.Split, LeaseTo: a.store}
	for _, r := range parent.Replicas {
		added.Changes = append(added.Changes, placement.Change{Store: r.StoreID, Node: r.NodeID, From: placement.None, To: placement.Voter})
	}
	a.start(&placement.Range{}, added).done, a.seen = a.clock.Now(), nil

	e.watch(right)
	now := a.p.Mono()
	i, _ := e.find(right)
	w := &e.watched[i]
	w.spreadFrom, w.spreadUntil = now+spreadDelay, now+spreadWindow
	w.until = max(w.until, w.spreadUntil)
}

// spreading reports whether a range is being spread.
func (e *placementEvents) spreading(id kv.RangeID) bool {
	i, found := e.find(id)
	return found && e.watched[i].spreadFrom <= e.a.p.Mono() && e.a.p.Mono() < e.watched[i].spreadUntil
}

// stopSpreading leaves a range where it is. EXPERIMENTAL_RELOCATE ends with a lease transfer, even
// if the lease stays, and its placement must not be undone at once.
func (e *placementEvents) stopSpreading(id kv.RangeID) {
	if i, found := e.find(id); found {
		e.watched[i].spreadUntil = 0
	}
}
