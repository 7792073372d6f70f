package invariants

import (
	"fmt"

	"simulacrum/db/batcheval"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

var _ replica.ResponseObserver = (*Watcher)(nil)

// Evaluated implements replica.ResponseObserver. The other checks of reads use the spans that the replica
// reports, which are wrong whenever those in its timestamp cache are.
func (w *Watcher) Evaluated(r *replica.Replica, ba *kv.BatchRequest, res *batcheval.Result) {
	if w.Narrator != nil {
		w.Narrator.Evaluated(r, ba, res)
	}
	w.broken(r, checkResponse(ba, res, r.CachedRead))
	if !res.Batch.Empty() {
		w.checkWriteIsLatched(r, ba)
	}
	if res.Merge != nil {
		w.checkMergeReady(r, &res.Merge.MergeTrigger)
	}
}

// checkResponse returns the promise of a response that the leaseholder does not keep, or "".
func checkResponse(ba *kv.BatchRequest, res *batcheval.Result, cached func(keys.Span) (hlc.Timestamp, bool)) string {
	for i, q := range ba.Requests {
		switch q := q.(type) {
		case *kv.EndTxnRequest:
			if q.Commit && !q.Deadline.IsEmpty() && q.Deadline.LessEq(res.Txn.WriteTS) {
				return fmt.Sprintf("%s commits at %s, but its deadline is %s", kv.FormatTxnID(res.Txn.ID), res.Txn.WriteTS, q.Deadline)
			}
		case *kv.QueryIntentRequest:
			if res.Responses[i].(*kv.QueryIntentResponse).Found || ba.WaitPolicy.IgnoresLocks() {
				continue
			}
			if ts, ok := cached(q.Span()); ok && ts.Less(q.Txn.WriteTS) {
				return fmt.Sprintf("%s has no intent at %s, but the timestamp cache allows one above %s", q.Key, q.Txn.WriteTS, ts)
			}
		case *kv.GetRequest, *kv.RefreshRequest:
			if get, ok := q.(*kv.GetRequest); ba.WaitPolicy.IgnoresLocks() || ok && get.Row != nil {
				continue
			}
			if ts, ok := cached(q.Span()); ok && ts.Less(res.Timestamp) {
				return fmt.Sprintf("%s has read %s at %s, but the timestamp cache has only %s", q.Method(), q.Span(), res.Timestamp, ts)
			}
		case *kv.ScanRequest, *kv.ReverseScanRequest, *kv.DeleteRangeRequest, *kv.RefreshRangeRequest:
			read := spanRead(q, kv.ResumeOf(res.Responses[i]))
			if ba.WaitPolicy.IgnoresLocks() || !read.Key.Less(read.EndKey) {
				continue
			}
			for _, k := range [...]keys.Key{read.Key, keyBelow(read.EndKey)} {
				if ts, ok := cached(keys.Span{Key: k}); ok && read.ContainsKey(k) && ts.Less(res.Timestamp) {
					return fmt.Sprintf("%s has read %s at %s, but the timestamp cache has only %s for %s", q.Method(), read, res.Timestamp, ts, k)
				}
			}
		}
	}
	return ""
}

// spanRead returns the part of a request's span that its client will not ask for again.
func spanRead(q kv.Request, resume keys.Span) keys.Span {
	switch s := q.Span(); {
	case resume.IsPoint():
		return s
	case s.Key.Less(resume.Key):
		return keys.Span{Key: s.Key, EndKey: resume.Key}
	default:
		return keys.Span{Key: resume.EndKey, EndKey: s.EndKey}
	}
}

// keyBelow returns a key just below k, which must not be empty.
func keyBelow(k keys.Key) keys.Key {
	n := len(k) - 1
	if k[n] == 0 {
		return k[:n]
	}
	return append(k[:n:n], k[n]-1, 0xff)
}
