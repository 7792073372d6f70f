package gatewaytest

import (
	"slices"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// version is a deletion that another client has committed. Without values, all reads return no rows.
type version struct {
	key keys.Key
	ts  hlc.Timestamp
}

// txnStore models the leaseholder of all keys, as far as timestamps go, for one transaction.
type txnStore struct {
	*history
	clock *hlc.Clock
	// oracle is the clock of the timestamp oracle, which fails oracleFailureRate percent of its requests.
	oracle            *hlc.Clock
	oracleFailureRate int

	versions   []version
	locked     []keys.Key
	readUpTo   hlc.Timestamp // by the transaction
	pushedTo   hlc.Timestamp
	leaseStart hlc.Timestamp
	hasRecord  bool
}

// send serves a batch of a gateway. As in package rpc, the messages carry clock readings.
func (s *txnStore) send(t env.Task, gateway *hlc.Clock, ba *kv.BatchRequest) *kv.BatchResponse {
	asksOracle := ba.Txn == nil && ba.ReadsOnly()
	server := s.clock
	if asksOracle {
		server = s.oracle
	}
	if asksOracle && s.chance(s.oracleFailureRate) {
		s.log("the oracle does not answer")
		_ = t.Sleep(ba.Deadline) // the result is a time-out in any case
		return kv.ErrorResponse(kv.Errorf(kv.Timeout, "no answer"))
	}
	sentAt := gateway.Now()
	_ = t.Sleep(latency) // no task has a deadline
	server.Forward(sentAt)
	br := &kv.BatchResponse{Txn: ba.Txn.Clone(), Timestamp: server.Now()}
	gateway.Forward(br.Timestamp)
	if ba.Txn != nil {
		br.Timestamp = ba.Txn.ReadTS
		s.readUpTo = s.readUpTo.Forward(ba.Txn.ReadTS)
	}
	for i := 0; i < len(ba.Requests) && br.Err == nil; i++ {
		response, err := s.execute(br.Txn, ba.Requests[i])
		br.Responses = append(br.Responses, response)
		if err != nil {
			err.Index = int32(i)
			br.Responses, br.Err = nil, err
		}
	}
	s.log("%s at %s: %v", ba, br.Timestamp, br.Err)
	return br
}

// execute evaluates one request, and updates txn.
func (s *txnStore) execute(txn *kv.Txn, q kv.Request) (kv.Response, *kv.Error) {
	switch q := q.(type) {
	case *kv.GetRequest:
		return &kv.GetResponse{}, nil
	case *kv.ScanRequest:
		return &kv.ScanResponse{}, nil
	case *kv.ReverseScanRequest:
		return &kv.ReverseScanResponse{}, nil
	case *kv.DeleteRequest:
		s.locked = append(s.locked, q.Key)
		txn.WriteTS = txn.WriteTS.Forward(s.pushedTo)
		return &kv.DeleteResponse{}, nil
	case *kv.QueryIntentRequest:
		return &kv.QueryIntentResponse{Found: true}, nil
	case *kv.RefreshRequest:
		return &kv.RefreshResponse{}, s.refresh(q.Span(), q.RefreshFrom, txn.ReadTS)
	case *kv.RefreshRangeRequest:
		return &kv.RefreshRangeResponse{}, s.refresh(q.Span(), q.RefreshFrom, txn.ReadTS)
	case *kv.HeartbeatTxnRequest:
		return &kv.HeartbeatTxnResponse{}, s.createRecord(txn)
	case *kv.EndTxnRequest:
		return s.end(txn, q)
	}
	s.fail("a coordinator sends an unexpected request", "%s", kv.FormatRequest(q))
	return nil, kv.Errorf(kv.BadRequest, "not modelled")
}

// refresh returns an error if a span has a version in (from, to].
func (s *txnStore) refresh(span keys.Span, from, to hlc.Timestamp) *kv.Error {
	for _, v := range s.versions {
		if span.ContainsKey(v.key) && from.Less(v.ts) && v.ts.LessEq(to) {
			return kv.RetryError(kv.RetrySerializable, "%s was written at %s", v.key, v.ts)
		}
	}
	return nil
}

// createRecord refuses a transaction that may have ended under an earlier lease.
func (s *txnStore) createRecord(txn *kv.Txn) *kv.Error {
	if !s.hasRecord && txn.MinTS.LessEq(s.leaseStart) {
		txn.Status = kv.Aborted
		return kv.AbortedError(kv.AbortNoRecord, "")
	}
	s.hasRecord = true
	return nil
}

func (s *txnStore) end(txn *kv.Txn, q *kv.EndTxnRequest) (kv.Response, *kv.Error) {
	for _, k := range s.locked {
		if !slices.ContainsFunc(q.LockSpans, func(span keys.Span) bool { return span.ContainsKey(k) }) {
			s.fail(forgottenLock, "%s is not in %v", k, q.LockSpans)
		}
	}
	if !q.Commit {
		txn.Status = kv.Aborted
		return &kv.EndTxnResponse{Undone: true}, nil
	}
	if err := s.createRecord(txn); err != nil {
		return nil, err
	}
	txn.WriteTS = txn.WriteTS.Forward(s.pushedTo)
	if txn.ReadTS != txn.WriteTS && !txn.Isolation.Weak() {
		return nil, kv.RetryError(kv.RetrySerializable, "pushed")
	}
	if len(q.InFlight) > 0 {
		txn.Status = kv.Staging
		return &kv.EndTxnResponse{StagingTS: txn.WriteTS}, nil
	}
	txn.Status = kv.Committed
	return &kv.EndTxnResponse{}, nil
}

// write commits a version of another client above the transaction's reads, unless the key is locked.
func (s *txnStore) write(k keys.Key) {
	if !slices.ContainsFunc(s.locked, k.Equal) {
		v := version{k, s.clock.Now().Forward(s.readUpTo.Next())}
		s.log("another client writes %s at %s", v.key, v.ts)
		s.versions = append(s.versions, v)
	}
}

// push makes the transaction commit at the present, or ahead of all clocks.
func (s *txnStore) push() {
	s.pushedTo = s.pushedTo.Forward(s.clock.Now().Add(oneOf(s.history, 0, 0, 2*maxOffset)))
	s.log("the transaction is pushed to %s", s.pushedTo)
}

func (s *txnStore) transferLease() {
	s.leaseStart = s.clock.Now()
	s.pushedTo = s.pushedTo.Forward(s.leaseStart)
	s.log("a new lease starts at %s", s.leaseStart)
}
