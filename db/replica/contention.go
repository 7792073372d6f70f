package replica

import (
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// WaitsForTxn reports whether requests for a span wait for a transaction: for its lock, for its merge of
// the range, or for the recovery of its staged commit. That is contention, and no outage.
func (r *Replica) WaitsForTxn(span keys.Span) bool {
	isAnchoredInSpan := func(staged *kv.Txn) bool { return span.ContainsKey(staged.Key) }
	return r.frozen != nil || r.Requests().HasLockWaiter(span) || slices.ContainsFunc(r.recovering, isAnchoredInSpan)
}

// recoverStaged finds out whether a staged transaction is committed. That needs the ranges of all its writes.
func (r *Replica) recoverStaged(t env.Task, staged *kv.Txn) *kv.Error {
	r.recovering = append(r.recovering, staged)
	push := &kv.PushTxnRequest{Key: staged.Key, Pushee: staged.TxnMeta, Type: kv.PushAbort, Force: true}
	_, err := r.cfg.Requests.Transactions.PushTxn(t, push, kv.WaitError)
	i := slices.Index(r.recovering, staged)
	r.recovering = slices.Delete(r.recovering, i, i+1)
	return err
}
