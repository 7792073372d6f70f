package kvclient

import (
	"simulacrum/db/kv"
	"simulacrum/sim/env"
)

// prepare sets up the next attempt after a retryable error. An aborted transaction gets a new ID. Any
// other keeps its locks, and moves to the next epoch at a timestamp above the conflict.
func (c *coordinator) prepare(err *kv.Error) {
	c.sent = false
	c.failedAttempts++
	priority := c.nextPriority()
	if err.Kind == kv.TransactionAborted || c.txn.Status == kv.Aborted {
		c.s.p.Probe(ProbeTxnAborted)
		c.s.metrics.Aborts++
		c.cleanUp()
		old := c.txn
		c.locker.earlierEpochs = c.locker.conflicts(old)
		c.txn = c.s.begin(old.Name, priority, old.CommitWait)
		c.txn.Priority = priority // begin draws one instead of MinPriority
		c.txn.Isolation, c.txn.MixedLevels, c.txn.DeadlockTimeout = old.Isolation, old.MixedLevels, old.DeadlockTimeout
		c.restarted(true)
		return
	}
	c.s.p.Probe(ProbeTxnRestarted)
	c.s.metrics.Restarts++
	if c.attempts != nil {
		c.attempts.Conflicted(c.txn, c.txn.WriteTS.Forward(retryAt(err)), err)
	}
	c.txn.Restart(priority, retryAt(err))
	c.restarted(false)
}

// nextPriority returns the priority of the next attempt. Once its optimistic attempts have failed, a
// transaction is ranked by its age. MinPriority is never raised, since it promises that others do not wait.
func (c *coordinator) nextPriority() int32 {
	if c.failedAttempts < optimisticAttempts || c.txn.Priority == kv.MinPriority {
		return c.txn.Priority
	}
	return max(c.txn.Priority, kv.SeniorPriority(c.began))
}

func (c *coordinator) restarted(newID bool) {
	c.released = lockReleaser{}
	for _, l := range c.chain() {
		l.restarted(newID)
	}
}

// Restart implements kv.TxnSender. The attempt begins at the present, or above its conflict if that is later.
// That of a starving transaction may begin in the future.
func (c *coordinator) Restart(t env.Task) *kv.Error {
	if err := c.lock(t); err != nil {
		return err
	}
	defer c.unlock()
	if c.state != txnRetry {
		return kv.Errorf(kv.TransactionStatus, "no restart is due")
	}
	c.state, c.err = txnActive, nil
	// The conflict may be seconds old. An attempt that began just above the closed timestamp would be
	// pushed again as soon as that moves. A weak transaction takes a new snapshot by itself.
	if !c.txn.Isolation.Weak() {
		c.txn.Refreshed(c.s.clock.Now().Add(c.lead()))
	}
	if c.attempts != nil {
		c.attempts.Began(c.s.clock.PhysicalNow())
	}
	return nil
}
