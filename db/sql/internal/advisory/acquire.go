package advisory

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// Bounds of the interval at which a waiter polls. It grows with the time already spent waiting.
const (
	minPoll = 10 * time.Millisecond
	maxPoll = 500 * time.Millisecond
)

// Options say how to acquire a lock.
type Options struct {
	Mode  Mode
	Scope Scope
	// Try makes Lock return false instead of waiting.
	Try bool
	// Timeout limits the wait for other sessions. It is 0 if there is no limit.
	Timeout time.Duration
	// DeadlockTimeout is the wait before the first search for a deadlock. 0 means one second.
	DeadlockTimeout time.Duration

	awaited Transactions // for a VirtualTransaction key
}

// Lock acquires a lock and reports whether it did.
func (s *Session) Lock(t env.Task, key Key, o Options) (bool, error) {
	if err := s.Err(); err != nil {
		return false, err
	}
	l := s.find(key, o.Mode)
	if l == nil {
		var err error
		if l, err = s.acquire(t, key, o); l == nil {
			return false, err
		}
	}
	if key.Kind != Advisory && l.count[o.Scope] > 0 { // only a rollback undoes these, so one entry suffices
		return true, nil
	}
	s.save()
	if l.count[o.Scope]++; o.Scope == ForTransaction {
		s.stack = append(s.stack, l)
	}
	return true, nil
}

// acquire obtains a lock that the session does not have. It returns nil if it did not.
func (s *Session) acquire(t env.Task, key Key, o Options) (*lock, error) {
	if len(s.locks) >= MaxLocks && !o.Mode.weak() {
		return nil, sqlstate.New(sqlstate.OutOfMemory, "a session cannot hold more than %d locks", MaxLocks).
			WithHint("Release locks earlier, or lock groups of objects.")
	}
	if o.Mode.weak() {
		if o.Mode != AccessShare {
			if _, err := s.awaitLiveness(t, weakSlack); err != nil {
				return nil, err
			}
		}
		if ok, err := s.m.mayGrantLocally(t, key); err != nil {
			return nil, err
		} else if ok {
			return s.grantLocally(key, o.Mode), nil
		}
	}
	if _, err := s.awaitLiveness(t, 0); err != nil {
		return nil, err
	}
	l := s.newLock(key, o.Mode)
	o.DeadlockTimeout = cmp.Or(o.DeadlockTimeout, deadlockInterval)
	q, err := s.request(t, l, o)
	if err == nil && o.Try && q.find(s.owner, l.sequence) == nil {
		return nil, nil
	}
	if err == nil {
		err = s.wait(t, l, q, o)
	}
	// After an error the request may be in the queue. Flush removes it, because nothing counts it.
	s.locks = append(s.locks, l)
	if err != nil {
		return nil, err
	}
	l.granted = true
	s.acquired++
	if key.Kind != Advisory {
		s.m.fast.generation++
	}
	s.m.cfg.Env.Probe(ProbeGranted)
	s.watch()
	return l, nil
}

func (s *Session) newLock(key Key, mode Mode) *lock {
	s.requests++
	return &lock{key: key, mode: mode, sequence: s.requests, epoch: s.m.epoch()}
}

func (s *Session) grantLocally(key Key, mode Mode) *lock {
	l := s.newLock(key, mode)
	l.granted, l.place, s.locks = true, local, append(s.locks, l)
	return l
}

func (s *Session) newRequest(l *lock) *request {
	r := &request{Owner: s.owner, Sequence: l.sequence, PID: s.pid, Mode: l.mode, Created: s.m.cfg.Clock.Now(), Epoch: l.epoch}
	if s.m.cfg.Epochs != nil {
		r.Node, _, _ = s.m.cfg.Epochs.Self()
	}
	return r
}

// request adds the request of l to its queue, and returns the queue. With o.Try it leaves no request
// that would have to wait.
func (s *Session) request(t env.Task, l *lock, o Options) (*queue, error) {
	var deadlock []edge
	startWait := func(r *request) {
		r.Created = s.m.cfg.Clock.Now()
		r.Search = r.Created.Add(o.DeadlockTimeout)
	}
	q, err := s.m.update(t, l.key, func(q *queue) {
		r := s.newRequest(l)
		if deadlock = nil; q.find(s.owner, l.sequence) != nil || o.Try && len(q.blockers(r, false)) > 0 {
			return
		}
		// While a queue has a strong request that is not pending, no node grants locks by itself.
		r.Pending = (l.key.Kind == Relation || l.key.Kind == VirtualTransaction) && l.mode.strong() &&
			!slices.ContainsFunc(q.Requests, func(other *request) bool { return other.Mode.strong() && !other.Pending })
		startWait(r)
		deadlock = q.enqueue(r, s.heldModes(l.key))
	})
	if err != nil {
		return nil, err
	}
	if deadlock != nil {
		return nil, deadlockError(deadlock)
	}
	if r := q.find(s.owner, l.sequence); r == nil || !r.Pending {
		return q, nil
	}
	if err := s.m.transferAll(t, transfer{Key: l.key, Of: o.awaited, Except: s.owner}); err != nil {
		return nil, err
	}
	return s.m.update(t, l.key, func(q *queue) {
		if r := q.find(s.owner, l.sequence); r != nil && r.Pending {
			startWait(r)
			if r.Pending = false; o.Try && len(q.blockers(r, false)) > 0 {
				q.remove(r)
			}
		}
	})
}

// wait polls the queue, whose last known state is q, until the request of l is granted.
func (s *Session) wait(t env.Task, l *lock, q *queue, o Options) (err error) {
	m, self := s.m, waiter{l.key, t}
	m.waiters = append(m.waiters, self)
	defer func() { m.waiters = slices.DeleteFunc(m.waiters, func(w waiter) bool { return w == self }) }()
	start := m.cfg.Env.Mono()
	nextSearch, first := start+o.DeadlockTimeout, true
	for {
		r := q.find(s.owner, l.sequence)
		switch {
		case r == nil || !r.Expires.IsEmpty():
			return errRequestLost()
		case r.Granted:
			return nil
		}
		s.Flush(t) // the holder may be waiting for a lock that this statement has unlocked
		if m.cfg.Env.Mono() >= nextSearch {
			if err := s.resolveDeadlock(t, l, r, first); err != nil {
				return err
			}
			nextSearch, first = m.cfg.Env.Mono()+deadlockInterval, false
		}
		now := m.cfg.Env.Mono()
		pause := min(minPoll+(now-start)/8, maxPoll, nextSearch-now)
		if o.Timeout > 0 {
			if pause = min(pause, start+o.Timeout-now); pause <= 0 {
				return sqlstate.New(sqlstate.LockNotAvailable, "canceling statement due to lock timeout")
			}
		}
		if _ = t.Park("sql: advisory lock", pause); t.Err() != nil {
			return t.Err()
		}
		if err := s.client.Interrupted(); err != nil {
			return err
		}
		if q, err = m.read(t, l.key); err == nil && m.expireOrphans(t, q) {
			q, err = m.update(t, l.key, func(*queue) {})
		}
		if err != nil {
			return err
		}
	}
}

// updateRequest changes the stored request of l, if it exists.
func (s *Session) updateRequest(t env.Task, l *lock, change func(*queue, *request)) error {
	_, err := s.m.update(t, l.key, func(q *queue) {
		if r := q.find(s.owner, l.sequence); r != nil {
			change(q, r)
		}
	})
	return err
}

// releaseWait is how long Flush waits for one release.
const releaseWait = 5 * time.Second

// Flush releases the session's locks whose count is zero. It waits so that other sessions can
// take them as soon as the client has its response, but it cannot fail: if it gives up or the task is
// canceled, the release continues in the background.
func (s *Session) Flush(t env.Task) {
	var unused []*lock
	s.locks = slices.DeleteFunc(s.locks, func(l *lock) bool {
		if l.released = !l.inUse(); l.released && l.place != local {
			unused = append(unused, l)
		}
		return l.released
	})
	if len(unused) == 0 {
		return
	}
	p, inFlight := s.m.cfg.Env, s.inFlight
	waiting, deadline := true, p.Mono()+releaseWait
	p.Go("sql: release advisory locks", func(bg env.Task) {
		for len(unused) > 0 {
			if s.release(bg, unused[0], inFlight) == nil {
				unused, deadline = unused[1:], p.Mono()+releaseWait
			} else if bg.Sleep(maxPoll) != nil {
				return
			}
		}
		if waiting {
			t.Wake()
		}
	})
	for len(unused) > 0 && t.Err() == nil && p.Mono() < deadline {
		_ = t.Park("sql: release advisory locks", deadline-p.Mono())
	}
	waiting = false
}

// release removes the request of l. If a commit with the deadline inFlight can still take effect,
// the request stays until then.
func (s *Session) release(t env.Task, l *lock, inFlight hlc.Timestamp) error {
	return s.updateRequest(t, l, func(q *queue, r *request) {
		if l.guardsCommit() && !inFlight.IsEmpty() {
			r.Expires = inFlight
		} else {
			q.remove(r)
		}
	})
}
