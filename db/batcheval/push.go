package batcheval

import (
	"simulacrum/db/concurrency"
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
)

// pushee is what is known of a transaction, from its record or without one.
func (ev *evaluation) pushee(anchor keys.Key, meta *kv.TxnMeta) (txn *kv.Txn, exists bool, err error) {
	rec, err := ev.record(anchor, meta.ID)
	if err != nil || rec != nil {
		return rec, rec != nil, err
	}
	txn = &kv.Txn{TxnMeta: *meta, LastHeartbeat: meta.MinTS}
	txn.Key, txn.Sequence = anchor, 0
	if ev.canCreate(anchor, meta) != nil {
		// It was over, and its locks were resolved before its record went; or it was
		// aborted before it had one.
		txn.Status = kv.Aborted
	}
	txn.WriteTS = txn.WriteTS.Forward(ev.ec.Reads().MinCommit(anchor, meta.ID))
	return txn, false, nil
}

// pushTxn aborts a transaction or raises its timestamp, or returns the reason why it cannot.
//
// It ignores the timestamp of the lock that the pusher met. A delayed copy of a request can leave a
// lock above the timestamp at which its transaction commits, or has committed implicitly.
func (ev *evaluation) pushTxn(q *kv.PushTxnRequest) (kv.Response, error) {
	met := q.Pushee
	met.WriteTS = hlc.Timestamp{}
	pushee, exists, err := ev.pushee(q.Key, &met)
	if err != nil {
		return nil, err
	}
	if !pushee.Status.Finalized() {
		if pushee.Status == kv.Staging && pushee.Epoch < met.Epoch {
			// A coordinator restarts only if it knows that its commit has failed.
			ev.ec.Env().Probe(ProbeStagingVoid)
			pushee.Status, pushee.InFlight = kv.Pending, nil
		}
		pushee.Epoch = max(pushee.Epoch, met.Epoch)
		pushee.Priority = max(pushee.Priority, met.Priority)
	}
	if s, ok := ev.ec.Requests().(*concurrency.Sequencer); ok && s.Overtakes(q) {
		forced := *q
		forced.Force, q = true, &forced
	}
	switch concurrency.JudgePush(q, pushee, ev.now, ev.ec.TxnExpiration()) {
	case concurrency.PushWaits:
		if ev.alone() && ev.in.Batch.WaitPolicy == kv.WaitBlock {
			ev.PushWaits = pushee
		}
		e := kv.Errorf(kv.TransactionPush, "")
		e.Detail = &kv.ErrorDetail{Pushee: pushee}
		return nil, e
	case concurrency.PushRecovers:
		e := kv.Errorf(kv.IndeterminateCommit, "")
		e.Detail = &kv.ErrorDetail{Pushee: pushee}
		return nil, e
	case concurrency.PushMoves:
		pushee.WriteTS = pushee.WriteTS.Forward(q.PushTo)
		if exists && q.Type != kv.PushSnapshot { // a reader leaves only a marker, which needs no consensus
			ev.putRecord(q.Key, pushee)
		} else {
			ev.Effects.Heard = append(ev.Effects.Heard, pushee)
			ev.Effects.Pushed = pushee
		}
	case concurrency.PushAborts:
		pushee.Status, pushee.InFlight = kv.Aborted, nil
		if exists {
			ev.putRecord(q.Key, pushee)
		} else {
			ev.Effects.Heard = append(ev.Effects.Heard, pushee)
		}
		ev.Effects.Tombstones = append(ev.Effects.Tombstones, Tombstone{Txn: pushee.TxnMeta})
	}
	return &kv.PushTxnResponse{Pushee: *pushee}, nil
}

// alone reports that the batch has one request, which can wait in the transaction wait queue.
func (ev *evaluation) alone() bool { return len(ev.in.Batch.Requests) == 1 }

func (ev *evaluation) queryTxn(q *kv.QueryTxnRequest) (kv.Response, error) {
	txn, exists, err := ev.pushee(q.Key, &q.Txn)
	if err != nil {
		return nil, err
	}
	if ev.alone() && ev.ec.Requests().HandleQuery(ev.in.Ticket, txn) {
		ev.QueryWaits = true
		return nil, kv.Errorf(kv.TransactionPush, "waits for news")
	}
	resp := &kv.QueryTxnResponse{Exists: exists, Txn: *txn, Waiting: ev.ec.Requests().Dependents(q.Txn.ID)}
	if s, ok := ev.ec.Requests().(*concurrency.Sequencer); ok {
		resp.Contended = s.Waits().Contended(q.Txn.ID)
	}
	return resp, nil
}

func (ev *evaluation) queryWaiters(q *kv.QueryWaitersRequest) (kv.Response, error) {
	s, ok := ev.ec.Requests().(*concurrency.Sequencer)
	if !ok {
		return nil, kv.Errorf(kv.BadRequest, "QueryWaiters needs a sequencer")
	}
	return &kv.QueryWaitersResponse{Waiters: s.Waiters(q.Span())}, nil
}

// recoverTxn ends a transaction that is staging as its writes say, unless it has moved
// on since they were looked at.
func (ev *evaluation) recoverTxn(q *kv.RecoverTxnRequest) (kv.Response, error) {
	txn, exists, err := ev.pushee(q.Key, &q.Txn)
	if err != nil {
		return nil, err
	}
	if !exists || txn.Status != kv.Staging || txn.Epoch != q.Txn.Epoch || txn.WriteTS != q.Txn.WriteTS {
		return &kv.RecoverTxnResponse{Recovered: *txn}, nil
	}
	ev.ec.Env().Probe(ProbeRecovered)
	txn.InFlight = nil
	txn.Status = kv.Aborted
	if q.ImplicitlyCommitted {
		txn.Status = kv.Committed
	}
	ev.putRecord(q.Key, txn)
	ev.Effects.Finished = txn
	ev.Effects.Tombstones = append(ev.Effects.Tombstones, Tombstone{Txn: txn.TxnMeta})
	return &kv.RecoverTxnResponse{Recovered: *txn}, nil
}
