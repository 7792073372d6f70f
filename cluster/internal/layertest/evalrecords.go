package layertest

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// storedTxn is what a range stores about a transaction, apart from its locks.
type storedTxn struct {
	record   *kv.Txn // immutable; nil if there is none
	poisoned bool    // the abort span has an entry
}

// recordOf returns a pending record for t.
func recordOf(t *kv.Txn) *kv.Txn {
	record := &kv.Txn{TxnMeta: t.TxnMeta, LastHeartbeat: t.LastHeartbeat, IgnoredSeqs: t.IgnoredSeqs}
	record.Sequence = 0
	return record
}

func sameRecord(a, b *kv.Txn) bool {
	return a == b || a != nil && b != nil && bytes.Equal(a.Encode(nil), b.Encode(nil))
}

func sameProgress(a, b *kv.Txn) bool {
	return a.ID == b.ID && a.Status == b.Status && a.Epoch == b.Epoch && a.WriteTS == b.WriteTS
}

func describeRecord(t *kv.Txn) string {
	if t == nil {
		return "absent"
	}
	return fmt.Sprintf("%s at %v in epoch %d (priority %d, heartbeat %v, in flight %v, locks %v, ignored %v)",
		t.Status, t.WriteTS, t.Epoch, t.Priority, t.LastHeartbeat, t.InFlight, t.LockSpans, t.IgnoredSeqs)
}

// lookup returns a copy of a transaction's record, or the record that its markers imply.
func (p *prediction) lookup(meta kv.TxnMeta) (t *kv.Txn, exists bool) {
	p.read = append(p.read, keys.TxnRecordKey(meta.Key, meta.ID))
	if record := p.stored[meta.ID[0]].record; record != nil {
		return record.Clone(), true
	}
	t, markers := recordOf(&kv.Txn{TxnMeta: meta, LastHeartbeat: meta.MinTS}), p.markers[meta.ID[0]]
	if t.WriteTS = t.WriteTS.Forward(markers.minCommit); meta.MinTS.LessEq(markers.tombstone.TS) {
		t.Status = kv.Aborted
	}
	return t, false
}

// publish announces a new state of a transaction, and stores it if keep is set. A final state
// prevents a new record. by is the transaction's ID if its coordinator has ended it.
func (p *prediction) publish(t *kv.Txn, keep bool, by kv.TxnID) {
	if p.announced = append(p.announced, t); keep {
		p.stored[t.ID[0]].record = t
	}
	if t.Status.Finalized() {
		p.forbidRecord(t, by)
	}
	if t.Status == kv.Committed {
		p.markers[t.ID[0]].committed = t.WriteTS
	}
}

func (p *prediction) forbidRecord(t *kv.Txn, by kv.TxnID) {
	m := &p.markers[t.ID[0]]
	m.tombstone = m.tombstone.Join(concurrency.ReadMark{TS: t.MinTS, Txn: by})
}

func (p *prediction) aborted(why kv.AbortReason) *kv.Error {
	p.txn.Status = kv.Aborted
	return kv.AbortedError(why, "")
}

// recordForbidden returns the error for a coordinator that cannot create its record.
func (p *prediction) recordForbidden() *kv.Error {
	if p.markers[idOf(p.txn)].tombstone.Txn == p.txn.ID {
		return p.aborted(kv.AbortReplay)
	}
	return p.aborted(kv.AbortNoRecord)
}

func (p *prediction) heartbeat(q *kv.HeartbeatTxnRequest) *kv.Error {
	t, exists := p.lookup(p.txn.TxnMeta)
	if !exists && t.Status == kv.Aborted {
		return p.recordForbidden()
	} else if !exists {
		t.LastHeartbeat, t.IgnoredSeqs = p.txn.LastHeartbeat, p.txn.IgnoredSeqs
	}
	if p.txn.MinTS.Less(t.MinTS) {
		return kv.AbortedError(kv.AbortNoRecord, "") // a copy from before the renewal
	}
	if !t.Status.Finalized() {
		t.LastHeartbeat = t.LastHeartbeat.Forward(q.Now)
		p.publish(t, true, kv.TxnID{})
	}
	if p.txn.Status = t.Status; t.Epoch == p.txn.Epoch {
		p.txn.WriteTS = p.txn.WriteTS.Forward(t.WriteTS)
	}
	return nil
}

// end predicts a commit or a rollback.
func (p *prediction) end(q *kv.EndTxnRequest, actual kv.Response) (kv.Response, *kv.Error) {
	old, exists := p.lookup(p.txn.TxnMeta)
	if old.Status == kv.Committed || old.Status != kv.Aborted && old.Epoch > p.txn.Epoch {
		return nil, refusal(kv.TransactionStatus)
	}
	if exists {
		p.txn.LastHeartbeat = p.txn.LastHeartbeat.Forward(old.LastHeartbeat)
	}
	if !q.Commit {
		return p.rollback(q, old, exists)
	}
	if err := p.checkCommit(q, old, exists); err != nil {
		return nil, err
	}
	sentAbove := old.WriteTS.Less(p.in.Batch.Txn.WriteTS)
	isStaged := old.Status == kv.Staging && old.Epoch == p.txn.Epoch && !sentAbove
	isCopy := isStaged && reflect.DeepEqual(old.InFlight, q.InFlight)
	if isStaged && !isCopy && old.WriteTS != p.txn.WriteTS {
		return nil, kv.RetryError(kv.RetrySerializable, "")
	}
	if q.Trigger != nil {
		return nil, refusal(kv.BadRequest) // see refusedTrigger
	}
	if len(q.InFlight) > 0 {
		t := recordOf(p.txn)
		p.txn.Status, t.Status, t.InFlight, t.LockSpans = kv.Staging, kv.Staging, q.InFlight, q.LockSpans
		if isCopy {
			return &kv.EndTxnResponse{StagingTS: old.WriteTS}, nil
		}
		p.publish(t, true, kv.TxnID{})
		return &kv.EndTxnResponse{StagingTS: t.WriteTS}, nil
	}
	if got, ok := actual.(*kv.EndTxnResponse); ok {
		p.onePhase = got.OnePhase && !q.Prevent1PC
	}
	p.finish(q, kv.Committed)
	return &kv.EndTxnResponse{OnePhase: p.onePhase}, nil
}

// checkCommit moves the transaction above all pushes, and returns an error if it cannot commit there.
func (p *prediction) checkCommit(q *kv.EndTxnRequest, old *kv.Txn, exists bool) *kv.Error {
	t := p.txn
	switch {
	case old.Status == kv.Aborted && exists:
		return p.aborted(kv.AbortRecordFound)
	case old.Status == kv.Aborted:
		return p.recordForbidden()
	case t.Status == kv.Staging && sameProgress(t, old):
		return nil // it is implicitly committed
	case t.Status == kv.Staging:
		return refusal(kv.TransactionStatus)
	}
	t.WriteTS = t.WriteTS.Forward(old.WriteTS).Forward(p.markers[idOf(t)].minCommit)
	if t.Isolation == kv.Serializable && t.ReadTS != t.WriteTS {
		return kv.RetryError(kv.RetrySerializable, "")
	}
	if !q.Deadline.IsEmpty() && q.Deadline.LessEq(t.WriteTS) {
		return kv.RetryError(kv.RetryDeadline, "")
	}
	return nil
}

func (p *prediction) rollback(q *kv.EndTxnRequest, old *kv.Txn, exists bool) (kv.Response, *kv.Error) {
	if old.Status == kv.Staging && old.Epoch == p.txn.Epoch {
		if !p.res.MayBeCommitted {
			p.fail("the rollback of a staging transaction does not start a recovery")
		}
		return nil, &kv.Error{Kind: kv.IndeterminateCommit, Detail: &kv.ErrorDetail{Pushee: old}}
	}
	committed, known := p.replica.CommittedAt(&p.txn.TxnMeta)
	if !exists && !committed.IsEmpty() {
		p.txn.Status, p.txn.WriteTS = kv.Committed, committed
		return &kv.EndTxnResponse{}, nil
	}
	p.finish(q, kv.Aborted)
	if !exists && !known {
		p.stored[idOf(p.txn)].record = nil // it may have committed
	}
	return &kv.EndTxnResponse{Undone: exists || known}, nil
}

// finish ends the transaction. Each of its locks is either resolved or listed in a record that stays.
func (p *prediction) finish(q *kv.EndTxnRequest, status kv.TxnStatus) {
	t := recordOf(p.txn)
	if p.txn.Status, t.Status = status, status; p.res.Effects.Finished != nil {
		t.LockSpans = p.res.Effects.Finished.LockSpans
	}
	var resolved []string
	for _, name := range append(p.data.names(), leftKey, rightKey) {
		contains := func(s keys.Span) bool { return s.ContainsKey(keys.Key(name)) }
		switch local, listed := p.data[name] != nil, slices.ContainsFunc(t.LockSpans, contains); {
		case !slices.ContainsFunc(q.LockSpans, contains):
		case local && !listed:
			resolved = append(resolved, name)
		case !listed, local && p.in.MaxCommandBytes == 0:
			p.fail("the record lists the locks %v, which is wrong for %q", t.LockSpans, name)
		}
	}
	p.resolve(kv.UpdateOf(t, keys.Span{}), resolved, q.Poison)
	p.stored[t.ID[0]].record = nil
	p.publish(t, len(t.LockSpans) > 0, t.ID)
}

// rank returns the class of a priority. Only a higher class wins a push without waiting.
func rank(priority int32) int {
	switch priority {
	case kv.MinPriority:
		return 0
	case kv.MaxPriority:
		return 2
	}
	return 1
}

func (p *prediction) push(q *kv.PushTxnRequest) (kv.Response, *kv.Error) {
	seen := q.Pushee
	seen.WriteTS = hlc.Timestamp{} // the timestamp of a lock proves nothing
	t, exists := p.lookup(seen)
	if t.Status.Finalized() {
		return &kv.PushTxnResponse{Pushee: *t}, nil
	}
	if t.Epoch < seen.Epoch {
		// The transaction has restarted, so a staged commit has failed.
		t.Status, t.InFlight, t.Epoch = kv.Pending, nil, seen.Epoch
	}
	t.Priority = max(t.Priority, q.Pushee.Priority)
	moves := q.Type == kv.PushTimestamp || q.Type == kv.PushSnapshot
	expired := t.LastHeartbeat.Forward(t.MinTS).Add(p.replica.expiration).Less(p.now)
	wins := expired || q.Force || q.Type == kv.PushSnapshot && t.Status == kv.Pending ||
		q.Type != kv.PushTouch && q.Pusher.ID != kv.TxnID{} && rank(q.Pusher.Priority) > rank(t.Priority)
	switch {
	case moves && q.PushTo.LessEq(t.WriteTS):
	case !wins:
		if waits := p.res.PushWaits != nil; waits != (p.in.Batch.WaitPolicy == kv.WaitBlock) {
			p.fail("the push of a live transaction waits: %t", waits)
		}
		return nil, &kv.Error{Kind: kv.TransactionPush, Detail: &kv.ErrorDetail{Pushee: t}}
	case t.Status == kv.Staging:
		return nil, &kv.Error{Kind: kv.IndeterminateCommit, Detail: &kv.ErrorDetail{Pushee: t}}
	case moves && !expired:
		t.WriteTS = q.PushTo
		keep := exists && q.Type == kv.PushTimestamp
		if m := &p.markers[t.ID[0]]; !keep {
			m.minCommit = m.minCommit.Forward(t.WriteTS)
		}
		p.publish(t, keep, kv.TxnID{})
	default:
		t.Status = kv.Aborted
		p.publish(t, exists, kv.TxnID{})
	}
	return &kv.PushTxnResponse{Pushee: *t}, nil
}

// recoverTxn ends only the attempt whose writes the sender has looked for.
func (p *prediction) recoverTxn(q *kv.RecoverTxnRequest) kv.Response {
	t, _ := p.lookup(q.Txn)
	if sameProgress(t, &kv.Txn{TxnMeta: q.Txn, Status: kv.Staging}) {
		if t.Status, t.InFlight = kv.Aborted, nil; q.ImplicitlyCommitted {
			t.Status = kv.Committed
		}
		if p.publish(t, true, kv.TxnID{}); !sameRecord(p.res.Effects.Finished, t) {
			p.fail("the recovered transaction's locks are not handed on for resolution")
		}
	}
	return &kv.RecoverTxnResponse{Recovered: *t}
}

func (p *prediction) collectRecord(id kv.TxnID) *kv.Error {
	switch s := &p.stored[id[0]]; {
	case s.record == nil:
	case !s.record.Status.Finalized():
		return refusal(kv.BadRequest)
	default:
		p.forbidRecord(s.record, kv.TxnID{})
		s.record = nil
	}
	return nil
}
