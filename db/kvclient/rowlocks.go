package kvclient

import (
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// maxReleaseWait limits how long a rollback waits for its locks to be released.
const maxReleaseWait = 3 * time.Second

// lockReleaser tracks which spans were locked after each savepoint.
type lockReleaser struct{ segments []lockSegment }

// lockSegment holds the spans that were locked between one savepoint and the next.
type lockSegment struct {
	savepoint int32
	locked    spanSet
}

func (r *lockReleaser) savepoint(seq int32) {
	if n := len(r.segments); n > 0 && r.segments[n-1].locked.empty() {
		r.segments = r.segments[:n-1]
	}
	r.segments = append(r.segments, lockSegment{savepoint: seq})
}

func (r *lockReleaser) note(requests []kv.Request, budget int) {
	if n := len(r.segments); n > 0 {
		for _, s := range lockedSpans(requests) {
			r.segments[n-1].locked.add(s, budget)
		}
	}
}

// rollbackTo removes and returns the spans that were locked after a savepoint.
func (r *lockReleaser) rollbackTo(seq int32) (spans []keys.Span) {
	for n := len(r.segments) - 1; n >= 0 && r.segments[n].savepoint >= seq; n-- {
		spans, r.segments = append(spans, r.segments[n].locked.list()...), r.segments[:n]
	}
	r.savepoint(seq)
	return spans
}

func lockedSpans(requests []kv.Request) (spans []keys.Span) {
	for _, r := range requests {
		if kv.LockOf(r).Lock != kv.LockNone {
			spans = append(spans, r.Span())
		}
	}
	return spans
}

// releaseIgnored releases the locks in the spans that rolled-back requests have taken. After an
// error the remaining ones are held until the transaction ends, which is safe.
func (c *coordinator) releaseIgnored(t env.Task, spans []keys.Span) {
	u := kv.LockUpdate{Txn: c.txn.TxnMeta, Status: kv.Pending, IgnoredSeqs: c.txn.IgnoredSeqs}
	u.Txn.WriteTS = hlc.Timestamp{} // the other intents stay where they are
	_ = resolveInBatches(u, spans, func(requests []kv.Request, maxKeys int64) *kv.BatchResponse {
		c.s.p.Probe(rules.LocksReleasedAtSavepoint)
		header := kv.Header{Gateway: c.s.gateway, MaxKeys: maxKeys, Deadline: maxReleaseWait}
		return c.s.below.Send(t, &kv.BatchRequest{Header: header, Requests: requests})
	})
}

// resolvedPerBatch limits the size of a command that updates the locks of an open transaction.
const resolvedPerBatch = 256

// resolveInBatches applies u to all spans, in batches that fit into a command. It may append to spans.
func resolveInBatches(u kv.LockUpdate, spans []keys.Span, send func(requests []kv.Request, maxKeys int64) *kv.BatchResponse) *kv.Error {
	limit := resolvedPerBatch
	for len(spans) > 0 {
		var requests []kv.Request
		for _, u.Span = range spans[:min(len(spans), limit)] {
			requests = append(requests, kv.ResolveRequest(u, false))
		}
		br := send(requests, int64(limit))
		if br.Err != nil && br.Err.Kind == kv.BadRequest && limit > 1 {
			// The command was too large. It contains values, whose sizes the coordinator does not keep.
			limit = max(limit/4, 1)
			continue
		}
		if br.Err != nil {
			return br.Err
		}
		spans = spans[len(requests):]
		for _, r := range br.Responses {
			if rest := kv.ResumeOf(r); !rest.IsPoint() {
				spans = append(spans, rest)
			}
		}
	}
	return nil
}

// survives handles the errors after which a transaction with MixedLevels stays active, and reports
// whether err is one of them. The batch's sequence numbers are above before.
func (c *coordinator) survives(t env.Task, ba *kv.BatchRequest, err *kv.Error, before int32) bool {
	switch {
	case !c.txn.MixedLevels:
		return false
	case ba.CanRenewDeadline && err.RetryReason() == kv.RetryDeadline:
		c.s.p.Probe(rules.CommitDeadlineRenewed)
		return c.s.awaitClock(t, c.txn.WriteTS) == nil
	case ba.EndTxn() != nil:
		return false
	case goesOn(err), err.Kind == kv.Timeout && !ba.Writes(): // a late write could move an earlier intent
		if c.ignore(before); len(ba.Requests) > 1 { // other ranges may have served their parts
			c.releaseIgnored(t, lockedSpans(ba.Requests))
		}
		return true
	}
	return false
}

// SetDeadlockTimeout implements kv.StatementSender. It requires MixedLevels.
func (c *coordinator) SetDeadlockTimeout(d time.Duration) {
	if c.txn.MixedLevels {
		c.txn.DeadlockTimeout = d
	}
}

// WaitsFor implements kv.StatementSender.
func (c *coordinator) WaitsFor(t env.Task) (waits []kv.LockWaiter, err *kv.Error) {
	var spans []keys.Span
	for _, r := range c.sending {
		if r.Method() != kv.EndTxn {
			spans = append(spans, r.Span())
		}
	}
	all, err := kv.ListWaiters(t, c.s.below, spans)
	for _, w := range all {
		if w.Waiter.ID != c.txn.ID || slices.ContainsFunc(waits, func(o kv.LockWaiter) bool { return o.Blocker.ID == w.Blocker.ID }) {
			continue
		}
		br := c.s.below.Send(t, &kv.BatchRequest{Requests: []kv.Request{&kv.QueryTxnRequest{Key: w.Blocker.Key, Txn: w.Blocker}}})
		if br.Err != nil {
			return nil, br.Err
		}
		if br.Responses[0].(*kv.QueryTxnResponse).Txn.Status == kv.Pending {
			waits = append(waits, w)
		}
	}
	return waits, err
}
