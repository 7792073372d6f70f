package advisory

import (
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
	s.save()
	if l.count[o.Scope]++; o.Scope == ForTransaction {
		s.stack = append(s.stack, l)
	}
	return true, nil
}

// acquire adds a request to the queue and waits until it is granted. It returns nil if it was not.
func (s *Session) acquire(t env.Task, key Key, o Options) (*lock, error) {
	if len(s.locks) >= MaxLocks {
		return nil, sqlstate.New(sqlstate.OutOfMemory, "a session cannot hold more than %d advisory locks", MaxLocks).
			WithHint("Release locks earlier, or lock groups of objects.")
	}
	node, epoch, _, err := s.awaitLiveness(t)
	if err != nil {
		return nil, err
	}
	s.requests++
	l := &lock{key: key, mode: o.Mode, sequence: s.requests, epoch: epoch}
	created := s.m.cfg.Clock.Now()
	q, err := s.m.update(t, key, func(q *queue) {
		if q.find(s.owner, l.sequence) != nil {
			return
		}
		r := &request{Owner: s.owner, Sequence: l.sequence, PID: s.pid, Mode: o.Mode, Created: created, Node: node, Epoch: epoch}
		if !o.Try || len(q.blockers(r, false)) == 0 {
			q.Requests = append(q.Requests, r)
		}
	})
	if err == nil && o.Try && q.find(s.owner, l.sequence) == nil {
		return nil, nil
	}
	if err == nil {
		err = s.wait(t, l, q, o.Timeout)
	}
	// After an error the request may be in the queue. Flush removes it, because nothing counts it.
	s.locks = append(s.locks, l)
	if err != nil {
		return nil, err
	}
	l.granted = true
	s.acquired++
	s.m.cfg.Env.Probe(ProbeGranted)
	if !s.watching {
		s.watching = true
		s.m.cfg.Env.Go("sql: advisory lock holder", s.watchStatements)
	}
	return l, nil
}

// wait polls the queue, whose last known state is q, until the request of l is granted.
func (s *Session) wait(t env.Task, l *lock, q *queue, timeout time.Duration) (err error) {
	m, self := s.m, waiter{l.key, t}
	m.waiters = append(m.waiters, self)
	defer func() { m.waiters = slices.DeleteFunc(m.waiters, func(w waiter) bool { return w == self }) }()
	start := m.cfg.Env.Mono()
	nextSearch := start + deadlockInterval
	for {
		r := q.find(s.owner, l.sequence)
		switch {
		case r == nil || !r.Expires.IsEmpty():
			return errRequestLost()
		case r.Granted:
			return nil
		}
		s.Flush(t) // the holder may be waiting for a lock that this statement has unlocked
		now := m.cfg.Env.Mono()
		pause := min(minPoll+(now-start)/8, maxPoll)
		if timeout > 0 {
			if pause = min(pause, start+timeout-now); pause <= 0 {
				return sqlstate.New(sqlstate.LockNotAvailable, "canceling statement due to lock timeout")
			}
		}
		if now >= nextSearch {
			if err := s.resolveDeadlock(t, l, r); err != nil {
				return err
			}
			nextSearch = m.cfg.Env.Mono() + deadlockInterval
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
		if l.count == (counts{}) {
			l.released, unused = true, append(unused, l)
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
		if l.granted && !inFlight.IsEmpty() {
			r.Expires = inFlight
		} else {
			q.remove(r)
		}
	})
}
