package batcheval

import (
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
)

// heartbeatTxn creates a transaction's record or extends its life. It refuses a late copy of a batch from before the
// coordinator renewed its MinTS, because other requests may treat an intent with the old MinTS as aborted.
func (ev *evaluation) heartbeatTxn(q *kv.HeartbeatTxnRequest) (kv.Response, error) {
	txn := ev.Txn
	rec, err := ev.record(q.Key, txn.ID)
	if err != nil {
		return nil, err
	}
	if rec == nil {
		if e := ev.canCreate(q.Key, &txn.TxnMeta); e != nil {
			txn.Status = kv.Aborted
			return nil, e
		}
		made := *txn
		made.Status, made.InFlight, made.LockSpans = kv.Pending, nil, nil
		made.WriteTS = made.WriteTS.Forward(ev.ec.Reads().MinCommit(q.Key, txn.ID))
		rec = &made
	}
	if txn.MinTS.Less(rec.MinTS) {
		return nil, kv.AbortedError(kv.AbortNoRecord, "its record has a later MinTS")
	}
	if !rec.Status.Finalized() {
		rec.LastHeartbeat = rec.LastHeartbeat.Forward(q.Now)
		ev.putRecord(q.Key, rec) // one that is staging stays so
	}
	txn.Status, txn.LastHeartbeat = rec.Status, rec.LastHeartbeat
	if rec.Epoch == txn.Epoch {
		txn.WriteTS = txn.WriteTS.Forward(rec.WriteTS)
	}
	return &kv.HeartbeatTxnResponse{}, nil
}

// belongsToStagedCommit reports whether the record is staging, and the batch may be another attempt of the
// same commit. A coordinator that has given that commit up sends a higher timestamp or epoch.
func (ev *evaluation) belongsToStagedCommit(rec *kv.Txn) bool {
	if rec == nil || rec.Status != kv.Staging {
		return false
	}
	sent := ev.in.Batch.Txn
	return rec.Epoch == sent.Epoch && sent.WriteTS.LessEq(rec.WriteTS)
}

// checkStagedTimestamp returns an error if a commit would move one that may have been acknowledged. Attempts
// of one commit differ if the router has divided them differently: the undivided one is explicit, and
// may have been forwarded.
func (ev *evaluation) checkStagedTimestamp(q *kv.EndTxnRequest, rec *kv.Txn) *kv.Error {
	if ev.belongsToStagedCommit(rec) && rec.WriteTS.Less(ev.Txn.WriteTS) && !ev.isStagedAlready(q, rec) {
		return kv.RetryError(kv.RetrySerializable, "staged at %s, written at %s", rec.WriteTS, ev.Txn.WriteTS)
	}
	return nil
}

// isStagedAlready reports whether a parallel commit is a copy of the one that wrote the record. The
// writes of a copy may have been forwarded. It must not move the record, because the commit may have been
// acknowledged, and later reads must see it.
func (ev *evaluation) isStagedAlready(q *kv.EndTxnRequest, rec *kv.Txn) bool {
	return ev.belongsToStagedCommit(rec) &&
		slices.EqualFunc(rec.InFlight, q.InFlight, func(a, b kv.SequencedWrite) bool { return a.Sequence == b.Sequence && a.Key.Equal(b.Key) })
}

// endTxn commits, stages or rolls back a transaction. No late attempt of a parallel commit changes its timestamp.
func (ev *evaluation) endTxn(q *kv.EndTxnRequest) (kv.Response, error) {
	if ev.onePhase {
		return ev.endOnePhase(q)
	}
	txn := ev.Txn
	rec, err := ev.record(q.Key, txn.ID)
	if err != nil {
		return nil, err
	}
	if e := ev.mayEnd(q, rec); e != nil {
		return nil, e
	}
	if !q.Commit {
		return ev.rollback(q, rec)
	}
	if ev.in.Batch.Txn.Status == kv.Staging {
		// All writes were proven at the timestamp that the record has.
		txn.Status = kv.Committed
		return &kv.EndTxnResponse{}, ev.finalize(q, rec)
	}
	if rec != nil {
		txn.WriteTS = txn.WriteTS.Forward(rec.WriteTS)
	}
	if e := ev.mayCommit(q, rec); e != nil {
		return nil, e
	}
	if len(q.InFlight) > 0 {
		txn.Status = kv.Staging
		if ev.isStagedAlready(q, rec) {
			return &kv.EndTxnResponse{StagingTS: rec.WriteTS}, nil
		}
		staged := *txn
		staged.InFlight, staged.LockSpans = q.InFlight, q.LockSpans
		if rec != nil {
			staged.LastHeartbeat = staged.LastHeartbeat.Forward(rec.LastHeartbeat)
		}
		ev.putRecord(q.Key, &staged)
		return &kv.EndTxnResponse{StagingTS: txn.WriteTS}, nil
	}
	txn.Status = kv.Committed
	if err = ev.finalize(q, rec); err == nil && q.Trigger != nil {
		err = ev.trigger(q.Trigger)
	}
	if err != nil {
		// The coordinator hears of the status with the error: it would not roll back what is
		// committed, and the locks would stand until they expire (internal/tools/mutants/bugs/refused-and-kept.patch).
		txn.Status = kv.Pending
	}
	return &kv.EndTxnResponse{}, err
}

// rollback ends the transaction without effect, unless it is known that it was committed, and that its record is gone.
func (ev *evaluation) rollback(q *kv.EndTxnRequest, rec *kv.Txn) (kv.Response, error) {
	txn, undone := ev.Txn, true
	if rec == nil {
		var at hlc.Timestamp
		if at, undone = ev.ec.CommittedAt(&txn.TxnMeta); !at.IsEmpty() {
			txn.Status, txn.WriteTS = kv.Committed, at
			return &kv.EndTxnResponse{}, nil
		}
	}
	txn.Status = kv.Aborted
	return &kv.EndTxnResponse{Undone: undone}, ev.finalize(q, rec)
}

// mayEnd judges by the state of the record whether the transaction may be ended so.
func (ev *evaluation) mayEnd(q *kv.EndTxnRequest, rec *kv.Txn) *kv.Error {
	txn := ev.Txn
	status := func(format string, args ...any) *kv.Error {
		ev.ec.Env().Probe(rules.EndTxnRefused)
		e := kv.Errorf(kv.TransactionStatus, format, args...)
		e.Detail = &kv.ErrorDetail{Pushee: rec}
		return e
	}
	staged := ev.in.Batch.Txn.Status == kv.Staging && q.Commit
	switch {
	case rec == nil && q.Commit:
		if e := ev.canCreate(q.Key, &txn.TxnMeta); e != nil {
			txn.Status = kv.Aborted
			return e
		}
		if staged {
			return status("its record is gone")
		}
	case rec == nil:
	case rec.Status == kv.Committed:
		return status("it is committed already")
	case rec.Status == kv.Aborted && q.Commit:
		ev.ec.Env().Probe(rules.EndTxnRefused)
		txn.Status = kv.Aborted
		return kv.AbortedError(kv.AbortRecordFound, "")
	case rec.Status == kv.Aborted: // its locks may still be there
	case rec.Epoch > txn.Epoch:
		return status("it is in epoch %d", rec.Epoch)
	case rec.Status == kv.Staging && rec.Epoch == txn.Epoch && !q.Commit:
		ev.ec.Env().Probe(ProbeRollbackStaging)
		ev.MayBeCommitted = true
		e := kv.Errorf(kv.IndeterminateCommit, "it may be committed")
		e.Detail = &kv.ErrorDetail{Pushee: rec}
		return e
	case staged && (rec.Status != kv.Staging || rec.Epoch != txn.Epoch || rec.WriteTS != txn.WriteTS):
		return status("its record has moved on")
	}
	return nil
}

// mayCommit applies the pushes of the transaction, and checks its deadline and its staged timestamp. A
// serializable transaction must also have read at its commit timestamp.
func (ev *evaluation) mayCommit(q *kv.EndTxnRequest, rec *kv.Txn) *kv.Error {
	txn := ev.Txn
	txn.WriteTS = txn.WriteTS.Forward(ev.ec.Reads().MinCommit(q.Key, txn.ID))
	switch {
	case txn.ReadTS != txn.WriteTS && !txn.Isolation.Weak():
		return kv.RetryError(kv.RetrySerializable, "read at %s, written at %s", txn.ReadTS, txn.WriteTS)
	case !q.Deadline.IsEmpty() && q.Deadline.LessEq(txn.WriteTS):
		return kv.RetryError(kv.RetryDeadline, "written at %s, deadline %s", txn.WriteTS, q.Deadline)
	}
	return ev.checkStagedTimestamp(q, rec)
}

// resolvedAtEnd is how many locks are resolved in the command that ends their transaction. A command has a limited size, and
// everything else in the range waits for it: the locks of a large transaction are left to its record.
const resolvedAtEnd = 1000

// finalize ends the transaction, and resolves its locks in this range in the same command. It keeps
// a record only if other locks remain and the outcome is certain.
func (ev *evaluation) finalize(q *kv.EndTxnRequest, rec *kv.Txn) error {
	over := *ev.Txn
	over.InFlight, over.LockSpans = nil, nil
	if rec != nil {
		over.LastHeartbeat = over.LastHeartbeat.Forward(rec.LastHeartbeat)
	}
	changed, most := int64(0), int64(resolvedAtEnd)
	if limit := ev.in.MaxCommandBytes; limit > 0 {
		const bytesPerLock = 4 << 10 // resolving may rewrite the value, and other writes share the command
		most = min(most, max(limit/bytesPerLock, 1))
	}
	d := ev.ec.Desc()
	if t := q.Trigger; t != nil && t.Merge != nil {
		d, most = &t.Merge.Left, 0 // what is to be resolved on the right side is here with the commit
	}
	for _, s := range q.LockSpans {
		here, ok, rest := intersect(d, s)
		over.LockSpans = append(over.LockSpans, rest...)
		if !ok {
			continue
		}
		if most > 0 && changed >= most {
			over.LockSpans = append(over.LockSpans, here)
			continue
		}
		n, left, err := ev.resolveSome(kv.UpdateOf(&over, here), max(most-changed, 0))
		if err != nil {
			return err
		}
		changed += n
		if !left.IsPoint() {
			over.LockSpans = append(over.LockSpans, left)
		}
	}
	if over.Status == kv.Aborted {
		if err := ev.noteAbort(&over.TxnMeta, q.Poison, changed > 0); err != nil {
			return err
		}
	}
	if len(over.LockSpans) > 0 {
		ev.Effects.Finished = &over
	}
	if len(over.LockSpans) > 0 && ev.isOutcomeCertain(rec) {
		ev.putRecord(q.Key, &over)
	} else {
		if rec != nil {
			ev.dropRecord(q.Key, over.ID)
		}
		ev.Effects.Heard = append(ev.Effects.Heard, &over)
	}
	over.Key = q.Key
	ev.Effects.Tombstones = append(ev.Effects.Tombstones, Tombstone{Txn: over.TxnMeta, By: over.ID})
	return nil
}

// isOutcomeCertain reports whether the final status of the transaction is its true outcome. A rollback
// without a record may follow a commit that the leaseholder has forgotten. If it stored an aborted
// record, its retry would find that, and report to the client that the commit had no effect.
func (ev *evaluation) isOutcomeCertain(rec *kv.Txn) bool {
	if rec != nil || ev.Txn.Status == kv.Committed {
		return true
	}
	_, known := ev.ec.CommittedAt(&ev.Txn.TxnMeta)
	return known
}

// mayBeOnePhase reports whether the batch is a whole transaction within the range, so that
// it needs neither intents nor a record.
func (ev *evaluation) mayBeOnePhase() bool {
	if ev.Txn == nil || ev.Txn.Epoch > 0 || ev.Txn.ReadTS != ev.Txn.WriteTS || !ev.in.Batch.IsCompleteTxn() {
		return false
	}
	for _, s := range ev.in.Batch.EndTxn().LockSpans {
		if _, ok, rest := intersect(ev.ec.Desc(), s); !ok || len(rest) > 0 {
			return false
		}
	}
	return !hidesOwnWrite(ev.in.Batch.Requests)
}

// hidesOwnWrite reports whether a read must not see an earlier write of its batch, as after
// kv.TxnHandle.Step. Only an intent has the sequence number by which a read can skip it.
func hidesOwnWrite(requests []kv.Request) bool {
	var written int32
	for _, q := range requests {
		if q.Method().Intents() {
			written = q.Seq()
		} else if q.Method().ReadsOnly() && q.Seq() < written {
			return true
		}
	}
	return false
}

// endOnePhase commits a transaction whose versions are in the same command, unless it was pushed
// above them or is staged below them. It leaves a marker that refuses a replay of the batch.
func (ev *evaluation) endOnePhase(q *kv.EndTxnRequest) (kv.Response, error) {
	txn := ev.Txn
	rec, err := ev.record(q.Key, txn.ID)
	if err != nil {
		return nil, err
	}
	if e := ev.mayEnd(q, rec); e != nil {
		return nil, e
	}
	if rec != nil {
		txn.WriteTS = txn.WriteTS.Forward(rec.WriteTS)
	}
	if e := ev.mayCommit(q, rec); e != nil {
		return nil, e
	}
	if txn.WriteTS != ev.Timestamp {
		// A weak transaction may commit at the higher timestamp, but must write its versions there.
		ev.twoPhases = true
		return nil, kv.RetryError(kv.RetrySerializable, "written at %s, pushed to %s", ev.Timestamp, txn.WriteTS)
	}
	txn.Status = kv.Committed
	for _, s := range q.LockSpans {
		if ev.writes(s) { // no intent, but perhaps the lock of an earlier read, in memory
			ev.Effects.update(kv.UpdateOf(txn, s))
		} else if _, err := ev.resolve(kv.UpdateOf(txn, s)); err != nil {
			return nil, err
		}
	}
	if rec != nil {
		ev.dropRecord(q.Key, txn.ID)
	}
	ev.ec.Env().Probe(ProbeOnePhase)
	over := *txn
	over.Key = q.Key
	ev.Effects.Heard = append(ev.Effects.Heard, &over)
	ev.Effects.Tombstones = append(ev.Effects.Tombstones, Tombstone{Txn: over.TxnMeta, By: over.ID})
	return &kv.EndTxnResponse{OnePhase: true}, nil
}

// writes reports that s is a point that a request of the batch writes.
func (ev *evaluation) writes(s keys.Span) bool {
	for _, q := range ev.in.Batch.Requests {
		if q.Method().Intents() && s.IsPoint() && q.Span().Equal(s) {
			return true
		}
	}
	return false
}
