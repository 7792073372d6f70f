package layertest

import (
	"bytes"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/mvcc"
)

// clientError returns the error that a client receives for an outcome of MVCC, or nil.
func (o outcome) clientError() *kv.Error {
	switch o.what {
	case "locked":
		return refusal(kv.LockConflict)
	case "too old":
		return &kv.Error{Kind: kv.WriteTooOld, Detail: &kv.ErrorDetail{ActualTS: o.ts.Next()}}
	case "uncertain":
		return &kv.Error{Kind: kv.Uncertainty, Detail: &kv.ErrorDetail{ValueTS: o.ts}}
	case "stale", "sequence":
		return refusal(kv.TransactionStatus)
	case "failed":
		return refusal(kv.ConditionFailed)
	case "changed":
		return kv.RetryError(kv.RetrySerializable, "")
	}
	return nil
}

// noteRead records that the result depends on the keys of s.
func (p *prediction) noteRead(s keys.Span) {
	for _, name := range p.data.within(s) {
		p.read = append(p.read, keys.Key(name))
	}
}

func (p *prediction) readOptions(q kv.Request) mvcc.ReadOptions {
	policy := p.in.Batch.WaitPolicy
	o := mvcc.ReadOptions{Txn: p.txn, Uncertainty: p.uncertainty(), Committed: policy.IgnoresLocks(), Provisional: policy == kv.WaitProvisional}
	if lock := kv.LockOf(q).Lock; p.txn != nil && lock != kv.LockNone {
		o.Lock, o.FailOnMoreRecent, o.SkipLocked = lock, true, policy == kv.WaitSkip
	}
	return o
}

// lock takes the row lock that a read requests, if any, on a key that it returns.
func (p *prediction) lock(k keys.Key, l kv.Locking) *kv.Error {
	if p.txn == nil || rowLockRank(l.Lock) == 0 {
		return nil
	}
	if p.txn.MixedLevels {
		p.txn.Sequence = p.in.Batch.Txn.Sequence // a rollback of the statement must release the lock
	}
	if p.acquired = append(p.acquired, k); l.Durability != kv.Replicated {
		return nil
	}
	return p.data[string(k)].lock(p.txn, l.Lock).clientError()
}

func (p *prediction) get(q *kv.GetRequest) (kv.Response, *kv.Error) {
	p.noteRead(q.Span())
	o := p.readOptions(q)
	v, out := p.data[string(q.Key)].read(p.ts, o)
	switch {
	case o.SkipLocked && (out.what == "locked" || v.Exists && string(q.Key) == p.replica.memoryLock):
		return &kv.GetResponse{}, nil
	case !v.Exists:
		return &kv.GetResponse{Timestamp: v.Timestamp}, out.clientError()
	}
	return &kv.GetResponse{Value: v.Bytes, Exists: true, Timestamp: v.Timestamp}, p.lock(q.Key, q.Locking)
}

// remaining returns what is left of the batch's limits; ok is false if a limit has been reached.
func (p *prediction) remaining() (l mvcc.Limit, ok bool) {
	ba := p.in.Batch
	l = mvcc.Limit{Keys: max(0, ba.MaxKeys-p.used.Keys), Bytes: max(0, ba.MaxBytes-p.used.Bytes)}
	return l, !p.paused && (ba.MaxKeys == 0 || l.Keys > 0) && (ba.MaxBytes == 0 || l.Bytes > 0)
}

func (p *prediction) scan(q kv.Request, reverse bool) ([]kv.KeyValue, keys.Span, *kv.Error) {
	limit, ok := p.remaining()
	if !ok {
		return nil, q.Span(), nil
	}
	p.noteRead(q.Span())
	o := p.readOptions(q)
	if o.SkipLocked {
		o.Skips = memoryLock(p.replica.memoryLock)
	}
	rows, resume, out := p.data.scan(q.Span(), reverse, p.ts, limit, o)
	err := out.clientError()
	for i := 0; i < len(rows) && err == nil; i++ {
		p.used.Keys++
		p.used.Bytes += int64(len(rows[i].Key) + len(rows[i].Value))
		err = p.lock(rows[i].Key, kv.LockOf(q))
	}
	p.paused = resume.Key != nil
	return rows, resume, err
}

// memoryLock is the one key that is locked in the lock table. It implements mvcc.SkipTracker.
type memoryLock string

func (l memoryLock) LockedInMemory(k keys.Key, _ kv.LockStrength) bool { return string(k) == string(l) }
func (memoryLock) NoteSkipped([]kv.Lock)                               {}

// prior returns the value that the current request overwrites. A replay sees the same one.
func (p *prediction) prior(key keys.Key) mvcc.Value {
	before := p.txn.Clone()
	if before != nil {
		before.Sequence--
	}
	v, _ := p.data[string(key)].read(hlc.Max, mvcc.ReadOptions{Txn: before})
	return v
}

func (p *prediction) write(k keys.Key, op operation) *kv.Error {
	out := p.data[string(k)].write(p.txn, p.ts, p.now, &op)
	if out.what == "failed" && op.kind == "increment" {
		return refusal(kv.BadRequest)
	}
	if out.what == "ok" {
		p.noteIntent(k)
	}
	return out.clientError()
}

// noteIntent records a write. A transaction cannot commit below an intent that was pushed.
func (p *prediction) noteIntent(k keys.Key) {
	if p.txn != nil {
		p.acquired = append(p.acquired, k)
		p.txn.WriteTS = p.txn.WriteTS.Forward(p.data[string(k)].intent.ts)
	}
}

func (p *prediction) deleteRange(q *kv.DeleteRangeRequest) (kv.Response, *kv.Error) {
	limit, ok := p.remaining()
	if !ok {
		return &kv.DeleteRangeResponse{Resume: q.Span()}, nil
	}
	p.noteRead(q.Span())
	rows, resume, out := p.data.deleteRange(p.txn, q.Span(), p.ts, p.now, limit.Keys)
	for i := 0; i < len(rows) && out.what == "ok"; i++ {
		p.used.Keys++
		p.noteIntent(rows[i].Key)
	}
	return &kv.DeleteRangeResponse{Count: int64(len(rows)), Resume: resume}, out.clientError()
}

func (p *prediction) refresh(s keys.Span, from hlc.Timestamp) *kv.Error {
	p.noteRead(s)
	return p.data.refresh(s, from, p.ts, idOf(p.txn), nil).clientError()
}

func (p *prediction) queryIntent(q *kv.QueryIntentRequest) (kv.Response, *kv.Error) {
	p.noteRead(q.Span())
	intent := p.data[string(q.Key)].query(&q.Txn)
	if intent.Found && idOf(p.txn) == q.Txn.ID[0] {
		intent.Proven, p.txn.WriteTS = true, p.txn.WriteTS.Forward(intent.At)
	}
	if !intent.Proven && q.ErrorIfMissing {
		return nil, refusal(kv.IntentMissing)
	}
	return &kv.QueryIntentResponse{Found: intent.Proven}, nil
}

// resolve applies u to the named keys and to the abort span, and returns the number of changed keys.
// A pending update by the transaction itself is a fence.
func (p *prediction) resolve(u kv.LockUpdate, names []string, poison bool) (changed int64) {
	isFence := u.Status == kv.Pending && idOf(p.txn) == u.Txn.ID[0]
	for _, name := range names {
		before := p.data[name].clone()
		p.data[name].resolve(u)
		if isFence {
			// An abandoned write may have moved the intent already, and the commit must not be below it.
			p.txn.WriteTS = p.txn.WriteTS.Forward(p.data[name].fence(p.txn))
		}
		if !before.equal(p.data[name]) {
			changed++
		}
		u.Span = keys.Span{Key: keys.Key(name)}
		p.resolved = append(p.resolved, u)
	}
	if s := &p.stored[u.Txn.ID[0]]; u.Status == kv.Aborted {
		s.poisoned = poison && (s.poisoned || changed > 0)
	}
	return changed
}

// resolveRange accepts any resume span that follows exactly as many changed keys as the limit allows.
func (p *prediction) resolveRange(q *kv.ResolveIntentRangeRequest, actual kv.Response) kv.Response {
	limit, ok := p.remaining()
	if !ok {
		return &kv.ResolveIntentRangeResponse{Resume: q.Span()}
	}
	done, want := q.Span(), &kv.ResolveIntentRangeResponse{}
	if got, ok := actual.(*kv.ResolveIntentRangeResponse); ok && got.Resume.Key != nil && limit.Keys > 0 {
		done.EndKey, want.Resume = got.Resume.Key, keys.Span{Key: got.Resume.Key, EndKey: q.EndKey}
	}
	want.Count = p.resolve(q.Update(), p.data.within(done), q.Poison)
	if p.used.Keys += want.Count; limit.Keys > 0 && want.Count > limit.Keys || want.Resume.Key != nil && want.Count < limit.Keys {
		p.fail("%d keys are resolved with a limit of %d, and the rest is %v", want.Count, limit.Keys, want.Resume)
	}
	return want
}

func (p *prediction) backfill(q *kv.BackfillRequest) kv.Response {
	want := &kv.BackfillResponse{}
	for _, e := range q.Entries {
		k := p.data[string(e.Key)]
		if k.equal(&modelKey{}) {
			k.write(nil, p.ts, p.now, &operation{kind: "put", value: e.Value})
		}
		if v := k.newest(); k.intent != nil || len(k.locks) > 0 || !v.Exists || !bytes.Equal(v.Bytes, e.Value) {
			want.Skipped = append(want.Skipped, e.Key)
		}
	}
	return want
}

func (p *prediction) clearRange(q *kv.ClearRangeRequest) (kv.Response, *kv.Error) {
	want := &kv.ClearRangeResponse{}
	for _, name := range p.data.within(q.Span()) {
		k := p.data[name]
		if k.intent != nil || len(k.locks) > 0 {
			return nil, refusal(kv.LockConflict)
		}
		if p.threshold.Less(k.newest().Timestamp) {
			return nil, refusal(kv.BadRequest)
		}
		want.Count += int64(min(1, len(k.versions)))
		k.versions = nil
	}
	return want, nil
}

// collect removes garbage below the threshold that was in force before the request.
func (p *prediction) collect(q *kv.GCRequest) *kv.Error {
	for _, k := range q.Keys {
		if _, id, ok := keys.DecodeAbortSpanKey(k.Key); ok {
			p.stored[id[0]].poisoned = false
		} else if _, id, ok := keys.DecodeTxnRecordKey(k.Key); ok {
			if err := p.collectRecord(id); err != nil {
				return err
			}
		} else if p.threshold.Less(k.Timestamp) {
			return refusal(kv.BadRequest)
		} else {
			p.data[string(k.Key)].collect(k.Timestamp)
		}
	}
	p.threshold = p.threshold.Forward(q.Threshold)
	return nil
}
