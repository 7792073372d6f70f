// Package fairshare orders the runs of a sweep so that each scenario gets the same share of a time
// budget. Scenarios differ in cost by a factor of 50, so with equal numbers of runs the cheap ones
// would get almost none of the time.
package fairshare

import (
	"cmp"
	"time"
)

// Queue hands out numbered runs, each of which belongs to a group. It is not safe for concurrent use.
type Queue struct {
	runs    int
	pending func(group, run int) bool
	groups  []account
}

// account is the progress of one group.
type account struct {
	next              int // no earlier run of the group is pending
	started, finished int
	spent             time.Duration
}

// charged returns the time of the finished runs, plus their mean for each run in progress.
func (a *account) charged() time.Duration {
	return a.spent + a.spent/time.Duration(max(a.finished, 1))*time.Duration(a.started-a.finished)
}

// measuring returns the number of runs in progress if the group's cost is still unknown, or else 0.
func (a *account) measuring() int {
	if a.finished > 0 {
		return 0
	}
	return a.started
}

// precedes reports whether a goes before b. A group whose first run is in progress goes last, since
// it would otherwise look free and occupy every worker.
func (a *account) precedes(b *account) bool {
	return cmp.Or(a.measuring()-b.measuring(), cmp.Compare(a.charged(), b.charged()), a.next-b.next) < 0
}

// New returns a queue of the runs 0 to runs-1. pending reports whether a run belongs to a group and
// has yet to be made.
func New(groups, runs int, pending func(group, run int) bool) *Queue {
	return &Queue{runs: runs, pending: pending, groups: make([]account, groups)}
}

// Next returns the first pending run of the group that has used the least time. It returns false if
// no run is left.
func (q *Queue) Next() (run int, ok bool) {
	var best *account
	for group := range q.groups {
		a := &q.groups[group]
		for a.next < q.runs && !q.pending(group, a.next) {
			a.next++
		}
		if a.next < q.runs && (best == nil || a.precedes(best)) {
			best = a
		}
	}
	if best == nil {
		return 0, false
	}
	best.started++
	best.next++
	return best.next - 1, true
}

// Done charges a group for one of the runs that Next has returned.
func (q *Queue) Done(group int, cost time.Duration) {
	q.groups[group].finished++
	q.groups[group].spent += cost
}
