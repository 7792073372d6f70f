package layertest

import (
	"slices"

	"simulacrum/cluster/internal/forced"
	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// eventKind is a kind of event after which the earlier requests of a transaction are out of date.
type eventKind string

const (
	retryEvent   eventKind = "retry"
	stagingEvent eventKind = "staged commit"
	commitEvent  eventKind = "commit"
	abortEvent   eventKind = "abort"
	leaseEvent   eventKind = "lease change"
	fenceEvent   eventKind = "fence"
)

type txnEvent struct {
	kind eventKind
	txn  kv.TxnID
}

// sendAgain replays any earlier batch, mostly a recent one.
func (r *evalHistory) sendAgain() {
	if len(r.sent) > 0 {
		maxAge := min(len(r.sent), oneOf(&r.machine, "age", 1, 2, 4, 8, 16, len(r.sent)))
		r.send(r.sent[len(r.sent)-1-r.draw(maxAge, "batch")], false)
	}
}

// sendLateCopies replays an earlier batch of the transaction after some of the latest events.
// Histories are short, so sendAgain alone would seldom combine each request with each event.
func (r *evalHistory) sendLateCopies() {
	events := r.events
	r.events = nil
	for _, event := range events {
		if r.err != nil || r.chance(2) {
			continue
		}
		earlier := slices.DeleteFunc(slices.Clone(r.sent), func(ba *kv.BatchRequest) bool { return forced.SubjectOf(ba) != event.txn })
		if len(earlier) == 0 {
			continue
		}
		ba := oneOf(&r.machine, "copy", earlier...)
		if r.test.onLateCopy != nil {
			r.test.onLateCopy(event.kind, ba)
		}
		r.log("a copy arrives after the %s", event.kind)
		r.send(ba, false)
	}
}

// noteOutcomes records an event for each of the changed records that is staging, committed or aborted.
func (r *evalHistory) noteOutcomes(records []*kv.Txn) {
	for _, t := range records {
		switch t.Status {
		case kv.Staging:
			r.events = append(r.events, txnEvent{stagingEvent, t.ID})
		case kv.Committed:
			r.events = append(r.events, txnEvent{commitEvent, t.ID})
		case kv.Aborted:
			r.events = append(r.events, txnEvent{abortEvent, t.ID})
		}
	}
}

// retry restarts a transaction at its coordinator.
func (r *evalHistory) retry() {
	n := r.draw(len(r.txns), "txn")
	r.restartTxn(n)
	r.events = append(r.events, txnEvent{retryEvent, r.txns[n].ID})
}

// abandonBatch rolls back a batch that has not arrived. It may arrive at any later time.
func (r *evalHistory) abandonBatch() {
	n := r.draw(len(r.txns), "txn")
	t, first := r.txns[n], r.seqs[n]+1
	ba := r.txnBatch(n, 1+r.draw(2, "requests"))
	ba.Txn = t.Clone()
	ba.Txn.Status, ba.Txn.Sequence = kv.Pending, r.seqs[n]
	r.sent = append(r.sent, ba)
	if first <= r.seqs[n] {
		t.IgnoredSeqs = kv.AddIgnored(t.IgnoredSeqs, kv.SeqRange{Start: first, End: r.seqs[n]})
		r.log("txn %d abandons the writes from %d to %d", t.ID[0], first, r.seqs[n])
	}
}

// sendFence lets a transaction protect its intents from the writes that it has rolled back, as its
// coordinator does before the commit.
func (r *evalHistory) sendFence() {
	n := r.draw(len(r.txns), "txn")
	u := kv.LockUpdate{Txn: r.txns[n].TxnMeta, Status: kv.Pending, Span: keys.Span{Key: r.key()}}
	u.Txn.WriteTS = hlc.Timestamp{}
	if r.chance(2) {
		u.Span = r.span
	}
	ba := batchOf(kv.ResolveRequest(u, false))
	ba.MaxKeys = int64(r.draw(3, "keys"))
	r.events = append(r.events, txnEvent{fenceEvent, u.Txn.ID})
	r.sendAs(n, ba)
}

// beginWithRecord begins a transaction that writes its record no later than its first lock. If the
// record is refused, the coordinator tries again under the same ID, with a later MinTS.
func (r *evalHistory) beginWithRecord() {
	if len(r.anchors) == maxEvalTxns {
		return
	}
	n := r.draw(len(r.txns), "txn")
	r.replace(n)
	t := r.txns[n]
	if r.chance(2) {
		r.changeLease(t.MinTS)
	}
	ba := r.txnBatch(n, r.draw(2, "requests"))
	ba.Requests = slices.Insert(ba.Requests, 0, kv.Request(&kv.HeartbeatTxnRequest{Key: t.Key, Now: t.MinTS}))
	if tombstone := r.replica.markers[t.ID[0]].tombstone.TS; t.MinTS.LessEq(tombstone) {
		refused := *ba
		refused.Txn = t.Clone()
		r.send(&refused, false)
		t.MinTS = tombstone.Next()
		r.promises[t.ID[0]].renewedMinTS = t.MinTS
		r.events = append(r.events, txnEvent{retryEvent, t.ID})
	}
	r.sendAs(n, ba)
}

// changeLease starts a new lease. A transfer keeps the timestamp cache. After an expiry or a power
// loss, the new leaseholder has only a low-water mark above all that the old one knew.
func (r *evalHistory) changeLease(start hlc.Timestamp) {
	rep := &r.replica
	rep.lease.Start = start
	r.events = append(r.events, txnEvent{leaseEvent, r.sighting().ID})
	if len(r.sent) == 0 || r.chance(2) {
		return
	}
	lowWater := concurrency.ReadMark{TS: start.Forward(rep.Max(r.span).TS)}
	for _, m := range rep.markers {
		lowWater.TS = lowWater.TS.Forward(m.minCommit).Forward(m.tombstone.TS)
	}
	r.log("the timestamp cache restarts at %v", lowWater.TS)
	rep.lease.Start = lowWater.TS
	rep.reads, rep.memoryLock = nil, ""
	for _, name := range r.keys {
		rep.reads = append(rep.reads, keyRead{keys.Key(name), lowWater})
	}
	for i := range rep.markers {
		rep.markers[i].minCommit = lowWater.TS
		rep.markers[i].tombstone = lowWater
	}
	rep.forgetful = r.chance(2)
	r.tick() // or new transactions would seldom begin above the mark
}
