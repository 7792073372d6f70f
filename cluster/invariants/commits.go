package invariants

import (
	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/replica"
)

// maxRecentCommits is the number of commits per range that each new leaseholder is asked about.
const maxRecentCommits = 8

// loggedCommit is a commit and the index of its command in the range's log.
type loggedCommit struct {
	replica.Commit
	index uint64
}

// recentCommits holds the last commits of one range.
type recentCommits struct {
	ring [maxRecentCommits]loggedCommit
	next int
}

func (r *recentCommits) add(index uint64, commits []replica.Commit) {
	for _, c := range commits {
		r.ring[r.next], r.next = loggedCommit{c, index}, (r.next+1)%maxRecentCommits
	}
}

// denied returns a commit before index that committedAt claims never happened.
func (r *recentCommits) denied(index uint64, committedAt func(*kv.TxnMeta) (hlc.Timestamp, bool)) (loggedCommit, bool) {
	for _, c := range r.ring {
		if c.index == 0 || c.index >= index {
			continue
		}
		if at, known := committedAt(&kv.TxnMeta{ID: c.ID, MinTS: c.MinTS}); known && at.IsEmpty() {
			return c, true
		}
	}
	return loggedCommit{}, false
}

// checkCommitsKnown checks that a leaseholder would not deny a commit in its log. A coordinator that
// lost the answer to its commit asks the leaseholder, and runs the transaction again after a denial.
// Clients rarely notice a wrong denial, because they usually time out before the lease has moved.
func (w *Watcher) checkCommitsKnown(l *rangeLog, r *replica.Replica, index uint64) {
	if c, ok := l.commits.denied(index, r.CommittedAt); ok {
		w.problem("r%d: leaseholder %s denies that transaction %s committed, which it did at index %d", l.id, r.Self(), kv.FormatTxnID(c.ID), c.index)
	}
}
