package layertest

import (
	"slices"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// lockRequest is a batch in a lockTest.
type lockRequest struct {
	id       int
	txn      kv.TxnMeta // zero without a transaction
	sender   *kv.Txn    // the present state of that transaction, or nil
	parts    []lockPart
	task     env.Task
	ticket   *concurrency.Ticket // nil while it waits
	canceled bool
}

// lockPart is one read or write of a batch.
type lockPart struct {
	span keys.Span
	kv.Locking
}

func (p lockPart) request() kv.Request {
	switch {
	case p.Lock == kv.LockIntent && p.span.IsPoint():
		return &kv.PutRequest{Key: p.span.Key}
	case p.Lock == kv.LockIntent:
		return &kv.DeleteRangeRequest{Key: p.span.Key, EndKey: p.span.EndKey}
	case p.span.IsPoint():
		return &kv.GetRequest{Key: p.span.Key, Locking: p.Locking}
	}
	return &kv.ScanRequest{Key: p.span.Key, EndKey: p.span.EndKey, Locking: p.Locking}
}

// blockedBy reports whether p must wait for another transaction's lock. It does not use
// kv.LockStrength.Conflicts, which is under test.
func (p lockPart) blockedBy(l kv.Lock) bool {
	hidesValue := l.Strength == kv.LockIntent && l.Txn.WriteTS.Wall <= lockReadTS
	switch {
	case !p.span.ContainsKey(l.Key):
		return false
	case p.Lock == kv.LockNone:
		return hidesValue
	case p.Lock == kv.LockProbe:
		return l.Strength == kv.LockIntent
	case p.Lock == kv.LockKeyShare:
		return hidesValue || l.Strength == kv.LockForUpdate
	case l.Strength == kv.LockKeyShare:
		return p.Lock == kv.LockForUpdate
	}
	return p.Lock != kv.LockShared || l.Strength != kv.LockShared
}

func (r *lockRequest) blockedBy(l kv.Lock) bool {
	return l.Txn.ID != r.txn.ID && slices.ContainsFunc(r.parts, func(p lockPart) bool { return p.blockedBy(l) })
}

// conflicts reports whether two requests must not have tickets at the same time.
func (r *lockRequest) conflicts(o *lockRequest) bool {
	return r != o && slices.ContainsFunc(r.parts, func(a lockPart) bool {
		return slices.ContainsFunc(o.parts, func(b lockPart) bool {
			return (a.Lock != kv.LockNone || b.Lock != kv.LockNone) && overlap(a.span, b.span)
		})
	})
}

// arrive draws a request, starts it, and keeps it for deliverCopy.
func (x *lockTest) arrive() {
	if len(x.requests) == maxLockRequests {
		x.finishOne()
		return
	}
	r, ba := lockRequest{}, &kv.BatchRequest{}
	strengths := []kv.LockStrength{kv.LockNone, kv.LockIntent}
	if i := x.rng.IntN(len(x.txns) + 1); i < len(x.txns) {
		x.txns[i].Sequence++
		r.txn, ba.Txn = x.txns[i].TxnMeta, x.txns[i].Clone()
		r.sender = x.txns[i]
		strengths = append(strengths, kv.LockIntent, kv.LockShared, kv.LockShared, kv.LockExclusive, kv.LockKeyShare, kv.LockForUpdate, kv.LockProbe)
	}
	for range 1 + x.rng.IntN(1+x.rng.IntN(3)) {
		p := lockPart{span: x.drawSpan()}
		if p.Lock = strengths[x.rng.IntN(len(strengths))]; p.Lock == kv.LockIntent || p.Lock != kv.LockNone && x.rng.IntN(2) == 0 {
			p.Durability = kv.Replicated
		}
		r.parts, ba.Requests = append(r.parts, p), append(ba.Requests, p.request())
	}
	switch x.rng.IntN(12) {
	case 0:
		ba.WaitPolicy = kv.WaitError
	case 1:
		ba.LockTimeout = x.drawDuration()
	}
	if r.txn.MixedLevels && x.rng.IntN(4) == 0 {
		ba.Waited = x.drawDuration()
	}
	x.copies = append(x.copies, func() { x.start(r, ba) })
	x.start(r, ba)
}

// start sequences a copy of a request in a new task.
func (x *lockTest) start(request lockRequest, ba *kv.BatchRequest) {
	r := &request
	r.id = x.calls
	x.log("request %d of %s, sequence %d: %s", r.id, kv.FormatTxnID(r.txn.ID), r.txn.Sequence, &kv.BatchRequest{Requests: ba.Requests})
	quick := x.rng.IntN(3) > 0
	x.requests = append(x.requests, r)
	r.task = x.env.Go("lock request", func(t env.Task) {
		if x.sequence(t, r, ba); r.ticket != nil && quick {
			x.finish(r)
		}
	})
}

// sequence gets a ticket for r, unless r gives up. Like an evaluation, it
// reports replicated locks that the table has missed.
func (x *lockTest) sequence(t env.Task, r *lockRequest, ba *kv.BatchRequest) {
	var req concurrency.Request
	req.Set(ba, hlc.Timestamp{Wall: lockReadTS})
	noteInput(x.env, req)
	mayGiveUp := ba.WaitPolicy == kv.WaitError || ba.LockTimeout > 0
	var ticket *concurrency.Ticket
	for range 10 * maxLogged {
		var err *kv.Error
		if ticket, _, err = x.seq.Sequence(t, ticket, &req); r.canceled || err != nil {
			if err == nil {
				x.seq.Finish(ticket)
			} else if mayGiveUp && err.Kind == kv.LockConflict {
				x.log("request %d gives up", r.id)
				x.remove(r)
			} else if !r.canceled {
				x.fail("request %d: %v", r.id, err)
			}
			return
		}
		found := slices.DeleteFunc(slices.Clone(x.held), func(l kv.Lock) bool { return l.Durability != kv.Replicated || !r.blockedBy(l) })
		if len(found) == 0 {
			r.ticket = ticket
			x.checkExclusion(r)
			return
		}
		x.seq.HandleLockConflict(ticket, found[:1+x.rng.IntN(len(found))], x.lease)
	}
	x.fail("request %d finds the same locks again and again:\n%s", r.id, x.seq)
}

// checkExclusion checks a request that has just received its ticket. A table with a limit may have
// evicted unreplicated locks.
func (x *lockTest) checkExclusion(r *lockRequest) {
	for _, o := range x.requests {
		if o.ticket != nil && o.conflicts(r) {
			x.fail("the conflicting requests %d and %d both have tickets", o.id, r.id)
		}
	}
	for _, l := range x.held {
		if r.blockedBy(l) && x.active(l.Txn.ID) && x.cfg.Tunables.LockLimit == 0 {
			x.fail("request %d has passed the %s:\n%s", r.id, l, x.seq)
		}
	}
}

func (x *lockTest) finishOne() {
	for _, i := range x.rng.Perm(len(x.requests)) {
		if r := x.requests[i]; r.ticket != nil {
			x.finish(r)
			return
		}
	}
}

// finish takes the locks of r, on some of the keys of a span. A copy from an earlier epoch, or of a
// request that was rolled back, takes none, as if its evaluation had failed.
func (x *lockTest) finish(r *lockRequest) {
	takesLocks := r.sender != nil && r.txn.Epoch == r.sender.Epoch && !r.sender.SeqIgnored(r.txn.Sequence)
	for _, p := range r.parts {
		if !takesLocks || p.Lock == kv.LockNone || p.Lock == kv.LockProbe {
			continue
		}
		for _, k := range x.keys {
			if p.span.ContainsKey(k) && (p.span.IsPoint() || x.rng.IntN(2) == 0) {
				x.acquire(kv.Lock{Key: k, Txn: r.txn, Strength: p.Lock, Durability: p.Durability})
			}
		}
	}
	x.log("request %d has finished", r.id)
	x.remove(r)
}

// acquire adds a lock. As in MVCC, a write leaves an intent that was pushed at its higher timestamp.
func (x *lockTest) acquire(l kv.Lock) {
	for _, o := range x.held {
		if o.Txn.ID == l.Txn.ID && o.Key.Equal(l.Key) && o.Strength == kv.LockIntent && l.Strength == kv.LockIntent {
			l.Txn.WriteTS = l.Txn.WriteTS.Forward(o.Txn.WriteTS)
		}
	}
	x.held = append(x.held, l)
	x.seq.OnLockAcquired(l.Key, l.Txn, l.Strength, l.Durability)
}

func (x *lockTest) cancelOne() {
	if len(x.requests) > 0 {
		x.cancel(x.requests[x.rng.IntN(len(x.requests))])
	}
}

func (x *lockTest) cancel(r *lockRequest) {
	x.log("request %d is canceled", r.id)
	if r.canceled = true; r.ticket == nil {
		r.task.Cancel(env.ErrCanceled)
	}
	x.remove(r)
}

func (x *lockTest) remove(r *lockRequest) {
	if r.ticket != nil {
		x.seq.Finish(r.ticket)
	}
	x.requests = slices.DeleteFunc(x.requests, func(o *lockRequest) bool { return o == r })
}
