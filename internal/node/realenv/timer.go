package realenv

import (
	"container/heap"
	"math"
	"time"

	"simulacrum/sim/env"
)

// timer is a pending callback, or the time limit of a task's wait.
type timer struct {
	at    time.Duration // by Mono
	id    env.Timer     // a count of its uses, and its index in Proc.slots in the low 32 bits
	fn    func()        // nil once it is stopped
	task  *task
	index int // in the heap, or unqueued
}

const (
	unqueued = -1
	never    = time.Duration(math.MaxInt64)
)

// timerHeap holds the earliest timer first.
type timerHeap []*timer

func (h timerHeap) Len() int           { return len(h) }
func (h timerHeap) Less(i, j int) bool { return h[i].at < h[j].at }
func (h timerHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].index, h[j].index = i, j
}

// Push implements heap.Interface.
func (h *timerHeap) Push(x any) {
	t := x.(*timer)
	t.index = len(*h)
	*h = append(*h, t)
}

// Pop implements heap.Interface.
func (h *timerHeap) Pop() any {
	last := len(*h) - 1
	t := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	return t
}

// next returns the time of the earliest timer, or never.
func (h timerHeap) next() time.Duration {
	if len(h) == 0 {
		return never
	}
	return h[0].at
}

func (h *timerHeap) add(t *timer, at time.Duration) {
	t.at = at
	heap.Push(h, t)
}

func (h *timerHeap) remove(t *timer) {
	if t.index != unqueued {
		heap.Remove(h, t.index)
		t.index = unqueued
	}
}

// later returns the monotonic time d from now, or never if that overflows.
func (p *Proc) later(d time.Duration) time.Duration {
	now := p.Mono()
	return now + min(d, never-now)
}

// After implements env.Process.
func (p *Proc) After(d time.Duration, label string, fn func()) env.Timer {
	if p.dead {
		return 0
	}
	var t *timer
	if n := len(p.freeSlots); n > 0 {
		t, p.freeSlots = p.freeSlots[n-1], p.freeSlots[:n-1]
	} else {
		t = &timer{id: env.Timer(len(p.slots)), index: unqueued}
		p.slots = append(p.slots, t)
	}
	t.id += 1 << 32
	if t.fn = fn; d > 0 {
		p.timers.add(t, p.later(d))
	} else {
		p.queue = append(p.queue, event{timer: t})
	}
	return t.id
}

// freeTimer makes a timer's slot available again, and returns its callback.
func (p *Proc) freeTimer(t *timer) (fn func()) {
	fn, t.fn = t.fn, nil
	if t.id>>32 < math.MaxUint32 { // otherwise its IDs would repeat
		p.freeSlots = append(p.freeSlots, t)
	}
	return fn
}

// Stop implements env.Process.
func (p *Proc) Stop(id env.Timer) bool {
	if int(uint32(id)) >= len(p.slots) || p.dead {
		return false
	}
	t := p.slots[uint32(id)]
	if t.id != id || t.fn == nil {
		return false
	}
	if t.fn = nil; t.index != unqueued { // otherwise it is freed when it leaves the run queue
		p.timers.remove(t)
		p.freeTimer(t)
	}
	return true
}
