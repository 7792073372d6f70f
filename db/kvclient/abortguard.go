package kvclient

import (
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/rules"
	"simulacrum/sim/env"
)

// A range that removes the intents of an aborted transaction adds it to its abort span, and refuses
// its requests. But that entry is collected later. A coordinator whose heartbeats do not reach the
// record would then read on, and miss its own writes.
//
// So a response counts only if the record was pending at most maxUnconfirmed ago. An abort since then
// would still be in the abort span. Otherwise the record is queried. Both happen after the response,
// because a request may wait for any time. The age is measured by the hybrid logical clock, which the
// response has moved up to the leaseholder's, so a slow or stopped clock cannot hide it.

// maxUnconfirmed is half of the shortest time for which stores keep an entry of the abort span,
// which is the minimum of the knob gc.abort_notes.
const maxUnconfirmed = 5 * time.Second

// abortGuard is the link behind the sequencer that withholds responses from a transaction that may
// have been aborted.
type abortGuard struct {
	c      *coordinator
	next   kv.Sender
	record recordCheck
}

// Send implements kv.Sender.
func (l *abortGuard) Send(t env.Task, ba *kv.BatchRequest) *kv.BatchResponse {
	hadLocks := len(l.c.pipe.inFlight) > 0 || !l.c.pipe.footprint.empty()
	commits := ba.EndTxn() != nil
	br := l.next.Send(t, ba)
	needsCheck := !commits // a successful commit has checked the record itself
	if br.Err != nil {
		needsCheck = goesOn(br.Err) // such errors depend on the data
	}
	if hadLocks && needsCheck {
		if err := l.record.confirm(t, l.c.s, l.c.txn); err != nil {
			return &kv.BatchResponse{Err: err, Txn: br.Txn}
		}
	}
	return br
}

// recordCheck remembers when a query last found a transaction's record pending. It needs no reset
// for a new ID, whose MinTS is later.
type recordCheck struct{ confirmed hlc.Timestamp }

// confirm returns nil if the responses that txn has received so far include its writes. If the record
// is unavailable, it reports an abort: the transaction has not committed, so it is safe to retry.
func (r *recordCheck) confirm(t env.Task, s *Txns, txn *kv.Txn) *kv.Error {
	if s.clock.Present().LessEq(txn.LastActive().Forward(r.confirmed).Add(maxUnconfirmed)) {
		return nil
	}
	s.p.Probe(rules.RecordQueriedAfterRead)
	sent := s.clock.Now()
	br := s.below.Send(t, &kv.BatchRequest{
		Header:   kv.Header{Gateway: s.gateway},
		Requests: []kv.Request{&kv.QueryTxnRequest{Key: txn.Key, Txn: txn.TxnMeta}},
	})
	switch {
	case br.Err != nil && t.Err() != nil:
		return kv.Errorf(kv.Timeout, "%v", t.Err())
	case br.Err != nil:
		return kv.AbortedError(kv.AbortClientReject, "its record is unavailable, and may have expired: %v", br.Err)
	case br.Responses[0].(*kv.QueryTxnResponse).Txn.Status == kv.Aborted:
		return kv.AbortedError(kv.AbortRecordFound, "noticed after a read")
	}
	r.confirmed = sent
	return nil
}
