package waits

import (
	"fmt"
	"slices"

	"simulacrum/sim"
)

// responseTime covers the time between the failure of a request and the arrival of its error, in
// which the gateway releases the session's locks. It is shorter than the time between two arrivals.
const responseTime = workTime * 2 / 3

// lockRequest is a completed call that asked for one table or advisory lock.
type lockRequest struct {
	claim
	session         string
	held            []claim // by the session, when it asked
	began, returned sim.Time
	// heldUntil is a time at which the session certainly had not released the lock.
	heldUntil sim.Time
	isVictim  bool // it failed with a deadlock error
}

func (r *lockRequest) String() string {
	return fmt.Sprintf("the request of %s for %s in %s mode", r.session, r.resource, modes[r.mode].name)
}

// pendingUntil returns when r was granted, or the earliest time at which it may have failed.
func (r *lockRequest) pendingUntil() sim.Time {
	if r.isVictim {
		return r.returned.Add(-responseTime)
	}
	return r.returned
}

// isUpgrade reports whether the session already has a lock on the resource. It may then pass waiters.
func (r *lockRequest) isUpgrade() bool {
	return slices.ContainsFunc(r.held, func(c claim) bool { return c.resource == r.resource })
}

// waitsForHolder reports whether r conflicts with a lock that the session of other holds.
func waitsForHolder(r, other *lockRequest) bool {
	return slices.ContainsFunc(other.held, r.conflictsWith)
}

// mayWaitFor is like waitsForHolder, but also reports whether r may be queued behind other.
func mayWaitFor(r, other *lockRequest) bool {
	mayBeBehind := other.isUpgrade()
	if other.began < r.began {
		// A request goes ahead of the waiters that its session blocks.
		mayBeBehind = !waitsForHolder(other, r)
	}
	return waitsForHolder(r, other) || mayBeBehind && r.conflictsWith(other.claim)
}

// lockHistory lists the requests of a round without faults and time-outs. They arrived at least
// workTime apart, so the waits-for graph is known at all times.
type lockHistory []*lockRequest

func (h lockHistory) filter(keep func(*lockRequest) bool) lockHistory {
	return slices.DeleteFunc(slices.Clone(h), func(r *lockRequest) bool { return !keep(r) })
}

// inCycle reports whether a chain of waits among the requests of h leads from start back to it.
func (h lockHistory) inCycle(start *lockRequest, waits func(r, other *lockRequest) bool) bool {
	reached := lockHistory{start}
	for i := 0; i < len(reached); i++ {
		for _, other := range h {
			switch {
			case other.session == reached[i].session || !waits(reached[i], other):
			case other == start:
				return true
			case !slices.Contains(reached, other):
				reached = append(reached, other)
			}
		}
	}
	return false
}

// check returns an error for a needless victim, for conflicting holders, and for a request that
// has passed another without a reason.
func (h lockHistory) check() error {
	for _, r := range h {
		var err error
		if r.isVictim {
			err = h.checkVictim(r)
		} else {
			err = h.checkGrant(r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkVictim requires a cycle that neither an earlier victim nor another order of the queues resolves.
func (h lockHistory) checkVictim(victim *lockRequest) error {
	waiting := h.filter(func(r *lockRequest) bool {
		return r.began <= victim.returned && victim.pendingUntil() <= r.returned
	})
	if !waiting.inCycle(victim, waitsForHolder) {
		return fmt.Errorf("%s failed at %s, although it was in no deadlock", victim, victim.returned)
	}
	return nil
}

// checkGrant compares a successful request with the conflicting holders and waiters.
func (h lockHistory) checkGrant(r *lockRequest) error {
	for _, other := range h {
		if other.session == r.session || !r.conflictsWith(other.claim) {
			continue
		}
		if other.returned <= r.returned && r.returned < other.heldUntil {
			return fmt.Errorf("%s was granted at %s, although %s held a conflicting lock", r, r.returned, other.session)
		}
		overtook := other.began < r.began && r.returned < other.pendingUntil()
		if overtook && !r.isUpgrade() && !h.neededReordering(r.returned) {
			return fmt.Errorf("%s passed %s at %s, although no deadlock required that", r, other, r.returned)
		}
	}
	return nil
}

// neededReordering reports whether there may have been a cycle, up to a time, that only another
// order of a queue resolves. If a session of a cycle is also in a deadlock among holders, that
// needs a victim first, whose failure may end both.
func (h lockHistory) neededReordering(until sim.Time) bool {
	for _, change := range h {
		for _, at := range []sim.Time{change.began, change.pendingUntil()} {
			if at > until {
				continue
			}
			waiting := h.filter(func(r *lockRequest) bool { return r.began <= at && at < r.pendingUntil() })
			survivors := waiting.filter(func(r *lockRequest) bool { return !waiting.inCycle(r, waitsForHolder) })
			if slices.ContainsFunc(survivors, func(r *lockRequest) bool { return survivors.inCycle(r, mayWaitFor) }) {
				return true
			}
		}
	}
	return false
}

// record adds the pending call of a session, which has just returned, if it asked for a lock.
func (h *lockHistory) record(s *sessionState, now sim.Time, isVictim bool) {
	c := s.pending
	if !c.timed {
		return // it begins or ends the transaction
	}
	r := &lockRequest{claim: c.claims[0], session: s.name, held: slices.Clone(s.held), began: c.began, returned: now, isVictim: isVictim}
	h.noteHolding(s, r.pendingUntil())
	*h = append(*h, r)
}

// noteHolding records that a session has kept its locks until a time.
func (h lockHistory) noteHolding(s *sessionState, until sim.Time) {
	for _, r := range h {
		if r.session == s.name {
			r.heldUntil = max(r.heldUntil, until)
		}
	}
}
