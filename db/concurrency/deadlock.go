package concurrency

import (
	"cmp"
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// A transaction with a kv.Txn.DeadlockTimeout handles deadlocks as PostgreSQL does: one waiter's
// request fails, and no transaction is aborted. Each waiter walks the waits-for graph backwards.
// A transaction's record says at which keys others wait for it, and the lock tables there say who
// still does. All members of a cycle see the same edges, so they agree on the victim.

// Waiters returns the transactions that wait for another at the keys of a span. With kv.WaitSkip, writes
// and plain reads still wait.
func (s *Sequencer) Waiters(span keys.Span) (all []kv.LockWaiter) {
	for _, w := range s.waiting {
		req, cur := w.tk.req, &w.tk.lock.wait
		if req.Txn == nil || req.WaitPolicy == kv.WaitError || len(cur.Txn.Key) == 0 || cur.Txn.ID != w.at.Txn.ID ||
			!span.ContainsKey(cur.Key) || w.readsPast() || w.deadlocked || w.behindRunningRequest() {
			continue
		}
		all = append(all, kv.LockWaiter{Key: cur.Key, Waiter: req.Txn.TxnMeta, Blocker: cur.Txn, Since: w.since,
			DeadlockTimeout: req.Txn.DeadlockTimeout, Reads: w.tk.lock.reads()})
	}
	return all
}

// HasLockWaiter reports whether any request waits at a key of a span.
func (s *Sequencer) HasLockWaiter(span keys.Span) bool {
	return slices.ContainsFunc(s.waiting, func(w *lockWait) bool { return span.ContainsKey(w.tk.lock.wait.Key) })
}

// behindRunningRequest reports whether the wait is for a reservation whose request is not blocked.
// That request may end without taking the lock.
func (w *lockWait) behindRunningRequest() bool {
	cur := &w.tk.lock.wait
	return cur.Kind == WaitReservation && !slices.ContainsFunc(w.s.waiting, func(o *lockWait) bool {
		return o.tk.req.txnID() == cur.Txn.ID && o.tk.lock.wait.Kind != WaitNone
	})
}

// minSearchInterval limits how often a waiter repeats its search. It must repeat it, because edges
// become visible only when their waiters push.
const minSearchInterval = 200 * time.Millisecond

// startDetector begins the searches for a new wait.
func (w *lockWait) startDetector() {
	w.stopDetector()
	req := w.tk.req
	if req.Txn == nil || req.Txn.DeadlockTimeout <= 0 || !req.Txn.IsLocking() || req.WaitPolicy == kv.WaitError || w.readsPast() {
		return
	}
	self, timeout := req.Txn.TxnMeta, req.Txn.DeadlockTimeout
	w.since = w.s.cfg.Clock.Now()
	w.detector = w.s.cfg.Env.Go("deadlock detector", func(t env.Task) {
		for pause := timeout; t.Sleep(w.s.deadlockDelay(pause)) == nil; pause = max(timeout, minSearchInterval) {
			search := cycleSearch{t: t, txns: w.s.cfg.Transactions, start: self.ID, visited: map[kv.TxnID]bool{}}
			if cycle := search.from(self); cycle != nil && t.Err() == nil && victimOf(cycle) == self.ID {
				w.deadlocked = true
				w.s.noteDeadlock()
				w.t.Wake()
				return
			}
		}
	})
}

func (w *lockWait) stopDetector() {
	if w.detector != nil && !w.deadlocked {
		w.detector.Cancel(env.ErrCanceled)
	}
	w.detector, w.deadlocked = nil, false
}

// deadlockError returns the victim's error. A reader would not have waited in PostgreSQL, so its
// client gets a serialization failure, which it expects at that level.
func (w *lockWait) deadlockError() *kv.Error {
	w.s.cfg.Env.Probe(rules.DeadlockVictimChosen)
	if w.tk.lock.reads() {
		return kv.AbortedError(kv.AbortDeadlock, "while it waited to read %s", w.at.Key)
	}
	err := lockConflict(&w.at, "deadlock")
	err.Detail.Abort = kv.AbortDeadlock
	return err
}

// cycleSearch is one depth-first search for a cycle through a transaction.
type cycleSearch struct {
	t       env.Task
	txns    Transactions
	start   kv.TxnID
	visited map[kv.TxnID]bool
}

// from returns the edges by which the start waits for txn, or nil. It treats errors as missing
// edges, since the search is repeated.
func (c *cycleSearch) from(txn kv.TxnMeta) []kv.LockWaiter {
	c.visited[txn.ID] = true
	record, err := c.txns.QueryTxn(c.t, &kv.QueryTxnRequest{Key: txn.Key, Txn: txn})
	if err != nil || record.Txn.Status.Finalized() {
		return nil
	}
	edges, _ := c.txns.ListWaiters(c.t, record.Contended)
	edges = slices.DeleteFunc(edges, func(e kv.LockWaiter) bool { return e.Blocker.ID != txn.ID || len(e.Waiter.Key) == 0 })
	if i := slices.IndexFunc(edges, func(e kv.LockWaiter) bool { return e.Waiter.ID == c.start }); i >= 0 {
		return edges[i : i+1]
	}
	for _, e := range edges {
		if !c.visited[e.Waiter.ID] {
			if path := c.from(e.Waiter); path != nil {
				return append(path, e)
			}
		}
	}
	return nil
}

// victimOf returns the transaction that must break a cycle: a reader if there is one, and otherwise
// the first whose timeout expires after the cycle has closed. In PostgreSQL that waiter finds it.
func victimOf(cycle []kv.LockWaiter) kv.TxnID {
	var closed hlc.Timestamp
	for _, e := range cycle {
		closed = closed.Forward(e.Since)
	}
	due := func(e kv.LockWaiter) hlc.Timestamp {
		at := e.Since.Add(e.DeadlockTimeout)
		switch {
		case e.Reads:
			return hlc.Timestamp{}
		case at.Less(closed):
			return hlc.Max
		}
		return at
	}
	// Only waiters with a timeout search. The caller is one of them.
	searching := slices.DeleteFunc(slices.Clone(cycle), func(e kv.LockWaiter) bool { return e.DeadlockTimeout <= 0 })
	return slices.MinFunc(searching, func(a, b kv.LockWaiter) int {
		return cmp.Or(due(a).Compare(due(b)), compareIDs(a.Waiter.ID, b.Waiter.ID))
	}).Waiter.ID
}

// Delays before a search for deadlocks save work while those are rare. With a backlog, most transactions
// may deadlock. The delays would then limit the throughput, and the backlog would never end. So a store
// shortens them once it has seen commonDeadlocks, each within deadlockMemory of the last.
const (
	commonDeadlocks = 4
	deadlockMemory  = 2 * time.Second
	eagerFactor     = 32
)

// recentDeadlocks is the present series of a store's deadlocks.
type recentDeadlocks struct {
	count int
	last  time.Duration // by Mono
}

func (s *Sequencer) noteDeadlock() {
	d, now := &s.cfg.deadlocks, s.cfg.Env.Mono()
	if now-d.last > deadlockMemory {
		d.count = 0
	}
	d.count, d.last = d.count+1, now
}

// deadlockDelay returns the usual delay, or a part of it while deadlocks are common.
func (s *Sequencer) deadlockDelay(usual time.Duration) time.Duration {
	if s.deadlocksAreCommon() {
		return usual / eagerFactor
	}
	return usual
}

// headStart returns how much earlier than its arrival a request counts in queues. While deadlocks are common,
// a transaction that holds another lock goes first. Each one that begins before it ends would add a holder
// that can deadlock. Its anchor is the first key that it has locked.
func (s *Sequencer) headStart(req *Request) time.Duration {
	const ahead = time.Minute
	isAnchor := func(l LockSpan) bool { return l.Span.ContainsKey(req.Txn.Key) }
	if !s.deadlocksAreCommon() || req.Txn == nil || !req.Txn.IsLocking() || slices.ContainsFunc(req.Locks, isAnchor) {
		return 0
	}
	return ahead
}

func (s *Sequencer) deadlocksAreCommon() bool {
	d := &s.cfg.deadlocks
	return d.count >= commonDeadlocks && s.cfg.Env.Mono()-d.last <= deadlockMemory
}
