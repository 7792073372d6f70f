package kvclient

import (
	"slices"
	"time"

	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// heartbeater is the interceptor that chooses the anchor, the first key that is
// locked, and from then on keeps the record alive: a transaction whose record was not
// heard of for a while is anybody's to abort. It is also how a coordinator whose
// client thinks learns that somebody aborted it.
//
// A transaction that is locked and ended by one batch has no heartbeat: it is over
// before anybody would wait for it. If the batch fails and the transaction goes on, it may
// have left locks, and has a heart from then on.
type heartbeater struct {
	c        *coordinator
	next     kv.Sender
	beat     kv.TxnID // the transaction that gets heartbeats, or zero
	recorded kv.TxnID // whose record writeRecord has written
	due      *heart   // the next beat, if it is in the line

	took time.Duration // how long the last heartbeat lasted, with or without an answer
}

// Send implements kv.Sender.
func (l *heartbeater) Send(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	if ba.Locks() {
		first := !l.c.txn.IsLocking()
		if first {
			l.anchor(ba)
		}
		if ba.EndTxn() == nil && !ba.Txn.Isolation.Weak() { // see weakSender.createRecord
			if ba.RecordFirst && l.recorded != ba.Txn.ID {
				l.writeRecord(t, ba, first)
			}
			l.begin(ba.Txn.ID)
		}
	}
	return l.next.Send(t, ba)
}

// writeRecord implements kv.Header.RecordFirst. Until the first lock is written, it can retry a
// refused record with a later MinTS. Other errors are left to the heartbeats.
func (l *heartbeater) writeRecord(t env.Task, ba *kv.BatchRequest, first bool) {
	l.recorded = ba.Txn.ID
	for {
		err := l.sendHeartbeat(t).Err
		if !first || !recordRefused(err) || t.Sleep(time.Millisecond) != nil {
			return
		}
		l.anchor(ba)
	}
}

// recordRefused reports whether a leaseholder has refused a record because of its MinTS.
func recordRefused(err *kv.Error) bool {
	return err != nil && err.Kind == kv.TransactionAborted && err.Detail != nil && err.Detail.Abort == kv.AbortNoRecord
}

// sendHeartbeat sends one heartbeat. Its deadline adapts to slow links. With a fixed one, no heartbeat
// might ever be answered, and the abandoned ones would queue for the record ahead of the commit.
func (l *heartbeater) sendHeartbeat(t env.Task) *kv.BatchResponse {
	c := l.c
	txn := *c.txn
	txn.Status = kv.Pending
	c.s.metrics.Heartbeats++
	began := c.s.p.Mono()
	br := c.s.below.Send(t, &kv.BatchRequest{
		Header:   kv.Header{Txn: &txn, Gateway: c.s.gateway, Deadline: max(5*c.s.set.heartbeat, 2*l.took)},
		Requests: []kv.Request{&kv.HeartbeatTxnRequest{Key: txn.Key, Now: c.s.clock.Now()}},
	})
	l.took = c.s.p.Mono() - began
	return br
}

// begin starts the heart, unless it beats.
func (l *heartbeater) begin(id kv.TxnID) {
	if l.beat != id {
		l.beat = id
		l.due = l.c.s.hearts.add(l, id)
	}
}

// anchor chooses the anchor. Until there is a record MinTS is all that others know of when the
// transaction was alive, and whether it may have had one: a transaction that has read for long
// before it locks anything would seem to be abandoned, and would be aborted by whoever comes next.
func (l *heartbeater) anchor(ba *kv.BatchRequest) {
	txn := l.c.txn
	i := slices.IndexFunc(ba.Requests, func(r kv.Request) bool { return kv.LockOf(r).Lock != kv.LockNone })
	if l.c.s.clock.PhysicalNow()-txn.MinTS.Wall > int64(l.c.s.set.heartbeat) {
		l.c.s.p.Probe(rules.LateFirstWrite)
	}
	txn.Key, txn.MinTS = ba.Requests[i].Span().Key, l.c.s.clock.Now()
	ba.Txn.Key, ba.Txn.MinTS = txn.Key, txn.MinTS
}

func (l *heartbeater) rollbackTo(int32) {}

// restarted has the heart beat of a transaction that goes on under the same ID, which
// still has its locks. That of any other stops.
func (l *heartbeater) restarted(newID bool) {
	switch {
	case newID:
		l.ended()
	case l.c.txn.IsLocking():
		if l.beat != l.c.txn.ID {
			l.c.s.p.Probe(rules.HeartbeatResumed)
		}
		l.begin(l.c.txn.ID)
	}
}

// ended stops the heart. What waits in the line holds nothing of the transaction.
func (l *heartbeater) ended() {
	l.beat = kv.TxnID{}
	if l.due != nil {
		l.due.l, l.due = nil, nil
	}
}

// beatOnce sends a heartbeat for the transaction with the given ID, and reports whether another must
// follow. Its task may have waited for the processor, and the transaction may have been replaced
// meanwhile by one that has no anchor for a record.
func (l *heartbeater) beatOnce(t env.Task, id kv.TxnID) bool {
	c := l.c
	if l.over(id) {
		return false
	}
	br := l.sendHeartbeat(t)
	if t.Err() != nil || l.over(id) {
		return false
	}
	switch {
	case br.Err != nil && br.Err.Kind == kv.TransactionAborted, br.Err == nil && br.Txn != nil && br.Txn.Status == kv.Aborted:
		c.s.p.Probe(ProbeTxnAbortNoticed)
		c.noticeAbort()
		return false
	case br.Err == nil && br.Txn != nil && br.Txn.Status == kv.Committed:
		return false // recovered by others: whoever commits will be told
	case br.Err == nil && br.Txn != nil && br.Txn.Epoch == c.txn.Epoch:
		c.txn.LastHeartbeat = c.txn.LastHeartbeat.Forward(br.Txn.LastHeartbeat)
	}
	return true
}

// over reports that there is nothing more to keep alive.
func (l *heartbeater) over(id kv.TxnID) bool {
	return l.beat != id || l.c.txn.ID != id || l.c.state == txnEnded || l.c.txn.Status.Finalized()
}

// hearts are the heartbeats of all transactions of a gateway. Most transactions are over
// before the first is due: so there is one timer for all, and a task only for a
// transaction that is alive when its turn comes.
type hearts struct {
	p      env.Process
	period time.Duration
	line   []*heart  // by when they are due
	timer  env.Timer // 0: nobody waits
}

type heart struct {
	l   *heartbeater // nil: it has ended
	id  kv.TxnID
	due time.Duration // by Mono
}

// add has the transaction's heart beat once, a period from now.
func (h *hearts) add(l *heartbeater, id kv.TxnID) *heart {
	b := &heart{l, id, h.p.Mono() + h.period}
	h.line = append(h.line, b)
	if h.timer == 0 {
		h.timer = h.p.After(h.period, "txn heartbeats", h.turn)
	}
	return b
}

// turn lets those beat whose time has come, forgets those before them in the line that
// are over, and comes again for the next that is alive.
func (h *hearts) turn() {
	h.timer = 0
	n := 0
	for ; n < len(h.line); n++ {
		b := h.line[n]
		l := b.l
		if l == nil || l.over(b.id) {
			continue
		}
		if left := b.due - h.p.Mono(); left > 0 {
			h.timer = h.p.After(left, "txn heartbeats", h.turn)
			break
		}
		l.due = nil
		h.p.Go("txn heartbeat", func(t env.Task) {
			if l.beatOnce(t, b.id) {
				l.due = h.add(l, b.id)
			}
		})
	}
	h.line = slices.Delete(h.line, 0, n)
}
