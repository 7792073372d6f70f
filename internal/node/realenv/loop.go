package realenv

import (
	"runtime"
	"time"

	"simulacrum/internal/node/socket"
)

// event is an entry of the run queue. Exactly one field is set.
type event struct {
	fn    func()
	task  *task
	timer *timer
}

const (
	// flushInterval is the longest time for which a busy process delays its output.
	flushInterval = time.Millisecond
	// minSleep is the shortest wait that is left to Go's timers, which may be a millisecond late.
	minSleep = 20 * time.Microsecond
	// longRound is the duration from which a round is logged, because it can make heartbeats late.
	longRound = 500 * time.Millisecond
)

// Post calls fn as a callback of the process, unless it has died. Any goroutine may call Post.
func (p *Proc) Post(fn func()) {
	p.mu.Lock()
	if p.reason == nil {
		p.inbox = append(p.inbox, event{fn: fn})
	}
	p.mu.Unlock()
	select {
	case p.signal <- struct{}{}:
	default:
	}
}

// Runnable implements env.Scheduler.
func (p *Proc) Runnable() int { return len(p.round) + len(p.queue) }

// loop runs the process until it dies. A round runs the events that were ready when it began, so
// that a task that keeps yielding starves neither timers nor input.
func (p *Proc) loop() {
	defer p.unwindTasks()
	defer recoverUnwinding()
	alarm := alarm{timer: time.AfterFunc(time.Hour, func() { p.Post(func() {}) })}
	defer alarm.timer.Stop()
	var events []event
	for flushed := p.Mono(); !p.dead; {
		now := p.Mono()
		p.collect(now)
		if len(p.queue) == 0 || now-flushed > flushInterval {
			p.flush()
			if next := p.timers.next(); len(p.queue) > 0 || next-now < minSleep {
				runtime.Gosched()
			} else {
				alarm.set(now, next)
				<-p.signal
			}
			now = p.Mono()
			flushed = now
			p.collect(now)
		}
		events, p.queue = p.queue, events[:0]
		for p.round = events; len(p.round) > 0 && !p.dead; {
			e := p.round[0]
			p.round[0], p.round = event{}, p.round[1:]
			p.execute(e)
		}
		if took := p.Mono() - now; took > longRound {
			p.Log("timers and input have waited %v for a computation or a file", took.Round(time.Millisecond))
		}
	}
}

// alarm wakes an idle loop for its next timer. It may ring early, which saves a reset whenever a
// request stops its time-out.
type alarm struct {
	timer *time.Timer
	at    time.Duration
}

func (a *alarm) set(now, at time.Duration) {
	if a.at <= now || at < a.at {
		a.at = at
		a.timer.Reset(at - now)
	}
}

// collect moves the inbox and the timers that are due to the run queue.
func (p *Proc) collect(now time.Duration) {
	p.mu.Lock()
	p.queue = append(p.queue, p.inbox...)
	clear(p.inbox)
	p.inbox = p.inbox[:0]
	p.mu.Unlock()
	for p.timers.next() <= now {
		t := p.timers[0]
		if p.timers.remove(t); t.task != nil {
			t.task.schedule()
		} else {
			p.queue = append(p.queue, event{timer: t})
		}
	}
}

func (p *Proc) execute(e event) {
	switch {
	case e.task != nil:
		e.task.resume()
	case e.timer != nil:
		if fn := p.freeTimer(e.timer); fn != nil {
			fn()
		}
	default:
		e.fn()
	}
}

// output is the sending side of a connection.
type output struct {
	*socket.Writer
	unflushed bool
}

func (p *Proc) flushLater(o *output) {
	if !o.unflushed {
		o.unflushed = true
		p.unflushed = append(p.unflushed, o)
	}
}

func (p *Proc) flush() {
	for _, o := range p.unflushed {
		o.unflushed = false
		o.Flush()
	}
	clear(p.unflushed)
	p.unflushed = p.unflushed[:0]
}
