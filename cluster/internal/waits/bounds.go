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
	schemaChangeSteps = 6
	// leasePoll is the longest interval at which such a step looks for older descriptor leases.
	leasePoll = time.Second
	// announceDelay is how long the rate limit may delay the announcement of a version.
	announceDelay = 250 * time.Millisecond
	// leaseRetry is the interval at which a node tries to take or release a descriptor lease.
	leaseRetry = time.Second
	// leaseGrace is how long an open transaction keeps a lease on outdated descriptors.
	leaseGrace = 5 * time.Second
	// schemaBackoff is the longest pause of a schema change that has conflicted with others.
	schemaBackoff = 5 * time.Second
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
	schemaStep time.Duration // from one version of the catalog to the next

	leasesDescriptors bool // the knob sql.online
	crowdOverloads    bool // a crowd exceeds the knob rpc.max_calls
}

// newBounds returns the bounds for the knobs of p.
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
	support := knob("lease.duration") + maxOffset + knob("closed.lead")
	b.failover = max(support, detection) + 2*b.election + redial // one election may fail
	// Among three nodes, gossip needs at most two hops. The pauses of the waiting step double, so it
	// notices the release of the leases within the same time again.
	spread := announceDelay + 2*knob("gossip.interval")
	// A step may wait for its clock, and commit both a backfill and a descriptor.
	b.schemaStep = spread + min(spread, leasePoll) + maxOffset + 2*b.commitWait
	b.leasesDescriptors = knob("sql.online") == 1
	b.crowdOverloads = knob("rpc.max_calls") < crowdSize
	return b
}
