package adversary

import (
	"fmt"
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// replay executes one attempt on the committed versions, and compares the responses.
type replay struct {
	*model
	*attempt
	// atCommit makes a serializable attempt read at its commit timestamp. Only then are the conditions and
	// results of point writes checked, because the intents that protect them vanish in an abort.
	atCommit bool

	writes []write
	index  int // of the current batch
	ts     hlc.Timestamp
	rows   int64 // that the current batch has returned or deleted
	err    error
}

type write struct {
	key   keys.Key
	value int64
	batch int
}

// The kinds of violations. Each becomes a signature, and so omits the attempt and the request, of which
// one bug reaches many.
const (
	wrongData   = "a response does not follow from the committed versions"
	staleRead   = "a read has missed an acknowledged write"
	lostLock    = "a locked key was written"
	outOfBounds = "a response does not keep to the bounds of its request"
)

// replayError describes the first response that a replay contradicts.
type replayError struct{ kind, details string }

func (e replayError) Error() string { return e.details }

// fail records a violation, unless there is one.
func (r *replay) fail(kind, format string, args ...any) {
	if r.err == nil {
		r.err = replayError{kind, fmt.Sprintf("%s, in batch %d: %s", fmt.Sprintf(format, args...), r.index, r.batches[r.index])}
	}
}

func (r *replay) run() error {
	for ; r.index < len(r.batches); r.index++ {
		b := r.batches[r.index]
		if r.ts, r.rows = b.readTS, 0; r.atCommit && !r.txn.Isolation.Weak() {
			r.ts = r.commitTS
		}
		switch {
		case b.responses != nil:
			for i, q := range b.requests {
				r.execute(b, q, b.responses[i])
			}
			r.checkLimits(b)
		case b.err != nil && b.err.Kind == kv.ConditionFailed:
			r.checkFailedCondition(b)
		case r.atCommit && r.index == len(r.batches)-1: // its response was lost
			for _, q := range b.requests {
				r.execute(b, q, nil)
			}
		}
	}
	return r.err
}

// ownWrite returns the attempt's last write of a key in its first batches that has not been rolled back.
func (r *replay) ownWrite(k keys.Key, batches int) (value int64, ok bool) {
	for _, w := range slices.Backward(r.writes) {
		if undone := r.batches[w.batch].undoneAt; w.key.Equal(k) && w.batch < batches && (undone == 0 || r.index < undone) {
			return w.value, true
		}
	}
	return 0, false
}

// read returns the value that the current batch must find.
func (r *replay) read(k keys.Key, batches int) int64 {
	if value, ok := r.ownWrite(k, batches); ok {
		return value
	}
	below, above := r.splitAt(k, r.ts)
	for _, v := range above {
		// Weak snapshots include only the commits that were published to the timestamp oracle.
		if w := v.source; w != nil && w.acknowledged != 0 && w.acknowledged < r.began && (!r.txn.Isolation.Weak() || w.txn.MixedLevels) {
			r.fail(fmt.Sprintf("%s (event %d)", staleRead, w.acknowledged), "it missed the version of %s at %s, which was acknowledged before it began", k, v.ts)
		}
	}
	for _, v := range slices.Backward(below) {
		if !r.wrote(v) {
			return v.value
		}
	}
	return 0
}

// wrote reports whether v, a version of a key that the attempt accesses, comes from its own transaction.
func (r *replay) wrote(v *version) bool {
	if r.plain() {
		return v.ts == r.commitTS && r.batches[0].requests[0].Method().Writes()
	}
	return v.writer == r.txn.ID
}

// execute replays one request. response is nil if it was lost.
func (r *replay) execute(b *batch, q kv.Request, response kv.Response) {
	switch {
	case q.Method() == kv.DeleteRange:
		r.deleteRange(b, q, response)
	case q.Method().Writes():
		r.writePoint(b, q, response)
	case response != nil:
		r.checkRows(b, q, response)
	}
}

func (r *replay) writePoint(b *batch, q kv.Request, response kv.Response) {
	k := q.Span().Key
	if r.atCommit && r.writesLatest {
		// The response of a repeated write has the repetition's timestamp, which may be lower than the first.
		defer func(ts hlc.Timestamp) { r.ts = ts }(r.ts)
		r.ts = r.commitTS
	}
	var old, value int64
	if r.atCommit {
		old = r.read(k, allBatches)
	}
	agrees := conditionHolds(q, old)
	switch q := q.(type) {
	case *kv.PutRequest:
		value = decode(q.Value)
	case *kv.ConditionalPutRequest:
		value = decode(q.Value)
	case *kv.InitPutRequest:
		value = decode(q.Value)
	case *kv.IncrementRequest:
		if value = old + q.By; response != nil {
			value = response.(*kv.IncrementResponse).Value
			agrees = value == old+q.By
		}
	case *kv.DeleteRequest:
		agrees = response == nil || response.(*kv.DeleteResponse).Existed == (old != 0 && !q.Blind)
	}
	if !agrees && r.atCommit && (b.undoneAt == 0 || !r.txn.MixedLevels) { // with MixedLevels, a rollback releases the key
		r.fail(wrongData, "%s returned %+v although the value was %d", formatRequest(q), response, old)
	}
	r.write(b, k, value)
}

func conditionHolds(q kv.Request, old int64) bool {
	switch q := q.(type) {
	case *kv.ConditionalPutRequest:
		return old == decode(q.Expected)
	case *kv.InitPutRequest:
		return old == 0 || old == decode(q.Value)
	}
	return true
}

func (r *replay) write(b *batch, k keys.Key, value int64) {
	r.writes = append(r.writes, write{k, value, r.index})
	r.checkLockHeld(b, k)
}

// checkLockHeld checks that no other transaction has written a key between a batch that locked it and the commit.
func (r *replay) checkLockHeld(b *batch, k keys.Key) {
	if _, above := r.splitAt(k, r.ts); r.atCommit && b.undoneAt == 0 && len(above) > 0 && above[0].ts.LessEq(r.commitTS) && !r.wrote(above[0]) {
		r.fail(lostLock, "%s was written at %s in spite of its lock", k, above[0].ts)
	}
}

// covered returns the keys that a response accounts for, in the order of the request.
func (r *replay) covered(q kv.Request, response kv.Response) (all []keys.Key) {
	var resume keys.Span
	if response != nil {
		resume = kv.ResumeOf(response)
	}
	span, reverse := q.Span(), q.Method() == kv.ReverseScan
	if !resume.IsPoint() && (!span.Contains(resume) || reverse && !resume.Key.Equal(span.Key) || !reverse && !resume.EndKey.Equal(span.EndKey)) {
		r.fail(outOfBounds, "%s has the resume span %s", formatRequest(q), resume)
	}
	for _, k := range r.keys {
		if span.ContainsKey(k) && (resume.IsPoint() || !resume.ContainsKey(k)) {
			all = append(all, k)
		}
	}
	if reverse {
		slices.Reverse(all)
	}
	return all
}

func (r *replay) deleteRange(b *batch, q kv.Request, response kv.Response) {
	var count int64
	for _, k := range r.covered(q, response) {
		if r.read(k, allBatches) != 0 {
			count++
			r.write(b, k, 0)
		}
	}
	if r.rows += count; response != nil && response.(*kv.DeleteRangeResponse).Count != count {
		r.fail(wrongData, "%s returned %+v, want a count of %d", formatRequest(q), response, count)
	}
}

func (r *replay) checkRows(b *batch, q kv.Request, response kv.Response) {
	var rows []kv.KeyValue
	if get, ok := response.(*kv.GetResponse); !ok {
		rows, _ = kv.ScanResult(response)
		r.rows += int64(len(rows))
	} else if get.Exists {
		rows = []kv.KeyValue{{Key: q.Span().Key, Value: get.Value}}
	}
	lock := kv.LockOf(q)
	for _, k := range r.covered(q, response) {
		var got int64
		if len(rows) > 0 && rows[0].Key.Equal(k) {
			got, rows = decode(rows[0].Value), rows[1:]
		} else if b.header.WaitPolicy == kv.WaitSkip && lock.Lock != kv.LockNone {
			continue
		}
		if want := r.read(k, b.visible); got != want {
			r.fail(wrongData, "%s found the value %d at %s, want %d", formatRequest(q), got, k, want)
		}
		if got != 0 && lock.Durability == kv.Replicated && lock.Lock != kv.LockKeyShare && lock.Lock != kv.LockProbe {
			r.checkLockHeld(b, k)
		}
	}
	if len(rows) > 0 {
		r.fail(wrongData, "%s returned %s out of order or outside of its span", formatRequest(q), rows[0].Key)
	}
}

// checkLimits checks that a batch has kept to its header, and has not stopped short of MaxKeys.
func (r *replay) checkLimits(b *batch) {
	h := &b.header
	stopped := slices.ContainsFunc(b.responses, func(response kv.Response) bool { return !kv.ResumeOf(response).IsPoint() })
	switch {
	case b.readTS.Less(h.NotBefore):
		r.fail(outOfBounds, "it read below its bound %s", h.NotBefore)
	case h.MaxKeys > 0 && r.rows > h.MaxKeys:
		r.fail(outOfBounds, "it exceeded its limit with %d rows", r.rows)
	case stopped && h.MaxBytes == 0 && (h.MaxKeys == 0 || r.rows < h.MaxKeys && h.WaitPolicy != kv.WaitSkip):
		r.fail(outOfBounds, "it stopped after %d rows", r.rows)
	}
}

// checkFailedCondition checks the value that an error reports, unless the batch itself may have written it.
func (r *replay) checkFailedCondition(b *batch) {
	i := int(b.err.Index)
	if i < 0 || i >= len(b.requests) {
		r.fail(outOfBounds, "the error has the index %d", i)
		return
	}
	k := b.requests[i].Span().Key
	if slices.ContainsFunc(b.requests[:i], func(q kv.Request) bool { return q.Method().Writes() && q.Span().ContainsKey(k) }) {
		return
	}
	var got int64
	if b.err.Actual != nil {
		got = decode(b.err.Actual.Value)
	}
	if want := r.read(k, allBatches); got != want || conditionHolds(b.requests[i], want) {
		r.fail(wrongData, "a condition failed on the value %d of %s, which had %d", got, k, want)
	}
}
