package batcheval

import (
	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
	"simulacrum/db/rules"
)

// chosen is the timestamp for a batch that states none: the present. But a read that has met
// locks goes no further than its uncertainty interval, which holds all that was committed
// before it came: where clients always write, the next intent lies below the present
// whenever the last one has gone, and it would wait for ever. What was collected meanwhile is
// out of reach.
func (ev *evaluation) chosen() hlc.Timestamp {
	if ba := ev.in.Batch; !ev.in.Waited || !ba.ReadsOnly() || !TellsOfKeys(ba) {
		return ev.now
	}
	limit := ev.in.Began.Add(ev.ec.Clock().MaxOffset())
	return ev.now.Backward(limit.Forward(ev.ec.GCThreshold().Next()))
}

// TellsOfKeys reports that the answer tells of what keys hold at the timestamp of reads. A
// proof that is found tells of one intent, at whatever timestamp it is asked for: no mark
// stays of it, and none is handed over with the lease.
func TellsOfKeys(ba *kv.BatchRequest) bool {
	for _, q := range ba.Requests {
		if m := q.Method(); m != kv.QueryIntent && m != kv.QueryTxn && m != kv.QueryWaiters {
			return true
		}
	}
	return false
}

// forwardPastReads moves writes above the reads of others. It does the same for the locks of a weak
// transaction, which must commit after their previous holders and see what those wrote.
func (ev *evaluation) forwardPastReads() {
	for _, q := range ev.in.Batch.Requests {
		if !q.Method().Intents() && (ev.Txn == nil || !ev.Txn.Isolation.Weak() || !kv.LockOf(q).Lock.Covers(kv.LockShared)) {
			continue
		}
		m := ev.ec.Reads().Max(q.Span())
		if !q.Span().Key.Less(keys.LocalEnd) {
			m = m.Join(concurrency.ReadMark{TS: ev.ec.PromisedClosed()})
		}
		if ev.Txn == nil {
			ev.Timestamp = m.Allows(ev.Timestamp, keys.TxnID{})
		} else if to := m.Allows(ev.Txn.WriteTS, ev.Txn.ID); ev.Txn.WriteTS.Less(to) {
			ev.probeWriteForwarded()
			ev.Txn.WriteTS = to
		}
	}
	if ev.Txn != nil && ev.Txn.ReadTS.Less(ev.Txn.WriteTS) && ev.mayForward() {
		ev.Txn.ReadTS = ev.Txn.WriteTS
	}
}

// mayForward reports that nothing depends on the transaction's read timestamp yet.
func (ev *evaluation) mayForward() bool {
	return ev.in.Batch.CanForwardReadTS && !ev.Txn.ReadTSFixed
}

// forward reports whether a retry can avoid err, and prepares it: in two phases, or at a higher
// timestamp that the lease covers. n is the number of earlier retries.
func (ev *evaluation) forward(err *kv.Error, n int) bool {
	if ev.onePhase && (err.Kind == kv.WriteTooOld || err.Kind == kv.LockConflict) {
		// In one phase a transaction's own replicated locks are known from others'.
		ev.twoPhases = true
		return true
	}
	if ev.onePhase && ev.twoPhases { // see endOnePhase
		ev.Txn.WriteTS = ev.Timestamp
		return true
	}
	to := hlc.Timestamp{}
	switch {
	case err.Kind == kv.WriteTooOld:
		to = err.Detail.ActualTS
	case err.Kind == kv.Uncertainty:
		if to = err.Detail.ValueTS.Next(); ev.Txn == nil && n > maxForwards/2 {
			to = ev.Uncertainty.GlobalLimit // one value after the other would take too long
		}
	case err.Kind == kv.TransactionRetry && err.Detail.Retry == kv.RetrySerializable && ev.Txn != nil:
		to = ev.Txn.WriteTS
	}
	if ev.Txn != nil && ev.Txn.ReadTS.Less(to) {
		to = to.Forward(ev.Txn.WriteTS) // the retry reads there, and a pushed intent may have raised it
	}
	if to.IsEmpty() || !ev.covers(to) {
		return false
	}
	if ev.Txn == nil {
		ev.least = to
		return ev.in.Batch.Timestamp.IsEmpty()
	}
	if !ev.mayForward() || to.LessEq(ev.Txn.ReadTS) {
		return false
	}
	ev.ec.Env().Probe(ProbeForwarded)
	ev.Txn.Refreshed(to)
	return true
}

// covers reports that the batch may be evaluated at ts, as far as this replica is concerned.
func (ev *evaluation) covers(ts hlc.Timestamp) bool {
	if ev.in.Follower {
		return ts.LessEq(ev.ec.Closed())
	}
	return ev.ec.LeaseCovers(ts)
}

// interval is what reads are uncertain of. What was written when this node's clock was
// past the reading that the transaction took is certainly later than its beginning; so
// is what was written after the lease began, and after a range was taken in, but of what
// was written before, the local timestamps are those of other clocks.
func (ev *evaluation) interval() mvcc.Uncertainty {
	limit, local := ev.Timestamp, ev.now
	switch {
	case refreshes(ev.in.Batch): // what was read is looked at again, and nothing beyond the timestamp
	case ev.Txn != nil:
		limit = ev.Txn.GlobalLimit
		local, _ = ev.Txn.ObservedAt(ev.ec.NodeID())
	case ev.in.Batch.Timestamp.IsEmpty():
		limit = ev.in.Began.Add(ev.ec.Clock().MaxOffset())
	}
	if limit.LessEq(ev.Timestamp) {
		return mvcc.Uncertainty{}
	}
	if ev.in.Follower {
		return mvcc.Uncertainty{GlobalLimit: limit} // whose clock was in charge is not known here
	}
	if merged := ev.ec.Observable(); local.Less(merged) && ev.ec.Lease().Start.Less(merged) {
		ev.ec.Env().Probe(rules.UncertaintyWidenedByMerge)
	}
	return mvcc.Uncertainty{GlobalLimit: limit, LocalLimit: local.Forward(ev.ec.Lease().Start).Forward(ev.ec.Observable()).Backward(limit)}
}

// refreshes reports that the batch asks whether its transaction's reads still hold.
func refreshes(ba *kv.BatchRequest) bool {
	m := ba.Requests[0].Method()
	return m == kv.Refresh || m == kv.RefreshRange
}

// writtenAt is the timestamp by which the command is judged: that of the versions, if
// clients' versions are among what it writes.
func (ev *evaluation) writtenAt() hlc.Timestamp {
	for _, q := range ev.in.Batch.Requests {
		if q.Method().Intents() && !q.Span().Key.Less(keys.LocalEnd) {
			if ev.Txn != nil {
				return ev.Txn.WriteTS
			}
			return ev.Timestamp
		}
	}
	return ev.now.Forward(ev.ec.PromisedClosed().Next()) // the range may be closed ahead of the present
}
