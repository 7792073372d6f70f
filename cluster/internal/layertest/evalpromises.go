package layertest

import (
	"fmt"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
)

// The prediction follows the same rules as evaluation, so a wrong rule can be in both. This check
// knows no records, markers or priorities. It sees only requests and responses, and requires that no
// response breaks a promise on which the receiver of an earlier one may have acted:
//
//   - A transaction commits at one timestamp, and not after it was reported as aborted.
//   - No rollback says that a committed transaction had no effect.
//   - It does not commit below a read that has pushed it.
//   - A staged commit may have been acknowledged to the client. It keeps its timestamp and is not
//     aborted, unless its coordinator gives it up or a recovery finds a write missing.

// promises holds what responses have said about each transaction, by its index.
type promises [maxEvalTxns]txnPromises

type txnPromises struct {
	committedAt hlc.Timestamp
	aborted     bool
	pushes      []attempt // commits of that epoch or a later one must not be below
	staged      attempt
	stagedBy    *kv.EndTxnRequest // nil unless the promise of a staged commit holds
	// newestEpoch is the highest that a request has shown. A restart gives up the earlier ones.
	newestEpoch int32
	// renewedMinTS is set if the coordinator has given up an earlier MinTS, before its first lock.
	renewedMinTS hlc.Timestamp
}

// attempt is an epoch of a transaction with a timestamp.
type attempt struct {
	epoch int32
	ts    hlc.Timestamp
}

func attemptOf(t *kv.TxnMeta) attempt { return attempt{t.Epoch, t.WriteTS} }

// of returns the promises about a transaction that a request names, and notes the request's epoch.
func (all *promises) of(t *kv.TxnMeta) *txnPromises {
	p := &all[t.ID[0]]
	p.newestEpoch = max(p.newestEpoch, t.Epoch)
	return p
}

// observe records the responses of a successful batch, which has returned txn. It returns an error
// if one of them breaks a promise.
func (all *promises) observe(ba *kv.BatchRequest, responses []kv.Response, txn *kv.Txn) (err error) {
	for i := 0; i < len(responses) && err == nil; i++ {
		switch q := ba.Requests[i].(type) {
		case *kv.EndTxnRequest:
			err = all.of(&ba.Txn.TxnMeta).ended(q, ba.Txn.WriteTS, responses[i].(*kv.EndTxnResponse), txn)
		case *kv.PushTxnRequest:
			p, pushee := all.of(&q.Pushee), &responses[i].(*kv.PushTxnResponse).Pushee
			err = p.reportedToOthers(pushee)
			if !pushee.Status.Finalized() {
				// The pusher reads below the reported timestamp, without the transaction's writes.
				p.pushes = append(p.pushes, attempt{pushee.Epoch, pushee.WriteTS.Backward(q.PushTo)})
			}
		case *kv.QueryTxnRequest:
			t := &responses[i].(*kv.QueryTxnResponse).Txn
			err = all.of(&q.Txn).reportedToOthers(t)
		case *kv.RecoverTxnRequest:
			p, t := all.of(&q.Txn), &responses[i].(*kv.RecoverTxnResponse).Recovered
			if !q.ImplicitlyCommitted && attemptOf(&q.Txn) == p.staged {
				p.stagedBy = nil // a write is missing, so the commit was never acknowledged
			}
			err = p.reportedToOthers(t)
		}
	}
	return err
}

// ended checks the response to a commit or a rollback, which was sent with the timestamp sentAt.
func (p *txnPromises) ended(q *kv.EndTxnRequest, sentAt hlc.Timestamp, response *kv.EndTxnResponse, txn *kv.Txn) error {
	if q.Commit && q != p.stagedBy && p.staged.ts.Less(sentAt) {
		// The coordinator has given the commit up. A different request alone does not show that, because
		// a router may divide each attempt differently.
		p.stagedBy = nil
	}
	if response.Undone && !p.committedAt.IsEmpty() {
		return fmt.Errorf("a response reports that the commit at %v is undone", p.committedAt)
	}
	at := attemptOf(&txn.TxnMeta)
	if txn.Status != kv.Staging {
		return p.reported(txn.Status, at)
	}
	at.ts = response.StagingTS
	if err := p.reported(kv.Staging, at); err != nil {
		return err
	}
	p.staged, p.stagedBy = at, q
	return p.checkCommit(at)
}

// reportedToOthers is reported for the response to a push, a query or a recovery. The abort of a MinTS
// under which the transaction had no locks promises nothing.
func (p *txnPromises) reportedToOthers(t *kv.Txn) error {
	if t.Status == kv.Aborted && t.MinTS.Less(p.renewedMinTS) {
		return nil
	}
	return p.reported(t.Status, attemptOf(&t.TxnMeta))
}

// reported checks and records the state of the transaction in a response.
func (p *txnPromises) reported(status kv.TxnStatus, at attempt) error {
	mayBeAcknowledged := p.stagedBy != nil && p.staged.epoch == p.newestEpoch
	keepsCommit := at == p.staged && (status == kv.Staging || status == kv.Committed)
	if mayBeAcknowledged && !keepsCommit {
		return fmt.Errorf("the commit at %v may have been acknowledged, but its transaction is %s at %v", p.staged.ts, status, at.ts)
	}
	switch status {
	case kv.Committed:
		if err := p.checkCommit(at); err != nil {
			return err
		}
		p.committedAt, p.stagedBy = at.ts, nil
	case kv.Aborted:
		// A committed transaction looks aborted once its locks are resolved and its record is gone.
		p.aborted = p.committedAt.IsEmpty()
	}
	return nil
}

// checkCommit returns an error if this commit must not be acknowledged.
func (p *txnPromises) checkCommit(at attempt) error {
	switch {
	case p.committedAt == at.ts:
		return nil
	case !p.committedAt.IsEmpty():
		return fmt.Errorf("a transaction commits at both %v and %v", p.committedAt, at.ts)
	case p.aborted:
		return fmt.Errorf("a transaction commits at %v after it was reported as aborted", at.ts)
	}
	for _, push := range p.pushes {
		if push.epoch <= at.epoch && at.ts.Less(push.ts) {
			return fmt.Errorf("a transaction commits at %v, although a reader has pushed it to %v", at.ts, push.ts)
		}
	}
	return nil
}
