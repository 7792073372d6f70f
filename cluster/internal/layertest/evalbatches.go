package layertest

import (
	"slices"

	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// Keys of the ranges to the left and to the right of the tested one.
const leftKey, rightKey = "a", "x"

func (r *evalHistory) chance(oneIn int) bool { return r.draw(oneIn, "chance") == 0 }

func (r *evalHistory) key() keys.Key { return keys.Key(r.keyName()) }

func (r *evalHistory) bounds() (start, end keys.Key) {
	if start, end = r.key(), r.key(); !start.Less(end) {
		end = r.span.EndKey
	}
	return start, end
}

// optionalTime returns a timestamp once in oneIn calls, and otherwise the empty one.
func (r *evalHistory) optionalTime(oneIn int) (ts hlc.Timestamp) {
	if r.chance(oneIn) {
		ts = r.time("optional")
	}
	return ts
}

// tick advances the clock. Timestamps are drawn on both sides of it.
func (r *evalHistory) tick() {
	r.floor.Wall += int64(1 + r.draw(3, "tick"))
	r.replica.process.wall = r.floor.Wall + int64(r.spread/2)
	r.log("the clock is at %d", r.replica.process.wall)
}

// disturb changes a part of the replica's state.
func (r *evalHistory) disturb() {
	rep, ts := &r.replica, r.time("state")
	change := oneOf(&r.machine, "state", "read", "read", "lease start", "closed timestamp", "merge", "eviction", "memory")
	switch r.log("%s at %v", change, ts); change {
	case "read":
		rep.reads = append(rep.reads, keyRead{r.key(), concurrency.ReadMark{TS: ts, Txn: kv.TxnID{byte(r.draw(len(r.anchors), "reader"))}}})
	case "lease start":
		r.changeLease(ts)
	case "closed timestamp":
		rep.promised = ts
	case "merge":
		rep.merged = ts
	case "eviction":
		m := &rep.markers[r.sighting().ID[0]]
		m.minCommit, m.tombstone = m.minCommit.Forward(ts), m.tombstone.Join(concurrency.ReadMark{TS: ts})
	case "memory":
		rep.forgetful, rep.memoryLock = r.chance(2), r.keyName()
	}
}

// newTxn returns a transaction with the next ID and drawn options.
func (r *evalHistory) newTxn() *kv.Txn {
	t := r.beginTxn(kv.TxnID{byte(len(r.anchors))})
	t.Priority = oneOf[int32](&r.machine, "priority", kv.MinPriority, 5, 5, 6, kv.MaxPriority)
	t.GlobalLimit = t.ReadTS.Add(evalMaxOffset)
	t.Key, t.ReadTSFixed = r.key(), r.chance(8)
	for node := evalNode; node <= evalNode+1; node++ {
		if r.chance(2) {
			t.Observe(node, r.time("observed"))
		}
	}
	r.anchors, r.sighted = append(r.anchors, t.Key), append(r.sighted, t.Clone())
	return t
}

// begin abandons a transaction for a new one.
func (r *evalHistory) begin() { r.replace(r.draw(len(r.txns), "txn")) }

func (r *evalHistory) replace(n int) {
	if len(r.anchors) < maxEvalTxns {
		r.txns[n], r.seqs[n] = r.newTxn(), 0
	}
}

// sighting returns a state that a transaction has or has had, mostly a recent one.
func (r *evalHistory) sighting() *kv.Txn {
	if r.chance(4) {
		return oneOf(&r.machine, "txn", r.txns...).Clone()
	}
	return r.sighted[len(r.sighted)-1-r.draw(min(len(r.sighted), 2<<r.draw(5, "age")), "sighting")]
}

// dataRequests returns an action for each kind of request with which clients read and write.
func (r *evalHistory) dataRequests() []action {
	add := func(q kv.Request) { r.drawn = append(r.drawn, q) }
	value := func() []byte { return []byte(oneOf(&r.machine, "value", "v", "w", "")) }
	locking := func() kv.Locking {
		return kv.Locking{
			Lock:       r.readStrength(),
			Durability: oneOf(&r.machine, "durability", kv.Replicated, kv.Unreplicated),
		}
	}
	return []action{
		{3, func() { add(&kv.PutRequest{Key: r.key(), Value: value()}) }},
		{1, func() { add(r.deleteRequest()) }},
		{1, func() { add(&kv.InitPutRequest{Key: r.key(), Value: value()}) }},
		{1, func() { add(&kv.IncrementRequest{Key: r.key(), By: int64(r.draw(3, "by"))}) }},
		{1, func() {
			add(&kv.ConditionalPutRequest{Key: r.key(), Value: value(), Expected: value(), ExpectedExists: r.chance(2)})
		}},
		{1, func() { start, end := r.bounds(); add(&kv.DeleteRangeRequest{Key: start, EndKey: end}) }},
		{3, func() { add(r.readRequest(kv.Locking{})) }},
		{2, func() { add(r.readRequest(locking())) }},
	}
}

func (r *evalHistory) deleteRequest() kv.Request {
	q := &kv.DeleteRequest{Key: r.key(), Blind: r.chance(2), EndsRow: r.chance(3)}
	if q.EndsRow && r.chance(2) {
		q.MovedTo = keys.Key(rightKey)
	}
	return q
}

func (r *evalHistory) readRequest(l kv.Locking) kv.Request {
	start, end := r.bounds()
	return oneOf[kv.Request](&r.machine, "read", &kv.GetRequest{Key: start, Locking: l},
		&kv.ScanRequest{Key: start, EndKey: end, Locking: l}, &kv.ReverseScanRequest{Key: start, EndKey: end, Locking: l})
}

// dataBatch returns a batch with count reads and writes.
func (r *evalHistory) dataBatch(count int) *kv.BatchRequest {
	r.drawn = nil
	for range count {
		oneOf(&r.machine, "request", r.requests...)()
	}
	ba := &kv.BatchRequest{Requests: r.drawn}
	ba.MaxKeys, ba.MaxBytes = oneOf[int64](&r.machine, "keys", 0, 0, 0, 1, 2), oneOf[int64](&r.machine, "bytes", 0, 0, 0, 0, 1, 2, 4)
	ba.WaitPolicy = oneOf(&r.machine, "policy", kv.WaitBlock, kv.WaitBlock, kv.WaitError, kv.WaitSkip)
	return ba
}

// txnBatch is like dataBatch for the nth transaction. The batch may start with the proof of a write.
func (r *evalHistory) txnBatch(n, count int) *kv.BatchRequest {
	ba, first := r.dataBatch(count), r.seqs[n]
	for i, q := range ba.Requests {
		if q.Method().Intents() {
			r.seqs[n]++
		} else if r.chance(4) { // a statement does not see its own writes
			ba.Requests[i] = kv.WithSequence(q, first)
			continue
		}
		ba.Requests[i] = kv.WithSequence(q, r.seqs[n])
	}
	if first > 0 && r.chance(4) {
		proof := &kv.QueryIntentRequest{Key: r.key(), Txn: r.txns[n].TxnMeta, ErrorIfMissing: r.chance(2)}
		proof.Txn.Sequence = 1 + int32(r.draw(int(first), "sequence"))
		ba.Requests = slices.Insert(ba.Requests, 0, kv.Request(proof))
	}
	ba.CanForwardReadTS = r.chance(2)
	return ba
}

// sendAs sends a batch of the nth transaction, whose coordinator usually receives the response.
func (r *evalHistory) sendAs(n int, ba *kv.BatchRequest) {
	t := r.txns[n]
	ba.Txn = t.Clone()
	ba.Txn.Sequence = r.seqs[n]
	if end := ba.EndTxn(); t.Status != kv.Staging || end == nil || len(ba.Requests) > 1 || len(end.InFlight) > 0 {
		ba.Txn.Status = kv.Pending // only the request that makes a commit explicit says Staging
	}
	if response := r.send(ba, false); response != nil {
		if r.sighted = append(r.sighted, response); !r.chance(6) {
			t.Update(response)
		}
	}
	if t.Status.Finalized() {
		r.replace(n)
	}
}

func batchOf(requests ...kv.Request) *kv.BatchRequest { return &kv.BatchRequest{Requests: requests} }

func (r *evalHistory) sendInTxn() {
	n := r.draw(len(r.txns), "txn")
	r.sendAs(n, r.txnBatch(n, 1+r.draw(3, "requests")))
}

// sendEnd sends a rollback, or a commit that may be parallel or have a trigger.
func (r *evalHistory) sendEnd() {
	n := r.draw(len(r.txns), "txn")
	end := &kv.EndTxnRequest{Key: r.txns[n].Key, Commit: !r.chance(4), Deadline: r.optionalTime(4), Poison: r.chance(2), LockSpans: r.lockSpans()}
	ba := batchOf()
	if end.Commit && (r.seqs[n] == 0 || r.chance(2)) {
		ba = r.txnBatch(n, oneOf(&r.machine, "requests", 0, 1, 1, 1, 2, 2, 3))
	}
	end.Sequence, end.Prevent1PC = r.seqs[n]+1, r.chance(8)
	if end.Commit && r.chance(3) {
		r.seqs[n]++
		end.InFlight = []kv.SequencedWrite{{Key: keys.Key(rightKey), Sequence: r.seqs[n]}}
	} else if end.Commit && r.txns[n].Status != kv.Staging && r.chance(12) {
		end.Trigger = r.refusedTrigger()
	}
	ba.Requests = append(ba.Requests, end)
	r.sendAs(n, ba)
}

// lockSpans returns disjoint spans that contain all keys of the range, and sometimes others.
func (r *evalHistory) lockSpans() (spans []keys.Span) {
	all := slices.Sorted(slices.Values(r.keys))
	if r.chance(6) {
		all = slices.Insert(all, 0, leftKey)
	}
	if r.chance(6) {
		all = append(all, rightKey)
	}
	for _, name := range all {
		if len(spans) > 0 && r.chance(2) {
			spans[len(spans)-1].EndKey = keys.Key(name).Next()
		} else {
			spans = append(spans, keys.Span{Key: keys.Key(name)})
		}
	}
	return spans
}

func (r *evalHistory) sendPlain() {
	ba := r.dataBatch(1 + r.draw(3, "requests"))
	if !slices.ContainsFunc(ba.Requests, func(q kv.Request) bool { return kv.LockOf(q).Lock != kv.LockNone }) {
		if ba.Timestamp = r.optionalTime(3); ba.Timestamp.IsEmpty() {
			ba.NotBefore = r.optionalTime(3)
		}
		ba.WaitPolicy = oneOf(&r.machine, "policy", kv.WaitBlock, kv.WaitBlock, kv.WaitCommitted, kv.WaitProvisional)
	}
	r.send(ba, false)
}

func (r *evalHistory) sendToFollower() {
	n, ba := r.draw(len(r.txns), "txn"), r.dataBatch(0)
	ba.Requests = []kv.Request{r.readRequest(kv.Locking{})}
	if r.chance(4) {
		ba.Timestamp = r.optionalTime(2)
	} else {
		ba.Txn, ba.CanForwardReadTS = r.txns[n].Clone(), r.chance(2)
		ba.Txn.Status = kv.Pending
	}
	r.replica.closed = r.time("closed")
	r.send(ba, true)
}

func (r *evalHistory) sendHeartbeat() {
	n := r.draw(len(r.txns), "txn")
	r.sendAs(n, batchOf(&kv.HeartbeatTxnRequest{Key: r.txns[n].Key, Now: r.time("heartbeat")}))
}

func (r *evalHistory) sendRefresh() {
	n := r.draw(len(r.txns), "txn")
	from := r.txns[n].ReadTS
	r.txns[n].Refreshed(r.time("refresh"))
	start, end := r.bounds()
	r.sendAs(n, batchOf(oneOf[kv.Request](&r.machine, "refresh",
		&kv.RefreshRequest{Key: start, RefreshFrom: from}, &kv.RefreshRangeRequest{Key: start, EndKey: end, RefreshFrom: from})))
}

func (r *evalHistory) sendPush() {
	pushee := r.sighting()
	q := &kv.PushTxnRequest{Key: pushee.Key, Pushee: pushee.TxnMeta, PushTo: r.time("push"), Force: r.chance(4)}
	q.Type = oneOf(&r.machine, "push", kv.PushTimestamp, kv.PushTimestamp, kv.PushAbort, kv.PushTouch, kv.PushSnapshot)
	if !r.chance(4) {
		q.Pusher = r.sighting().TxnMeta
	}
	ba := batchOf(q)
	ba.WaitPolicy = oneOf(&r.machine, "policy", kv.WaitBlock, kv.WaitError)
	r.send(ba, false)
}

// sendRecovery sends one of the steps with which another node finds out how a transaction has ended.
func (r *evalHistory) sendRecovery() {
	t := r.sighting()
	r.send(batchOf(oneOf[kv.Request](&r.machine, "step", &kv.QueryTxnRequest{Key: t.Key, Txn: t.TxnMeta},
		&kv.QueryIntentRequest{Key: r.key(), Txn: t.TxnMeta}, &kv.RecoverTxnRequest{Key: t.Key, Txn: t.TxnMeta, ImplicitlyCommitted: r.chance(2)})), false)
}

// sendResolve resolves locks with any status, as if the record were in another range.
func (r *evalHistory) sendResolve() {
	ba := batchOf()
	ba.MaxKeys = int64(r.draw(3, "keys"))
	for range 1 + r.draw(3, "requests") {
		u := kv.UpdateOf(r.sighting(), keys.Span{Key: r.key()})
		if r.chance(2) {
			u.Span.Key, u.Span.EndKey = r.bounds()
		}
		u.Status = oneOf(&r.machine, "status", u.Status, kv.Pending, kv.Committed, kv.Aborted)
		u.Txn.WriteTS = u.Txn.WriteTS.Forward(r.optionalTime(2))
		ba.Requests = append(ba.Requests, kv.ResolveRequest(u, r.chance(2)))
	}
	r.send(ba, false)
}

// pushIntent moves an intent up, as a reader does after a push. Its coordinator does not know.
func (r *evalHistory) pushIntent() {
	for _, name := range r.keys {
		if in := r.model[name].intent; in != nil && r.chance(2) {
			meta := kv.TxnMeta{ID: kv.TxnID{in.id}, Key: r.anchors[in.id], Epoch: in.epoch, WriteTS: in.ts.Next().Forward(r.time("push"))}
			r.send(batchOf(&kv.ResolveIntentRequest{Key: keys.Key(name), Txn: meta, Status: kv.Pending}), false)
		}
	}
}

func (r *evalHistory) sendGC() {
	q := &kv.GCRequest{Key: r.span.Key, EndKey: r.span.EndKey, Threshold: r.optionalTime(2).Backward(r.replica.clock.Last())}
	for range r.draw(3, "keys") {
		t, ts := r.sighting(), r.time("garbage")
		if !r.replica.threshold.IsEmpty() && !r.chance(4) {
			ts = r.replica.threshold
		}
		q.Keys = append(q.Keys, oneOf(&r.machine, "garbage", kv.GCKey{Key: r.key(), Timestamp: ts},
			kv.GCKey{Key: keys.TxnRecordKey(t.Key, t.ID)}, kv.GCKey{Key: keys.AbortSpanKey(evalRange, t.ID)}))
	}
	if len(q.Keys) == 2 && q.Keys[0].Key.Equal(q.Keys[1].Key) {
		q.Keys = q.Keys[:1] // the GC queue names a key once
	}
	r.send(batchOf(q), false)
}

func (r *evalHistory) sendBulk() {
	start, end := r.bounds()
	fill := &kv.BackfillRequest{Key: start, EndKey: end, ReadAt: r.time("read")}
	for _, name := range r.model.within(fill.Span()) {
		fill.Entries = append(fill.Entries, kv.KeyValue{Key: keys.Key(name), Value: []byte(oneOf(&r.machine, "value", "v", ""))})
	}
	r.send(batchOf(oneOf[kv.Request](&r.machine, "bulk", fill, &kv.ClearRangeRequest{Key: start, EndKey: end})), false)
}
