package advisory

import (
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// MaxLocks is how many different locks one session can hold.
const MaxLocks = 10000

// Scope is the duration of a lock.
type Scope uint8

// The scopes.
const (
	// ForSession locks last until Unlock, regardless of transactions.
	ForSession Scope = iota
	// ForTransaction locks last until RollbackTo removes them.
	ForTransaction
)

// counts holds the number of acquisitions for each scope.
type counts [2]int

// lock is a session's own record of a request.
type lock struct {
	key       Key
	mode      Mode
	sequence  uint64
	epoch     int64
	count     counts
	granted   bool
	released  bool
	published kv.TxnID // the stored request.Txn
	place     place
	untilEnd  bool // held until EndTransaction, regardless of counts and savepoints
}

// place is where a granted lock is recorded: in its queue, or only at its gateway.
type place uint8

const (
	stored place = iota
	local
	storing
)

func (l *lock) inUse() bool { return l.count != counts{} || l.untilEnd }

// guardsCommit reports whether the session must not commit once others can take the lock. A weak
// lock without a count belongs to an earlier attempt.
func (l *lock) guardsCommit() bool {
	return l.granted && l.mode != AccessShare && (l.inUse() || !l.mode.weak())
}

// Client is the connection that owns a Session.
type Client interface {
	// Interrupted returns an error if the client has canceled the statement or has disconnected.
	Interrupted() error
	// RunningTxn returns the transaction of the running statement, or nil. Any task may call it.
	RunningTxn() *kv.Txn
	// HoldsSnapshot reports whether the session may still read a database at an old timestamp.
	HoldsSnapshot(database string) bool
}

// Session holds the locks of one connection. One task uses it at a time.
//
// Unlock, UnlockAll and RollbackTo only change counts. The lock is released by the next Flush, so
// that the statement can be retried until then.
type Session struct {
	m      *Manager
	client Client
	owner  owner
	pid    uint32

	locks    []*lock
	stack    []*lock // one entry for each acquisition with ForTransaction
	requests uint64  // number of requests so far
	acquired uint64  // number of granted requests so far
	saved    *checkpoint
	watching bool // watchStatements is running

	deadline hlc.Timestamp // the last result of CommitDeadline
	inFlight hlc.Timestamp // the deadline of the last commit whose outcome is unknown
}

// NewSession returns a session without locks. pid identifies it in List and in messages.
func (m *Manager) NewSession(pid uint32, client Client) *Session {
	m.sessions++
	return &Session{m: m, client: client, owner: owner{m.cfg.Name, m.sessions}, pid: pid}
}

// Open makes the session's weak table locks visible to other sessions, until Close.
func (s *Session) Open() { s.m.open = append(s.m.open, s) }

// Close releases all locks of the session.
func (s *Session) Close(t env.Task) {
	s.UnlockAll()
	s.EndTransaction()
	s.Flush(t)
	s.m.open = slices.DeleteFunc(s.m.open, func(other *Session) bool { return other == s })
}

func (s *Session) heldModes(key Key) (held modeSet) {
	for _, l := range s.locks {
		if l.granted && l.key == key {
			held |= 1 << l.mode
		}
	}
	return held
}

// Holds reports whether the session has a lock in a mode that covers the given one.
func (s *Session) Holds(key Key, mode Mode) bool {
	return slices.ContainsFunc(s.locks, func(l *lock) bool { return l.granted && l.inUse() && l.key == key && l.mode.Covers(mode) })
}

// HoldsAny reports whether the session has any lock.
func (s *Session) HoldsAny() bool { return len(s.locks) > 0 }

func (s *Session) find(key Key, mode Mode) *lock {
	for _, l := range s.locks {
		if l.granted && l.key == key && l.mode == mode && (l.count != counts{} || !s.lost(l)) {
			return l
		}
	}
	return nil
}

// Acquired returns how many stored requests the session has been granted, not counting those it already held.
func (s *Session) Acquired() uint64 { return s.acquired }

// Unlock undoes one acquisition with ForSession, and reports whether there was one.
func (s *Session) Unlock(key Key, mode Mode) bool {
	l := s.find(key, mode)
	if l == nil || l.count[ForSession] == 0 {
		return false
	}
	s.save()
	l.count[ForSession]--
	return true
}

// UnlockAll undoes all acquisitions with ForSession.
func (s *Session) UnlockAll() {
	for _, l := range s.locks {
		s.save()
		l.count[ForSession] = 0
	}
}

// Mark separates the transaction's locks at a savepoint from later ones. The zero Mark precedes all.
type Mark int

// Mark returns a mark for a savepoint.
func (s *Session) Mark() Mark { return Mark(len(s.stack)) }

// RollbackTo undoes the acquisitions with ForTransaction that followed a mark.
func (s *Session) RollbackTo(m Mark) {
	for len(s.stack) > int(m) {
		s.save()
		last := len(s.stack) - 1
		s.stack[last].count[ForTransaction]--
		s.stack = s.stack[:last]
	}
}

// checkpoint is the state that Rewind restores.
type checkpoint struct {
	held   []*lock
	counts []counts // parallel to held
	stack  []*lock
}

// Checkpoint marks the point from which statements may be retried.
func (s *Session) Checkpoint() { s.saved = nil }

// save records the counts before their first change since Checkpoint.
func (s *Session) save() {
	if s.saved != nil {
		return
	}
	s.saved = &checkpoint{stack: slices.Clone(s.stack)}
	for _, l := range s.locks {
		if l.count != (counts{}) {
			s.saved.held, s.saved.counts = append(s.saved.held, l), append(s.saved.counts, l.count)
		}
	}
}

// CanRewind reports whether the session still has all locks that it held at Checkpoint.
func (s *Session) CanRewind() bool {
	return s.saved == nil || !slices.ContainsFunc(s.saved.held, func(l *lock) bool { return l.released })
}

// Rewind restores the counts at Checkpoint. Locks that were acquired since then stay granted until
// the next Flush, so that the retry does not queue for them again.
func (s *Session) Rewind() {
	if s.saved == nil {
		return
	}
	for _, l := range s.locks {
		l.count = counts{}
	}
	for i, l := range s.saved.held {
		l.count = s.saved.counts[i]
	}
	s.stack, s.saved = s.saved.stack, nil
}

// lost reports whether the node has left the epoch in which it requested l.
func (s *Session) lost(l *lock) bool { return l.epoch != s.m.epoch() }

// Err returns an error if a lock has been lost. For a lock of the transaction it is 40001. For a
// lock of the session it is 57P01, after which the connection must end: that is the only way in
// which clients of PostgreSQL expect to lose one.
func (s *Session) Err() (err error) {
	for _, l := range s.locks {
		switch {
		case !l.inUse() || l.mode.weak() || !s.lost(l): // CommitDeadline checks the weak ones
		case l.count[ForSession] > 0:
			return sqlstate.New(sqlstate.AdminShutdown, "terminating connection because it has lost advisory lock %s", l.key).
				WithDetail("The node missed its liveness heartbeats, so another session may hold the lock now.").
				WithHint("Connect again and take the lock again.")
		default:
			err = errRequestLost()
		}
	}
	return err
}

func errRequestLost() *sqlstate.Error {
	return sqlstate.New(sqlstate.SerializationFailure, "restart transaction: a lock was lost because the node missed its liveness heartbeats").
		WithHint("Run the transaction again from its beginning.")
}

// CommitDeadline returns the timestamp below which a transaction of the session must commit, because
// other sessions may take its locks afterwards. It is zero if the session has only read tables.
func (s *Session) CommitDeadline(t env.Task) (hlc.Timestamp, error) {
	s.deadline = hlc.Timestamp{}
	if s.m.cfg.Epochs == nil || !slices.ContainsFunc(s.locks, (*lock).guardsCommit) {
		return s.deadline, nil
	}
	slack := weakSlack
	if slices.ContainsFunc(s.locks, func(l *lock) bool { return l.granted && !l.mode.weak() }) {
		slack = 0
	}
	expiration, err := s.awaitLiveness(t, slack)
	if err == nil {
		err = s.Err()
	}
	// The statement may have relied on a lock before it unlocked it.
	if err == nil && slices.ContainsFunc(s.locks, func(l *lock) bool { return l.guardsCommit() && s.lost(l) }) {
		lost := errRequestLost()
		if err = lost; slack != 0 {
			lost.Cause = sqlstate.ErrRetry // the statements take weak locks again by themselves
		}
	}
	if err == nil {
		s.deadline = expiration.Add(slack)
	}
	return s.deadline, err
}

// CommitUnknown records that the last commit may still take effect. Locks that are released
// before its deadline stay unavailable to other sessions until then.
func (s *Session) CommitUnknown() {
	s.inFlight = s.inFlight.Forward(s.deadline)
	for _, l := range s.locks {
		if l.place != stored && l.guardsCommit() {
			s.m.noteInFlight(l.key.ID, s.deadline)
		}
	}
}

// awaitLiveness waits until the node's liveness record is valid, or has expired less than slack ago.
func (s *Session) awaitLiveness(t env.Task, slack time.Duration) (expiration hlc.Timestamp, err error) {
	cfg := &s.m.cfg
	for limit := cfg.Env.Mono() + livenessWait; cfg.Epochs != nil && err == nil; err = t.Sleep(10 * minPoll) {
		if _, _, expiration = cfg.Epochs.Self(); cfg.Clock.Present().Less(expiration.Add(slack)) {
			break
		}
		if cfg.Env.Mono() >= limit {
			return expiration, sqlstate.New(sqlstate.SerializationFailure, "restart transaction: locks are unavailable because the node cannot renew its liveness record").
				WithHint("Run the transaction again, on another node if possible.")
		}
	}
	return expiration, err
}
