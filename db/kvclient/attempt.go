package kvclient

import (
	"math"
	"time"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/rpc"
	"simulacrum/sim/env"
)

// attemptTimeout returns how long to wait for one replica's response before sending the batch again.
// Only some reads, and the requests that begin or end a transaction, have a limit below their deadline.
func (o *op) attemptTimeout(toLeaseholder bool) time.Duration {
	if ba := o.ba; ba.Patient && ba.Deadline == 0 && ba.Txn != nil && provesOrFences(ba) {
		// A commit depends on these requests, so they are sent again as soon as the commit would be.
		return min(o.r.set.timeout, time.Duration(knobTimeout.Default))
	}
	switch ba := o.ba; {
	case o.safe && ba.ReadsOnly() && (ba.Txn == nil || o.near && !toLeaseholder):
		return o.r.set.readAttempt
	case ba.Patient && ba.Deadline == 0 && ba.EndTxn() != nil:
		// The long deadline of a patient batch is for finding a leaseholder. If a lost commit used it
		// up, heartbeats would keep the transaction's locks alive for all that time. For the same reason
		// the knob kvclient.timeout can only shorten an attempt.
		timeout := min(o.r.set.timeout, time.Duration(knobTimeout.Default))
		if !ba.Locks() {
			return timeout
		}
		// A new attempt restarts the timers of a lock wait, so they must be able to expire in one.
		return max(timeout, 2*ba.LockTimeout, 2*ba.Txn.DeadlockTimeout)
	case ba.Patient && ba.Deadline == 0 && createsRecordWithoutWaiting(ba):
		// While the response is missing, the session's table locks block other sessions.
		return min(o.r.set.timeout, time.Duration(knobTimeout.Default))
	}
	return math.MaxInt64
}

// createsRecordWithoutWaiting reports whether a batch creates a transaction's record without waiting for any lock.
func createsRecordWithoutWaiting(ba *kv.BatchRequest) bool {
	return len(ba.Requests) > 0 && ba.Requests[0].Method() == kv.HeartbeatTxn && (len(ba.Requests) == 1 || ba.WaitPolicy == kv.WaitError)
}

// attemptTimedOut returns the result of an attempt that the replica gave up before executing it.
// Waiting for a lock must not use up the deadline of a patient batch.
func (o *op) attemptTimedOut(br *kv.BatchResponse) (*kv.BatchResponse, error) {
	switch {
	case (o.ba.EndTxn() != nil || o.ba.LockTimeout > 0 || o.ba.Txn == nil) && waitsOn(o.t, o.ba, br.Err):
		return br, nil // resumeWait sends it again
	case o.ba.EndTxn() == nil:
		return nil, br.Err
	}
	return nil, &rpc.Error{Peer: "a replica", Cause: br.Err} // not Sent, so the commit is not in doubt
}

// addWaited adds the duration of earlier attempts to a batch that is sent again.
func addWaited(ba *kv.BatchRequest, d time.Duration) {
	if ba.Txn != nil && ba.Txn.MixedLevels {
		ba.Waited += d
	}
}

// resumeWait sends a batch again for as long as its deadline interrupts a wait for a lock. br is the
// response to the first sending, which began at the given time.
func (r *Router) resumeWait(t env.Task, ba *kv.BatchRequest, br *kv.BatchResponse, began time.Duration) *kv.BatchResponse {
	var key keys.Key
	var atKey time.Duration
	for sent := began; waitsOn(t, ba, br.Err); {
		now, again := r.p.Mono(), *ba
		if !key.Equal(br.Err.Detail.Key) {
			key, atKey = br.Err.Detail.Key, 0
		}
		// The replica restarts its timer, so a lock timeout near or beyond the deadline might never expire.
		if atKey += now - sent; 2*ba.LockTimeout > now-sent {
			again.LockTimeout = max(ba.LockTimeout-atKey, 1)
		}
		addWaited(&again, now-began)
		sent, br = now, r.route(t, &again)
	}
	return br
}
