package attempts

import (
	"fmt"
	"time"

	"simulacrum/checker"
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/kvclient"
)

const (
	// maxNeedlessRestarts is how often conflicts that are over may restart one transaction. A second
	// one shows that restarts do not catch up with the present.
	maxNeedlessRestarts = 1
	// maxDetails is the number of violations that a verdict describes.
	maxDetails = 10
)

// Run is what a Checker needs to know of its run.
type Run interface {
	// Moment returns the present time as text, and the number of the present event.
	Moment() (at string, event uint64)
	// ReadsMayBeStale reports whether clocks are so far apart that a former leaseholder may serve reads.
	ReadsMayBeStale() bool
}

// Checker holds the results for all transactions of a run. The zero value is ready for use.
type Checker struct {
	txns, restarts, needless, reads int64
	wrongReads, starved             violations
}

// violations are those of one check.
type violations struct {
	details []string
	event   uint64 // of the first
}

// Observe returns the observer of a new transaction.
func (c *Checker) Observe(run Run, gateway kv.NodeID, maxOffset time.Duration) kvclient.AttemptObserver {
	c.txns++
	return &observer{checker: c, run: run, gateway: gateway, maxOffset: maxOffset}
}

// Verdicts returns the verdicts of both checks, or none if there was no transaction.
func (c *Checker) Verdicts() []checker.Verdict {
	if c.txns == 0 {
		return nil
	}
	reads := c.wrongReads.verdict("attempt-reads", c.reads,
		fmt.Sprintf("%s agreed with what the same attempt had written or read", checker.Plural(int(c.reads), "read")))
	progress := c.starved.verdict("needless-restarts", c.restarts,
		fmt.Sprintf("%s, %d without a rival; a transaction may have %d of those", checker.Plural(int(c.restarts), "restart"), c.needless, maxNeedlessRestarts))
	return []checker.Verdict{reads, progress}
}

// verdict returns the verdict of a check that has judged some number of cases.
func (f *violations) verdict(check string, judged int64, passed string) checker.Verdict {
	if len(f.details) > 0 {
		return checker.Verdict{Check: check, Valid: checker.Violation, Summary: f.details[0], Details: f.details[1:], Event: f.event}
	}
	return checker.Verdict{Check: check, Valid: checker.OK, Summary: passed, Unjudged: judged == 0}
}

// observer follows one transaction.
type observer struct {
	checker   *Checker
	run       Run
	gateway   kv.NodeID
	maxOffset time.Duration
	needless  int

	// Of the present attempt.
	began        int64
	known        knownValues
	deletedRange bool
}

// Began implements kvclient.AttemptObserver.
func (o *observer) Began(wall int64) {
	o.began = wall
	o.known = nil
	o.deletedRange = false
}

// Conflicted implements kvclient.AttemptObserver.
func (o *observer) Conflicted(txn *kv.Txn, needed hlc.Timestamp, cause *kv.Error) {
	o.checker.restarts++
	if txn.ReadTSFixed || txn.Isolation.Weak() { // the client or the oracle has chosen the timestamp
		return
	}
	// A rival that is still at work may have a clock that lags by the maximum offset.
	age := time.Duration(o.began - needed.Wall)
	if needed.LessEq(txn.ReadTS) || age <= o.maxOffset {
		return
	}
	o.checker.needless++
	o.needless++
	if o.needless == maxNeedlessRestarts+1 {
		o.report(&o.checker.starved, txn, fmt.Sprintf("restarted %d times without a rival, last for a conflict %.1f s before the attempt began: %v", o.needless, age.Seconds(), cause))
	}
}

func (o *observer) report(to *violations, txn *kv.Txn, what string) {
	at, event := o.run.Moment()
	if len(to.details) == 0 {
		to.event = event
	}
	if len(to.details) < maxDetails {
		to.details = append(to.details, fmt.Sprintf("%s: transaction %s on n%d %s", at, kv.FormatTxnID(txn.ID), o.gateway, what))
	}
}
