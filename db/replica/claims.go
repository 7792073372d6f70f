package replica

import (
	"simulacrum/db/batcheval"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// ClaimObserver is an Observer that compares what a replica concludes from its own state with what
// has happened in the whole range.
type ClaimObserver interface {
	// NeverApplies reports that r has failed a request because its command can never apply.
	NeverApplies(r *Replica, id CommandID, leaseSequence int64, leaseIndex uint64)
	// NotUncertain reports that r has served a read of a span at ts, and found no reason for an
	// uncertainty error up to limit. reader is zero outside of a transaction.
	NotUncertain(r *Replica, reader keys.TxnID, s keys.Span, ts, limit hlc.Timestamp)
	// Unchanged reports that r has refreshed a span: it found no version above from, up to to.
	Unchanged(r *Replica, s keys.Span, from, to hlc.Timestamp)
}

func (r *Replica) noteRejected(p *proposal) {
	if o, ok := r.cfg.Observer.(ClaimObserver); ok && p.index != 0 {
		o.NeverApplies(r, p.id, p.sequence, p.index)
	}
}

func (r *Replica) noteCertain(ba *kv.BatchRequest, res *batcheval.Result, s keys.Span, lock kv.LockStrength) {
	o, ok := r.cfg.Observer.(ClaimObserver)
	limit := res.Uncertainty.GlobalLimit
	// A batch that writes may read its own value, which no log has yet.
	if !ok || !s.Valid() || lock != kv.LockNone || ba.WaitPolicy == kv.WaitSkip || !res.Timestamp.Less(limit) || ba.Writes() {
		return
	}
	var reader keys.TxnID
	if ba.Txn != nil {
		reader = ba.Txn.ID
	}
	o.NotUncertain(r, reader, s, res.Timestamp, limit)
}

func (r *Replica) noteRefreshed(ba *kv.BatchRequest, res *batcheval.Result, s keys.Span, from hlc.Timestamp) {
	r.noteRead(ba, res, s)
	if o, ok := r.cfg.Observer.(ClaimObserver); ok {
		o.Unchanged(r, s, from, res.Timestamp)
	}
}

func (r *Replica) noteScanned(ba *kv.BatchRequest, res *batcheval.Result, s keys.Span, lock kv.LockStrength) {
	r.noteRead(ba, res, s)
	r.noteCertain(ba, res, s, lock)
}

// ResponseObserver is an Observer that derives what a leaseholder has promised from its responses.
type ResponseObserver interface {
	// Evaluated reports a successful evaluation, after its reads have entered the timestamp cache.
	Evaluated(r *Replica, ba *kv.BatchRequest, res *batcheval.Result)
}

func (r *Replica) noteEvaluated(ba *kv.BatchRequest, res *batcheval.Result) {
	if o, ok := r.cfg.Observer.(ResponseObserver); ok {
		o.Evaluated(r, ba, res)
	}
}
