package waits

import (
	"slices"
	"time"

	"simulacrum/db/kv"
)

// PostgreSQL's manual says of lock_timeout: "The time limit applies separately to each lock
// acquisition attempt." A wait for one holder of one row therefore has one timer. This file has the
// cases in which the database starts a second one.

// senderOf returns the session whose pending call has sent a batch with a lock timeout, or nil. It
// must see each attempt, because only the first is sure to carry the session's whole time-out.
func (m *model) senderOf(ba *kv.BatchRequest) *sessionState {
	if ba.LockTimeout == 0 {
		return nil
	}
	i := slices.IndexFunc(m.states, func(p *sessionState) bool { return p.txn == ba.Txn.ID })
	if i < 0 {
		i = slices.IndexFunc(m.states, func(p *sessionState) bool { return p.lockTimeout == ba.LockTimeout })
	}
	if i < 0 || m.states[i].pending == nil {
		return nil
	}
	m.states[i].txn = ba.Txn.ID
	return m.states[i]
}

// noteInterruptedWait records that an attempt of p has failed with err. The replica keeps the timer,
// so it may start again when the gateway resends the request. There are two such cases:
//
//   - A split, merge or lease transfer redirects the waiters. docs/sql.md lists this difference from
//     PostgreSQL. CockroachDB also keeps the timer at the leaseholder, in lock_table_waiter.go.
//   - The batch reaches its deadline. The gateway does not know how long it has waited for the current
//     lock, and deducts the elapsed time only from a time-out that might otherwise never expire. The
//     manual lists that difference too.
func (m *model) noteInterruptedWait(p *sessionState, attempt period, lockTimeout time.Duration, err *kv.Error) {
	// An immediate refusal is due to a stale cache, and interrupts no wait.
	redirected := err.Refused() && attempt.hasWaited()
	resentInFull := err.Kind == kv.Timeout && p.lockTimeout == lockTimeout && 2*lockTimeout <= batchDeadlineFactor*m.request
	if p.isCallingSince(attempt) && (redirected || resentInFull) {
		p.pending.timerRestartedAt = attempt.to
	}
}

// noteAnsweredRead records that a read of p without locks has succeeded, in a cluster with weak levels.
// There a serializable statement reads a row before it locks it. A weak reader can end the wait of that
// read by pushing the writer, and the lock request then waits for the same writer with a new timer.
//
// In PostgreSQL the read would not wait. docs/sql.md lists this difference.
func (m *model) noteAnsweredRead(p *sessionState, attempt period) {
	if !p.isCallingSince(attempt) || !attempt.hasWaited() {
		return
	}
	mayHavePushed := func(other *sessionState) bool {
		return other.isWeak() && (other.pending != nil || other.lastReturn >= attempt.from)
	}
	locksAfterRead := p.level == serializable && p.pending.locksRows()
	if locksAfterRead && slices.ContainsFunc(m.states, mayHavePushed) {
		p.pending.timerRestartedAt = attempt.to
	}
}

// hasWaited reports whether an attempt has taken longer than one that meets no open transaction.
func (attempt period) hasWaited() bool { return attempt.to.Sub(attempt.from) > resolveTime }

// isCallingSince reports whether the pending call of p began before an attempt was sent.
func (p *sessionState) isCallingSince(attempt period) bool {
	return p.pending != nil && p.pending.began <= attempt.from
}

// isWeak reports whether p is a SQL session that has asked for a level below SERIALIZABLE.
func (p *sessionState) isWeak() bool { return p.level != "" && p.level != serializable }

// locksRows reports whether a statement locks or writes rows, which the mode of its table lock shows.
func (o operation) locksRows() bool {
	return slices.ContainsFunc(o.claims, func(c claim) bool { return c.mode == rowShare || c.mode == rowExclusive })
}
