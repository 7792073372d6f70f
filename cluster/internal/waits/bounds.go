package waits

import (
	"slices"
	"time"

	"simulacrum/db/server"
	"simulacrum/sim/env"
)

// These times repeat rules of the database. They are not imported, so that a wrong change of a rule
// does not change the check with it.
const (
	// workTime covers the round trips and syncs of one call, which take a few milliseconds each.
	workTime = 150 * time.Millisecond
	// queuePoll is the longest interval at which a waiter for a table or advisory lock reads its queue.
	queuePoll = 500 * time.Millisecond
	// leftoverDelay is how long a request delays its pushes, in total, at the locks of finished transactions.
	leftoverDelay = 500 * time.Millisecond
	// resolveTime covers one push and the resolution of one lock.
	resolveTime = 20 * time.Millisecond
	// livenessSlack is how long table locks and descriptor leases outlast their node's liveness record.
	livenessSlack = 5 * time.Second
	// deadlockSearch is the default of deadlock_timeout, and the interval of further searches.
	deadlockSearch = time.Second
	// maxCommitAttempt limits the wait for the response to a commit, whatever kvclient.timeout is.
	maxCommitAttempt = 10 * time.Second
	// batchDeadlineFactor is the deadline of a SQL statement's batch, in units of kvclient.timeout.
	batchDeadlineFactor = 6
	// schemaChangeSteps is the most descriptor versions that one of the test's schema changes writes.
	schemaChangeSteps = 5
	// leasePoll is the longest interval at which such a step looks for older descriptor leases.
	leasePoll = time.Second
	// announceAgain is when a step repeats its announcement. Without weak levels, the first may be skipped.
	announceAgain = 3 * time.Second
	// jobExpiry is the time without a heartbeat after which a job, or its claim on the catalog, ends.
	jobExpiry = 10 * time.Second
)

// bounds are the longest times that the database's knobs allow.
type bounds struct {
	prompt     time.Duration // for a call that nothing blocks
	commitWait time.Duration // added to each commit
	deadlock   time.Duration // to break a cycle
	request    time.Duration // the knob kvclient.timeout
	idle       time.Duration // until a gateway rolls back a silent key-value session
	disconnect time.Duration // until it rolls back one whose connection broke
	expiration time.Duration // until a transaction without heartbeats can be aborted
	orphan     time.Duration // until all locks and leases of a failed gateway have ended
	retry      time.Duration // to repeat a request whose connection broke
	election   time.Duration // to replace a Raft leader
	failover   time.Duration // to replace a failed leaseholder
}

func newBounds(p env.Process, maxOffset time.Duration) bounds {
	all := server.Knobs()
	knob := func(name string) time.Duration {
		i := slices.IndexFunc(all, func(k *env.Knob) bool { return k.Name == name })
		return time.Duration(p.Knob(all[i]))
	}
	// Back-offs are drawn up to one and a half times their nominal length.
	backoff := func(name string) time.Duration { return knob(name) * 3 / 2 }
	push := max(knob("lock.push.liveness"), knob("lock.push.deadlock"))
	b := bounds{
		prompt: workTime + push,
		// The commit timestamp may come from a clock that is ahead by the maximum offset.
		commitWait: knob("txn.commit_wait") * 2 * maxOffset,
		deadlock:   2*deadlockSearch + knob("txnwait.query"),
		request:    knob("kvclient.timeout"),
		idle:       knob("session.idle"),
		// A gateway that finds a step running looks again after another grace period.
		disconnect: 2 * knob("session.grace"),
		expiration: knob("txn.expiration") + maxOffset,
		// Both directions are dialled again, and the router's back-off doubles meanwhile.
		retry:    4*backoff("rpc.backoff_min") + backoff("kvclient.backoff_min"),
		election: (2*knob("raft.election.ticks") + 1) * knob("raft.tick"),
	}
	b.orphan = max(b.expiration, knob("liveness.expiry")+livenessSlack+2*maxOffset, jobExpiry) + queuePoll
	detection := knob("rpc.ping_interval") + knob("rpc.ping_timeout")
	redial := backoff("rpc.backoff_max") + backoff("kvclient.backoff_max")
	// The liveness range must recover first. Only then can the failed node's epoch be ended.
	livenessRange := max(knob("lease.duration")+maxOffset, detection+b.election)
	otherRange := max(knob("liveness.expiry")+maxOffset, detection+b.election)
	b.failover = livenessRange + otherRange + b.election + redial // one election may fail
	return b
}
