package adversary

import (
	"fmt"
	"math"
	"strings"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
)

// outcome is what a client knows about an attempt.
type outcome uint8

const (
	uncommitted outcome = iota
	restarted           // uncommitted, but a later epoch may commit under the same ID
	unknown
	committed
)

// attempt is one epoch of a transaction, or one request without a transaction.
type attempt struct {
	txn     kv.TxnMeta // zero without a transaction
	batches []*batch
	outcome outcome
	// writesLatest is set if its writes act on the newest version instead of on the snapshot.
	writesLatest bool

	commitTS hlc.Timestamp
	deadline hlc.Timestamp // empty if there is none
	fixed    hlc.Timestamp // the timestamp that the client has chosen, if any

	began        uint64 // it must see what was acknowledged before this event; 0 for a historical read
	acknowledged uint64 // the event in which its commit returned, or 0
}

func (a *attempt) plain() bool { return a.txn.ID == kv.TxnID{} }

// finish records the result of the attempt's last batch.
func (a *attempt) finish(err *kv.Error, ts hlc.Timestamp, event uint64) {
	switch {
	case err == nil:
		a.outcome, a.commitTS, a.acknowledged = committed, ts, event
	case !err.Ambiguous():
		a.outcome = uncommitted
	}
}

// highestTimestamp returns the timestamp up to which the model needs all versions to judge a.
func (a *attempt) highestTimestamp() hlc.Timestamp {
	ts := a.commitTS
	for _, b := range a.batches {
		ts = ts.Forward(b.readTS)
	}
	return ts
}

// String implements fmt.Stringer.
func (a *attempt) String() string {
	if a.plain() {
		return "a request without a transaction"
	}
	return fmt.Sprintf("%s epoch %d (%s)", kv.FormatTxnID(a.txn.ID), a.txn.Epoch, a.txn.Isolation)
}

// allBatches is batch.visible before the first Step.
const allBatches = math.MaxInt

// batch is a client's batch and its result.
type batch struct {
	header   kv.Header
	requests []kv.Request
	commits  bool
	// visible is the number of the attempt's batches whose writes its reads see.
	visible int
	// undoneAt is the index of the first batch after its writes were rolled back, or 0.
	undoneAt int

	responses []kv.Response // nil unless it has succeeded
	err       *kv.Error
	readTS    hlc.Timestamp
}

func (b *batch) setResult(br *kv.BatchResponse, err error) {
	if err != nil {
		b.err = kv.AsError(err)
		b.readTS = b.err.ToldAt()
	} else {
		b.responses, b.readTS = br.Responses, br.Timestamp
	}
}

// String implements fmt.Stringer.
func (b *batch) String() string {
	var parts []string
	for _, q := range b.requests {
		parts = append(parts, formatRequest(q))
	}
	if b.commits {
		parts = append(parts, "commit")
	}
	if h := &b.header; h.MaxKeys > 0 || h.MaxBytes > 0 || h.WaitPolicy != kv.WaitBlock {
		parts = append(parts, fmt.Sprintf("MaxKeys %d, MaxBytes %d, policy %s", h.MaxKeys, h.MaxBytes, h.WaitPolicy))
	}
	if b.visible != allBatches {
		parts = append(parts, fmt.Sprintf("sees %d batches", b.visible))
	}
	if b.err != nil {
		return fmt.Sprintf("%s: %v", strings.Join(parts, ", "), b.err)
	}
	return fmt.Sprintf("%s at %s", strings.Join(parts, ", "), b.readTS)
}

// formatRequest is kv.FormatRequest with values as numbers.
func formatRequest(q kv.Request) string {
	switch q := q.(type) {
	case *kv.PutRequest:
		return fmt.Sprintf("Put(%s, %d)", q.Key, decode(q.Value))
	case *kv.InitPutRequest:
		return fmt.Sprintf("InitPut(%s, %d)", q.Key, decode(q.Value))
	case *kv.ConditionalPutRequest:
		return fmt.Sprintf("ConditionalPut(%s, %d, if %d)", q.Key, decode(q.Value), decode(q.Expected))
	}
	return kv.FormatRequest(q)
}
