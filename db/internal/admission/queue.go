package admission

import (
	"errors"
	"slices"
	"time"

	"simulacrum/sim/env"
)

var (
	knobEnabled  = &env.Knob{Name: "admission.enabled", Default: 1, Min: 0, Max: 1, Doc: "1: an overloaded node queues new work and rejects what waits too long"}
	knobRunnable = &env.Knob{Name: "admission.runnable", Default: 32, Min: 4, Max: 256, Doc: "events waiting for the processor at which a node is overloaded"}
	knobMaxWait  = &env.Knob{Name: "admission.max_wait", Default: int64(200 * time.Millisecond), Min: int64(50 * time.Millisecond), Max: int64(5 * time.Second),
		Time: true, Doc: "time in the admission queue after which a new transaction can be rejected"}
)

// Knobs lists the tunables of the package.
func Knobs() []*env.Knob { return []*env.Knob{knobEnabled, knobRunnable, knobMaxWait} }

// ErrOverloaded is returned for work that was rejected before it started.
var ErrOverloaded = errors.New("the node is overloaded")

// Priority orders the work in a Queue.
type Priority uint8

// The priorities, in ascending order. Low, Normal and High are for new transactions.
const (
	Low Priority = iota
	Normal
	High
	// Started is for work that another node has admitted. It is never rejected, because that would
	// waste what has been done for it.
	Started
	numPriorities
)

// minWaiters is the number of new transactions that may wait for any time. A node that is merely
// slow, or was paused, has few waiters and rejects none.
const minWaiters = 16

// Stats counts the decisions of a Queue.
type Stats struct {
	Admitted int64
	Queued   int64 // had to wait, whatever the outcome
	Rejected int64
}

// Queue admits work to one node. A nil Queue admits everything.
type Queue struct {
	p         env.Process
	scheduler env.Scheduler
	limit     int
	maxWait   time.Duration

	waiters   [numPriorities][]*waiter // each in order of arrival
	scheduled bool                     // a call of dispatch is pending; true while there are waiters
	stats     Stats

	// window is the length of the run queue up to which work is admitted: at most limit. It shrinks
	// while a round of the run queue is slow, because a few expensive requests delay heartbeats as
	// much as many cheap ones.
	window     int
	roundStart time.Duration // Mono, when dispatch was scheduled
}

type waiter struct {
	since    time.Duration // Mono
	decision env.Promise[struct{}]
}

// New returns the queue of a process. It returns nil if admission control is turned off, or if the
// environment does not implement env.Scheduler.
func New(p env.Process) *Queue {
	scheduler, ok := p.(env.Scheduler)
	limit, maxWait := int(p.Knob(knobRunnable)), env.Duration(p, knobMaxWait)
	if p.Knob(knobEnabled) == 0 || !ok {
		return nil
	}
	return &Queue{p: p, scheduler: scheduler, limit: limit, window: limit, maxWait: maxWait}
}

// Stats returns the counters of the queue.
func (q *Queue) Stats() Stats {
	if q == nil {
		return Stats{}
	}
	return q.stats
}

// Admit waits until the work may start. It returns ErrOverloaded, or the task's error.
func (q *Queue) Admit(t env.Task, priority Priority) error {
	if q == nil {
		return nil
	}
	if !q.scheduled && q.scheduler.Runnable() < q.window {
		q.stats.Admitted++
		return nil
	}
	w := &waiter{since: q.p.Mono()}
	q.waiters[priority] = append(q.waiters[priority], w)
	q.stats.Queued++
	q.schedule()
	_, err := w.decision.Wait(t, "admission", -1)
	if !w.decision.Ready() {
		q.waiters[priority] = slices.DeleteFunc(q.waiters[priority], func(o *waiter) bool { return o == w })
	}
	return err
}

// schedule appends dispatch to the run queue, so that it runs once in each round of that queue.
func (q *Queue) schedule() {
	if !q.scheduled {
		q.scheduled, q.roundStart = true, q.p.Mono()
		q.p.After(0, "admission: dispatch", q.dispatch)
	}
}

// dispatch admits as many waiters as the run queue has room for, and rejects those that have
// waited too long.
func (q *Queue) dispatch() {
	q.scheduled = false
	if q.p.Mono()-q.roundStart > q.maxWait/2 {
		q.window = max(q.window/2, 1)
	} else {
		q.window = min(q.window+1, q.limit)
	}
	// Arrivals alone can keep the run queue long. Admitting one waiter in each round ensures progress.
	free := max(q.window-q.scheduler.Runnable(), 1)
	for p := int(Started); p >= 0; p-- {
		for ; free > 0 && len(q.waiters[p]) > 0; free-- {
			q.stats.Admitted++
			q.decide(Priority(p), nil)
		}
	}
	rejectable, deadline := len(q.waiters[Low])+len(q.waiters[Normal])+len(q.waiters[High]), q.p.Mono()-q.maxWait
	for p := range Started {
		for ; rejectable > minWaiters && len(q.waiters[p]) > 0 && q.waiters[p][0].since < deadline; rejectable-- {
			q.stats.Rejected++
			q.decide(p, ErrOverloaded)
		}
	}
	if rejectable+len(q.waiters[Started]) > 0 {
		q.schedule()
	}
}

// decide removes the oldest waiter of a priority and wakes it.
func (q *Queue) decide(p Priority, err error) {
	w := q.waiters[p][0]
	q.waiters[p] = q.waiters[p][1:]
	w.decision.Resolve(struct{}{}, err)
}
