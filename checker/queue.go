package checker

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"simulacrum/checker/history"
)

// A queue with unique elements needs no search. It is linearizable unless an element is dequeued
// without an enqueue, is dequeued twice or overtakes another, or a dequeue finds nothing while the
// queue is never empty (Henzinger, Sezgin and Vafeiadis, "Aspect-oriented linearizability proofs").

// queued is an element with its operations. dequeue is nil if the element stays in the queue.
type queued struct{ enqueue, dequeue *porcupine.Operation }

// until returns the time up to which the element was certainly not dequeued.
func (q *queued) until() int64 {
	if q.dequeue == nil {
		return math.MaxInt64
	}
	return q.dequeue.Call
}

func (q *queued) unseen() bool { return q.dequeue == nil || isOpen(*q.dequeue) }

// uniqueQueue decides a queue that starts empty and whose elements are unique.
func (k *searchKey) uniqueQueue() (wrong *counterexample, decided bool) {
	byValue := map[int64]*queued{}
	var all []*queued
	var takes, empty, open []*porcupine.Operation
	for i := range k.ops {
		o := &k.ops[i]
		a := inputOf(*o).actions[0]
		n, single := a.Arg.Int()
		switch {
		case len(inputOf(*o).actions) > 1 || !k.inits.IsAbsent():
			return nil, false
		case a.F == history.Append && single && byValue[n] == nil:
			byValue[n] = &queued{enqueue: o}
			all = append(all, byValue[n])
		case a.F != history.Dequeue || len(elements(a.Result)) > 1 || isOpen(*o) && !a.Result.IsNone():
			return nil, false
		case isOpen(*o):
			open = append(open, o)
		case len(elements(a.Result)) == 0:
			empty = append(empty, o)
		default:
			takes = append(takes, o)
		}
	}
	for _, o := range takes {
		q := byValue[elements(inputOf(*o).actions[0].Result)[0]]
		if q == nil || o.Return < q.enqueue.Call {
			return nil, false // phantom reports it
		}
		if q.dequeue != nil {
			return queueCounterexample("An element was dequeued twice", o, nil, q), true
		}
		q.dequeue = o
	}
	// Dequeues of unknown outcome help most if the earliest takes the oldest unseen element.
	slices.SortStableFunc(all, func(a, b *queued) int { return cmp.Compare(a.enqueue.Return, b.enqueue.Return) })
	slices.SortStableFunc(open, func(a, b *porcupine.Operation) int { return cmp.Compare(a.Call, b.Call) })
	for _, q := range all {
		if q.dequeue == nil && len(open) > 0 {
			q.dequeue, open = open[0], open[1:]
		}
	}
	return checkQueueOrder(all, empty), true
}

// checkQueueOrder looks for a dequeue that skipped an element. all is sorted by the returns of the
// enqueues, and empty are the dequeues that found nothing.
func checkQueueOrder(all []*queued, empty []*porcupine.Operation) *counterexample {
	longest := make([]*queued, len(all)+1) // the element of all[:i] that stays longest
	for i, q := range all {
		longest[i+1] = longest[i]
		if i == 0 || q.until() > longest[i].until() {
			longest[i+1] = q
		}
	}
	enqueuedBefore := func(t int64) *queued {
		return longest[sort.Search(len(all), func(i int) bool { return all[i].enqueue.Return >= t })]
	}
	for _, q := range all {
		if older := enqueuedBefore(q.enqueue.Call); older != nil && !q.unseen() && q.dequeue.Return < older.until() {
			return queueCounterexample("An element was dequeued while an older one was still in the queue", q.dequeue, all, q, older)
		}
	}
	for _, o := range empty {
		var present []*queued
		for t := o.Call; ; {
			q := enqueuedBefore(t)
			if q == nil || q.until() <= t {
				break
			}
			present = append(present, q)
			t = q.until()
			if t > o.Return {
				return queueCounterexample("A dequeue found nothing, although the queue was never empty while it ran", o, all, present...)
			}
		}
	}
	return nil
}

// queueCounterexample lists the operations of the involved elements. An unseen element brings the
// older unseen ones along, because they use up the dequeues of unknown outcome.
func queueCounterexample(reason string, wrong *porcupine.Operation, all []*queued, involved ...*queued) *counterexample {
	c := &counterexample{reason: reason, wrong: *wrong, selfContained: true}
	older := 0
	for _, q := range involved {
		if q.unseen() {
			older = max(older, slices.Index(all, q))
		}
	}
	for _, q := range all[:older] {
		if q.unseen() {
			involved = append(involved, q)
		}
	}
	for _, q := range involved {
		c.others = append(c.others, *q.enqueue)
		if q.dequeue != nil {
			c.others = append(c.others, *q.dequeue)
		}
	}
	return c
}
