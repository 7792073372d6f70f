package waits

import (
	"fmt"
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/sim"
)

// call is one request of a session.
type call struct {
	operation
	began sim.Time
	// checkAt is when the model looks at the call again.
	checkAt sim.Time
	// timerRestartedAt is when it last sent a request with a new timer for lock_timeout.
	timerRestartedAt sim.Time
}

// sessionState is what the model knows about a session.
type sessionState struct {
	name  string
	level string // of a SQL session; "" for a key-value session
	// Time-outs of the session's lock requests; 0 if there is none. No two sessions of a round have the
	// same lockTimeout, so that it identifies their requests.
	lockTimeout, statementTimeout time.Duration
	// txn is the latest transaction that has sent a request with lockTimeout.
	txn kv.TxnID
	// deadlockTimeout delays its first search for a deadlock; 0 for the default.
	deadlockTimeout time.Duration
	// held are the claims of the calls that have returned. They stay after the session's end, when
	// activeUntil limits their effect.
	held    []claim
	pending *call
	// activeUntil is the time up to which the session is a reason for others to wait.
	activeUntil sim.Time
	// lastReturn is when its latest call returned.
	lastReturn sim.Time
	// mayHandOver is set once the session may have a lock whose release restarts the lock_timeout of others.
	mayHandOver bool
	// clientCrashed is set if the client has crashed. Its gateway still completes the pending call.
	clientCrashed bool
	// cutOff is set while the gateway is unavailable. The session is then not judged, and is no reason to wait.
	cutOff bool
}

// blocks reports whether c may have to wait for p. A pending call may already have some of its locks.
func (p *sessionState) blocks(c *call) bool {
	wanted := c.claims
	if c.noWait {
		wanted = wanted[1:]
	}
	wanted = slices.Concat(wanted, c.awaits)
	return conflict(p.held, wanted) || p.pending != nil && conflict(p.pending.claims, wanted)
}

// model judges the waits of one round. It overestimates conflicts, so it needs no knowledge of who
// has been granted a lock: waiters cannot excuse each other, because only activity extends a deadline.
type model struct {
	bounds
	states []*sessionState
	// openFaults is the number of faults whose end is not known yet.
	openFaults int
	// recoveredAt is when the other faults stop being a reason to wait.
	recoveredAt sim.Time
	// requeues are the periods in which waiters may have been missing from their queues.
	requeues []period
	// leasesLedAt is the latest time at which all leaseholders were Raft leaders.
	leasesLedAt sim.Time
	// changers is the number of sessions that change the schema.
	changers int
	// schemaActiveUntil is the time up to which schema changes have made progress, or were stalled.
	schemaActiveUntil sim.Time
	// schemaStepsLeft limits the steps that count as progress, so that an endless job is reported.
	schemaStepsLeft int
	// clocksAgreeAt is when all clocks have passed the timestamps of pushed schema changes.
	clocksAgreeAt sim.Time
	// stalled is set once the commit of a schema change has been delayed.
	stalled bool
	// bypassesLease is set once a transaction may depend on the catalog's version itself, and so may wait
	// for a stalled change. It has renewed its snapshot, or has locked the version to commit without a lease.
	//
	// docs/sql.md lists this as a difference. CockroachDB's "Online Schema Changes" promises that queries
	// do not wait. In PostgreSQL they do, but only for the changed table.
	bypassesLease bool
}

type period struct{ from, to sim.Time }

// blockers returns p and all sessions to which a chain of waits may lead from it.
func (m *model) blockers(p *sessionState) []*sessionState {
	found := []*sessionState{p}
	for i := 0; i < len(found); i++ {
		c := found[i].pending
		if c == nil {
			continue
		}
		for _, other := range m.states {
			if !other.cutOff && !slices.Contains(found, other) && other.blocks(c) {
				found = append(found, other)
			}
		}
	}
	return found
}

// mayDeadlock reports whether a waiting session holds a lock that another one wants. Each cycle has such a session.
func mayDeadlock(states []*sessionState) bool {
	for _, holder := range states {
		wants := func(p *sessionState) bool {
			return p != holder && p.pending != nil && conflict(holder.held, p.pending.claims)
		}
		if holder.pending != nil && slices.ContainsFunc(states, wants) {
			return true
		}
	}
	return false
}

// successiveDeadlocks returns how many cycles may have to be resolved before a call returns. With
// more than two waiting statements, a cycle can end by reordering a queue. The statement that has
// moved ahead may then enter another cycle.
func successiveDeadlocks(states []*sessionState) int {
	statements := 0
	for _, p := range states {
		if p.pending != nil && p.pending.sql != "" {
			statements++
		}
	}
	if statements > 2 {
		return 2
	}
	return 1
}

// deadline returns when the pending call of p must return, and why. Later activity, faults and
// restarted timers may postpone it.
func (m *model) deadline(p *sessionState) (sim.Time, string) {
	c, blockers := p.pending, m.blockers(p)
	start := max(c.began, m.recoveredAt, m.clocksAgreeAt)
	allowed := m.prompt
	if slices.ContainsFunc(blockers, (*sessionState).inSchemaChange) {
		start = max(start, m.schemaActiveUntil)
		allowed += m.nextSchemaStep(blockers)
	}
	if m.stalled {
		// A node without a lease pushes the stalled transaction at its next attempt to take one.
		allowed += leaseRetry
	}
	if m.stalled && m.bypassesLease {
		start = max(start, m.schemaActiveUntil)
	}
	active := start
	var poll, firstSearch time.Duration
	for _, b := range blockers {
		firstSearch = max(firstSearch, b.deadlockTimeout)
		active = max(active, b.activeUntil)
		if b.pending == nil {
			continue
		}
		allowed += b.pending.extraTime
		if b.pending.sql != "" && len(blockers) > 1 {
			poll = queuePoll
		}
		if b.clientCrashed && b != p {
			allowed += m.disconnect
		}
	}
	allowed += poll
	deadline, rule := active.Add(allowed), "no session or fault is a reason to wait"
	if mayDeadlock(blockers) {
		deadline, rule = deadline.Add(firstSearch+m.deadlock*time.Duration(successiveDeadlocks(blockers))), "any deadlock should have been broken"
	}
	limit := func(applies bool, at sim.Time, why string) {
		if applies && at.Add(allowed) < deadline {
			deadline, rule = at.Add(allowed), why
		}
	}
	if c.timed {
		limit(p.statementTimeout > 0, start.Add(p.statementTimeout), "its deadline has passed")
		// As in PostgreSQL, the time-out applies to each lock and each holder.
		timerStart := m.lastHandover(p, blockers, max(start, c.timerRestartedAt))
		limit(p.lockTimeout > 0, timerStart.Add(p.lockTimeout), "its lock_timeout has passed")
	}
	return deadline, rule
}

func (p *sessionState) inSchemaChange() bool { return p.pending != nil && p.pending.changesSchema }

// nextSchemaStep returns the time within which a schema change among the blockers must make progress.
func (m *model) nextSchemaStep(blockers []*sessionState) time.Duration {
	allowed := m.schemaStep
	if m.changers > 1 {
		allowed += schemaBackoff
	}
	// A statement that waits for the change keeps its descriptor lease, for which the change waits.
	if slices.ContainsFunc(blockers, func(b *sessionState) bool { return b.pending != nil && !b.inSchemaChange() }) {
		allowed += leaseGrace + leaseRetry
	}
	return allowed
}

// noteSchemaStep records that a schema change has written a new version of the catalog.
func (m *model) noteSchemaStep(now sim.Time) {
	if m.schemaStepsLeft > 0 {
		m.schemaStepsLeft--
		m.schemaActiveUntil = max(m.schemaActiveUntil, now)
	}
}

// noteLeadership accounts for the leases that the allocator moves by itself. A new leaseholder cannot
// write until the leadership has followed, which may take as long as after a transfer by the test.
func (m *model) noteLeadership(now sim.Time, leaseholdersLead bool) {
	if leaseholdersLead || m.leasesLedAt == 0 {
		m.leasesLedAt = now
	}
	if !leaseholdersLead && now <= m.leasesLedAt.Add(m.election) {
		m.recoveredAt = max(m.recoveredAt, now.Add(pollInterval))
	}
}

// hasRival reports whether another session has asked for a lock that conflicts with the pending call of p.
func (m *model) hasRival(p *sessionState) bool {
	withWait := &call{operation: operation{claims: p.pending.claims, awaits: p.pending.awaits}}
	return slices.ContainsFunc(m.states, func(other *sessionState) bool { return other != p && other.blocks(withWait) })
}

// lastHandover returns the latest time at which a lock may have changed hands before the lock_timeout
// of p expires. That includes the locks that the database takes from idle and crashed clients.
func (m *model) lastHandover(p *sessionState, blockers []*sessionState, start sim.Time) sim.Time {
	last := start
	for range blockers { // each handover can bring another one within reach
		for _, b := range blockers {
			if !b.mayHandOver {
				continue
			}
			last = max(last, b.lastReturn)
			if b.activeUntil <= last.Add(p.lockTimeout+m.disconnect+queuePoll) {
				last = max(last, b.activeUntil)
			}
		}
	}
	return last
}

// recheckInterval limits how long a computed deadline is used, since a session may end earlier than planned.
const recheckInterval = 500 * time.Millisecond

// check returns an error if a pending call has passed its deadline.
func (m *model) check(now sim.Time) error {
	if m.openFaults > 0 {
		return nil
	}
	for _, p := range m.states {
		c := p.pending
		if c == nil || p.cutOff || now <= c.checkAt {
			continue
		}
		deadline, rule := m.deadline(p)
		switch {
		case now <= deadline:
			c.checkAt = min(deadline, now.Add(recheckInterval))
		case p.clientCrashed:
			p.finishCall(now)
			p.activeUntil = now.Add(m.disconnect)
		default:
			return fmt.Errorf("%s has waited %v for %s, although %s", p.name, time.Duration(now-c.began).Round(time.Millisecond), c, rule)
		}
	}
	return nil
}

// beginCall makes op the pending call of p.
func (m *model) beginCall(p *sessionState, op operation, now sim.Time) {
	p.pending = &call{operation: op, began: now, checkAt: now.Add(m.prompt)}
	p.activeUntil = now
	p.mayHandOver = p.mayHandOver || op.blocksWhileWaiting
	m.bypassesLease = m.bypassesLease || op.renewsSnapshot
	if op.changesSchema {
		m.schemaStepsLeft += schemaChangeSteps
	}
}

// finishCall ends the pending call, and keeps its claims.
func (p *sessionState) finishCall(now sim.Time) {
	if !p.pending.keepsNoLock {
		p.held = append(p.held, p.pending.claims...)
	}
	p.pending, p.lastReturn, p.activeUntil = nil, now, now
}

// checkOrder returns an error if the pending call of p, which has just succeeded, has overtaken another.
// The sessions must hold no other locks, because a holder need not queue.
func (m *model) checkOrder(p *sessionState, now sim.Time) error {
	c := p.pending
	if c.queue == "" {
		return nil
	}
	for _, other := range m.states {
		earlier := other.pending
		if earlier == nil || earlier.queue != c.queue || other.clientCrashed {
			continue
		}
		queuedAt := earlier.began.Add(m.prompt)
		timeout := max(other.lockTimeout, other.statementTimeout)
		mayHaveLeft := timeout > 0 && earlier.began.Add(timeout) <= now
		inQueue := !m.requeued(earlier.began, queuedAt) && !m.requeued(now.Add(-m.prompt-queuePoll), now)
		if queuedAt < c.began && inQueue && !mayHaveLeft {
			return fmt.Errorf("%s got the lock of %s before %s, which had asked %v earlier", p.name, c.queue, other.name, time.Duration(c.began-earlier.began).Round(time.Millisecond))
		}
	}
	return nil
}

func (m *model) requeued(from, to sim.Time) bool {
	return m.openFaults > 0 || slices.ContainsFunc(m.requeues, func(p period) bool { return p.from <= to && from <= p.to })
}
