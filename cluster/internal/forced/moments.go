package forced

import (
	"math/rand/v2"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// moments is a set of the events after which a transaction's earlier requests are out of date.
type moments uint16

const (
	afterNextBatch moments = 1 << iota // which may be the retry of the request
	afterError
	afterRestart
	afterRefresh
	afterSavepointRollback
	afterPush
	afterProof // a search for a write, by the coordinator or by a recovery
	afterStaging
	afterCommit
	afterAbort
	afterResolution
	afterRecordRemoval
	afterLeaseChange

	allMoments = afterLeaseChange<<1 - 1
	// usualMoments are those of a transaction that meets no conflict.
	usualMoments = afterNextBatch | afterProof | afterStaging | afterCommit | afterResolution | afterRecordRemoval
)

// drawMoments draws a quarter of the usual moments and half of the others, so that a request arrives
// about once, and rare moments are not wasted.
func drawMoments(random *rand.Rand) moments {
	half, skipped := moments(random.Uint32()), moments(random.Uint32())
	return allMoments & half &^ (usualMoments & skipped)
}

// SubjectOf returns the transaction that sends a batch, or that its first request is about. It
// returns the zero ID if there is none.
func SubjectOf(ba *kv.BatchRequest) kv.TxnID {
	if ba.Txn != nil {
		return ba.Txn.ID
	}
	switch q := ba.Requests[0].(type) {
	case *kv.PushTxnRequest:
		return q.Pushee.ID
	case *kv.QueryTxnRequest:
		return q.Txn.ID
	case *kv.QueryIntentRequest:
		return q.Txn.ID
	case *kv.RecoverTxnRequest:
		return q.Txn.ID
	case *kv.ResolveIntentRequest:
		return q.Txn.ID
	case *kv.ResolveIntentRangeRequest:
		return q.Txn.ID
	case *kv.GCRequest:
		for _, k := range q.Keys {
			if _, id, ok := keys.DecodeTxnRecordKey(k.Key); ok {
				return id
			}
		}
	}
	return kv.TxnID{}
}

// momentsOf returns what a response shows about the subject of its batch.
func momentsOf(ba *kv.BatchRequest, br *kv.BatchResponse) (shown moments) {
	if ba.Txn != nil {
		shown = afterNextBatch
	}
	if br.Txn != nil {
		shown |= momentOfStatus(br.Txn.Status)
	}
	if br.Err != nil {
		return shown | afterError
	}
	for _, response := range br.Responses {
		switch r := response.(type) {
		case *kv.PushTxnResponse:
			shown |= afterPush | momentOfStatus(r.Pushee.Status)
		case *kv.RecoverTxnResponse:
			shown |= momentOfStatus(r.Recovered.Status)
		case *kv.QueryIntentResponse:
			shown |= afterProof
		case *kv.ResolveIntentResponse, *kv.ResolveIntentRangeResponse:
			shown |= afterResolution
		case *kv.GCResponse:
			shown |= afterRecordRemoval
		}
	}
	return shown
}

func momentOfStatus(status kv.TxnStatus) moments {
	switch status {
	case kv.Staging:
		return afterStaging
	case kv.Committed:
		return afterCommit
	case kv.Aborted:
		return afterAbort
	}
	return 0
}

// progress is the part of a transaction that its coordinator changes without a request of its own.
type progress struct {
	epoch         int32
	minTS, readTS hlc.Timestamp
	lastIgnored   int32
}

// progressOf returns the zero value for nil.
func progressOf(txn *kv.Txn) progress {
	if txn == nil {
		return progress{}
	}
	p := progress{epoch: txn.Epoch, minTS: txn.MinTS, readTS: txn.ReadTS}
	if n := len(txn.IgnoredSeqs); n > 0 {
		p.lastIgnored = txn.IgnoredSeqs[n-1].End
	}
	return p
}

// since returns the moments between an earlier state and p. It returns none if either is zero.
func (p progress) since(earlier progress) (passed moments) {
	if earlier == (progress{}) {
		return 0
	}
	if earlier.epoch < p.epoch || earlier.minTS.Less(p.minTS) {
		passed |= afterRestart
	}
	if earlier.readTS.Less(p.readTS) {
		passed |= afterRefresh
	}
	if earlier.lastIgnored < p.lastIgnored {
		passed |= afterSavepointRollback
	}
	return passed
}
