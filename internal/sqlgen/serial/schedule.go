package serial

import (
	"cmp"
	"math"
	"slices"

	"simulacrum/checker/history"
)

// entry is a transaction at its position in the serial order.
type entry struct {
	*Txn
	at history.Timestamp
}

// visible returns the timestamp at which the transaction took effect, or zero.
func (x *Txn) visible() history.Timestamp {
	if x.Job != nil {
		return x.Job.Visible
	}
	return x.Commit
}

func less(a, b history.Timestamp) bool { return a.Compare(b) < 0 }

// schedule returns the transactions that took effect, in serial order.
func schedule(txns []*Txn) []entry {
	var order []entry
	for _, x := range txns {
		if at := x.visible(); !at.IsZero() {
			order = append(order, entry{x, at})
		}
	}
	slices.SortStableFunc(order, func(a, b entry) int {
		return cmp.Or(a.at.Compare(b.at), cmp.Compare(tieBreak(a.Txn), tieBreak(b.Txn)))
	})
	return order
}

// tieBreak orders transactions with equal timestamps. A writer that has read another's write
// sent its commit later, and a reader sees all writes at its own timestamp.
func tieBreak(x *Txn) int64 { return cmp.Or(x.Sequence, math.MaxInt64) }

// rejection is a failed statement whose transaction has no commit timestamp. The reference must
// reject it too, after replaying at least first and at most last entries of the schedule.
type rejection struct {
	txn         *Txn
	step        *Step
	got         *Result
	first, last int
	// want is the reference's result in the most recent state that was tried.
	want *Result
}

// rejections returns the failed implicit statements and failed jobs, ordered by first.
func rejections(txns []*Txn, order []entry) []*rejection {
	var all []*rejection
	for _, x := range txns {
		if !x.Implicit || x.Historical {
			continue
		}
		s := &x.Steps[0]
		switch {
		case x.Job != nil && x.Job.Visible.IsZero() && x.Job.Failure.Failed() && !x.Job.End.IsZero():
			all = append(all, &rejection{txn: x, step: s, got: &x.Job.Failure,
				first: countBefore(order, x.Commit), last: countBefore(order, x.Job.End)})
		case x.Commit.IsZero() && s.Result != nil && s.Result.Failed():
			first, last := concurrentEntries(order, x)
			all = append(all, &rejection{txn: x, step: s, got: s.Result, first: first, last: last})
		}
	}
	slices.SortStableFunc(all, func(a, b *rejection) int { return cmp.Compare(a.first, b.first) })
	return all
}

func countBefore(order []entry, at history.Timestamp) int {
	n, _ := slices.BinarySearchFunc(order, at, func(e entry, at history.Timestamp) int { return e.at.Compare(at) })
	return n
}

// concurrentEntries returns the shortest and the longest prefix of the schedule that x can have
// seen. Timestamps follow real time only between transactions that conflict, so x may belong
// outside these bounds, but then the entries in between have no effect on it.
func concurrentEntries(order []entry, x *Txn) (first, last int) {
	first = len(order)
	for i, e := range order {
		if e.Sequence == 0 {
			continue
		}
		if e.Returned >= x.Invoked {
			first = min(first, i)
		}
		if e.Invoked <= x.Returned {
			last = i + 1
		}
	}
	return min(first, last), last
}
