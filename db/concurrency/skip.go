package concurrency

import (
	"time"

	"simulacrum/db/internal/fanout"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// A lock outlives its transaction until it is resolved, and the locks of a crashed gateway remain
// until a request pushes them. So a read with kv.WaitSkip may skip a key only if the lock's holder
// was open at some time during the request, or its status is unavailable.

// maxHolderWait bounds each wait for the status of holders, which then count as open. The record of
// a holder may be unavailable, or a write of its parallel commit may be waiting for a lock.
const maxHolderWait = 2 * time.Second

// skipCheck is what a request knows about the holders of the keys that it has skipped.
type skipCheck struct {
	open      map[kv.TxnID]bool // never iterated
	unchecked []kv.Lock
}

// HandleSkipped reports whether an evaluation has skipped a lock whose holder may have finished. If so,
// it releases the latches, and the request must be sequenced and evaluated again.
func (s *Sequencer) HandleSkipped(tk *Ticket, skipped []kv.Lock) (again bool) {
	check := &tk.skips
	for _, l := range skipped {
		if !check.open[l.Txn.ID] && l.Txn.ID != tk.req.txnID() && len(l.Txn.Key) > 0 && !s.isReservation(l) {
			check.unchecked = append(check.unchecked, l)
		}
	}
	if len(check.unchecked) == 0 {
		return false
	}
	if check.open == nil {
		check.open = map[kv.TxnID]bool{}
		s.skipping = append(s.skipping, tk)
	}
	s.dropLatches(tk)
	return true
}

// isReservation reports whether l stands for a waiting request instead of a held lock.
func (s *Sequencer) isReservation(l kv.Lock) bool {
	listed := s.locks.get(l.Key)
	return l.Durability == kv.Unreplicated && (listed == nil || listed.holder(l.Txn.ID) == nil)
}

// noteOpen records that a transaction has just acquired a lock. Without that, the workers of a job
// queue would have to check a new holder in every round, and one of them could starve.
func (s *Sequencer) noteOpen(id kv.TxnID) {
	for _, tk := range s.skipping {
		tk.skips.open[id] = true
	}
}

// checkHolders asks for the status of the unchecked holders in parallel, and releases the skipped
// locks of those that have finished. The request holds no latches.
func (s *Sequencer) checkHolders(t env.Task, tk *Ticket) *kv.Error {
	locks, pusher := tk.skips.unchecked, tk.req.meta()
	tk.skips.unchecked = nil
	deadline := s.cfg.Env.Mono() + maxHolderWait
	statuses := map[kv.TxnID]*env.Promise[*kv.Txn]{} // never iterated
	fan := fanout.New(s.cfg.Env, fanout.Resolution, len(locks))
	for i, l := range locks {
		if statuses[l.Txn.ID] != nil {
			continue
		}
		status := new(env.Promise[*kv.Txn])
		statuses[l.Txn.ID] = status
		child := s.cfg.Env.Go("push", func(t env.Task) {
			// A holder whose push fails counts as open.
			finished, _ := fanout.Do(t, fan, i, func() (*kv.Txn, error) { return s.finishedHolder(t, pusher, l.Txn), nil })
			status.Resolve(finished, nil)
		})
		defer child.Cancel(env.ErrCanceled)
	}
	var replicated []kv.LockUpdate
	for _, l := range locks {
		status := statuses[l.Txn.ID]
		finished, err := status.Wait(t, "push", max(0, deadline-s.cfg.Env.Mono()))
		if t.Err() != nil {
			return kv.Errorf(kv.Timeout, "checking the holder of a skipped lock: %s", t.Err())
		}
		if err != nil {
			status.Resolve(nil, nil) // its other locks must not wait again
		}
		switch {
		case finished == nil:
			tk.skips.open[l.Txn.ID] = true
		case l.Durability == kv.Replicated:
			replicated = append(replicated, kv.UpdateOf(finished, keys.Span{Key: l.Key}))
		default:
			s.OnLockUpdated(new(kv.UpdateOf(finished, keys.Span{Key: l.Key})))
		}
	}
	if len(replicated) == 0 {
		return nil
	}
	return s.resolve(t, replicated)
}

// finishedHolder returns the record of a holder that has finished, and nil if it is open or the push
// fails. It aborts an abandoned holder, and waits for a staging one, whose client may already know
// that it has committed.
func (s *Sequencer) finishedHolder(t env.Task, pusher, holder kv.TxnMeta) *kv.Txn {
	for pause := time.Millisecond; ; pause = min(2*pause, maxHolderWait/16) {
		touch := &kv.PushTxnRequest{Key: holder.Key, Pusher: pusher, Pushee: holder, Type: kv.PushTouch}
		txn, err := s.cfg.Transactions.PushTxn(t, touch, kv.WaitError)
		if err == nil && txn.Status.Finalized() {
			return txn
		}
		if err == nil || !err.MetStagingTxn() || t.Sleep(pause) != nil {
			return nil
		}
	}
}
