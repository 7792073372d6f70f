package kvclient

import (
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// A transaction abandons a write if it continues after the write has failed, or rolls the write back
// before it is proven. A late copy of such a write can still execute. Its value is ignored, but it
// may move the intent of an earlier write above the commit timestamp, and that write would be lost.
// So a commit first fences these intents: see mvcc.Writer.ResolveIntent.

// maxSearchedSpans limits the linear search of the footprint. A larger transaction fences all its
// abandoned writes, which adds little to its cost.
const maxSearchedSpans = 64

// noteFailedWrites abandons the writes of a failed batch. It must precede their addition to the footprint.
func (l *pipeliner) noteFailedWrites(requests []kv.Request) {
	for _, r := range requests {
		if r.Method().Intents() && (l.overlapsInFlight(r) || l.mayHaveLocked(r.Span())) {
			l.abandon(r.Span())
		}
	}
}

// mayHaveLocked reports whether the footprint may overlap a span.
func (l *pipeliner) mayHaveLocked(s keys.Span) bool {
	return len(l.footprint.spans) > maxSearchedSpans || slices.ContainsFunc(l.footprint.spans, s.Overlaps)
}

func (l *pipeliner) abandon(s keys.Span) { l.abandoned.add(s, l.c.s.set.lockSpanBytes) }

// fence protects the earlier intents at the keys of abandoned writes. It forwards the transaction of
// the commit to any intent that has moved already. It returns nil, or the response of a failure.
func (l *pipeliner) fence(t env.Task, commit *kv.BatchRequest) *kv.BatchResponse {
	// A fence does not protect an intent that is written later.
	for len(l.inFlight) > 0 {
		if br := l.proveSome(t, commit); br.Err != nil {
			return br
		}
	}
	update := kv.LockUpdate{Txn: commit.Txn.TxnMeta, Status: kv.Pending}
	update.Txn.WriteTS = hlc.Timestamp{} // the intents stay where they are
	var br *kv.BatchResponse
	err := resolveInBatches(update, slices.Clone(l.abandoned.list()), func(requests []kv.Request, maxKeys int64) *kv.BatchResponse {
		ba := with(commit, requests)
		ba.MaxKeys, ba.MaxBytes = maxKeys, 0
		br = l.next.Send(t, ba)
		if br.Err != nil {
			br.Err = l.failed(nil, requests, br.Err)
		}
		commit.Txn.Update(br.Txn)
		return br
	})
	if err != nil {
		return br
	}
	l.abandoned.clear()
	return nil
}

// provesOrFences reports whether a batch only queries or updates intents. Such a batch waits for no lock.
func provesOrFences(ba *kv.BatchRequest) bool {
	return !slices.ContainsFunc(ba.Requests, func(r kv.Request) bool {
		return r.Method() != kv.QueryIntent && r.Method() != kv.ResolveIntent && r.Method() != kv.ResolveIntentRange
	})
}
