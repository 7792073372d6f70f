package realenv

import (
	"fmt"
	"iter"
	"runtime/debug"
	"time"

	"simulacrum/sim/env"
)

// task implements env.Task.
type task struct {
	proc      *Proc
	fn        func(env.Task)
	co        *coroutine // nil before it starts and after it ends
	timeout   timer
	err       error
	deadline  time.Duration
	permit    bool // a Wake has not been consumed
	scheduled bool // it is in the run queue
	done      bool
}

var _ env.Task = (*task)(nil)

// coroutine is a stack that is reused for many tasks, since growing a new one is expensive.
type coroutine struct {
	next  func() (struct{}, bool)
	stop  func()
	yield func(struct{}) bool
	task  *task
}

// maxIdleCoroutines bounds the stacks that remain after a burst of tasks.
const maxIdleCoroutines = 1024

// Go implements env.Process.
func (p *Proc) Go(label string, fn func(env.Task)) env.Task {
	t := &task{proc: p, fn: fn, done: p.dead}
	t.timeout = timer{task: t, index: unqueued}
	t.schedule()
	return t
}

// Current implements env.Process.
func (p *Proc) Current() env.Task {
	if p.current == nil {
		return nil
	}
	return p.current
}

// schedule makes a waiting task check its condition again.
func (t *task) schedule() {
	if p := t.proc; !t.scheduled && !t.done && p.current != t {
		t.scheduled = true
		p.queue = append(p.queue, event{task: t})
	}
}

// resume runs the task until it waits or ends.
func (t *task) resume() {
	p := t.proc
	if t.scheduled = false; t.co == nil {
		t.co = p.idleCoroutine()
		t.co.task = t
	}
	p.current = t
	t.co.next()
	p.current = nil
	if !t.done {
		return
	}
	if t.co.task = nil; len(p.idle) < maxIdleCoroutines {
		p.idle = append(p.idle, t.co)
	} else {
		t.co.stop()
		delete(p.coroutines, t.co)
	}
	t.co, t.fn = nil, nil
}

func (p *Proc) idleCoroutine() *coroutine {
	if n := len(p.idle); n > 0 {
		c := p.idle[n-1]
		p.idle = p.idle[:n-1]
		return c
	}
	c := &coroutine{}
	c.next, c.stop = iter.Pull(func(yield func(struct{}) bool) {
		c.yield = yield
		for c.task.run(); yield(struct{}{}); {
			c.task.run()
		}
	})
	p.coroutines[c] = struct{}{}
	return c
}

func (t *task) run() {
	defer func() {
		t.done = true
		if r := recover(); r != nil && r != any(unwinding{}) {
			panic(fmt.Sprintf("%v\n\n%s", r, debug.Stack())) // iter.Pull would drop this stack
		}
	}()
	t.fn(t)
}

// unwindTasks runs the deferred calls of a dead process's tasks.
func (p *Proc) unwindTasks() {
	if !p.dead { // a panic is ending the program
		return
	}
	for c := range p.coroutines {
		p.current = c.task
		c.stop()
	}
}

// suspend lets other events run until the task is scheduled.
func (t *task) suspend() {
	if t.proc.dead || !t.co.yield(struct{}{}) {
		t.proc.exit()
	}
}

// wait suspends the task, at most until its deadline or until Mono reaches at.
func (t *task) wait(at time.Duration) {
	if t.deadline != 0 {
		at = min(at, t.deadline)
	}
	if at != never {
		t.proc.timers.add(&t.timeout, at)
	}
	t.suspend()
	t.proc.timers.remove(&t.timeout)
}

// block calls fn, which may block, in another goroutine. Neither Cancel nor a deadline ends the wait.
func (t *task) block(fn func()) {
	p, finished := t.proc, false
	p.spawn(func() {
		fn()
		p.Post(func() {
			finished = true
			t.schedule()
		})
	})
	for !finished {
		t.suspend()
	}
}

// Park implements env.Task.
func (t *task) Park(label string, d time.Duration) error {
	at := never
	if d >= 0 {
		at = t.proc.later(d)
	}
	for waited := false; ; waited = true {
		switch err := t.checkAlive(); {
		case err != nil:
			return err
		case t.permit:
			t.permit = false
			return nil
		case waited && t.proc.Mono() >= at:
			return env.ErrTimeout
		}
		t.wait(at)
	}
}

// Sleep implements env.Task. It lets other events run even if d is 0, which is how long computations
// yield. A Wake meanwhile is kept for the next Park.
func (t *task) Sleep(d time.Duration) error {
	at := t.proc.later(max(d, 0))
	for waited := false; ; waited = true {
		if err := t.checkAlive(); err != nil || waited && t.proc.Mono() >= at {
			return err
		}
		t.wait(at)
	}
}

// checkAlive unwinds the task if its process is dead, and otherwise returns Err.
func (t *task) checkAlive() error {
	if t.proc.dead {
		t.proc.exit()
	}
	return t.Err()
}

// Wake implements env.Task.
func (t *task) Wake() {
	t.permit = true
	t.schedule()
}

// Cancel implements env.Task.
func (t *task) Cancel(err error) {
	if t.err == nil || err == nil {
		t.err = err
	}
	t.schedule()
}

// Err implements env.Task.
func (t *task) Err() error {
	if t.err == nil && t.deadline != 0 && t.proc.Mono() >= t.deadline {
		return env.ErrDeadline
	}
	return t.err
}

// SetDeadline implements env.Task.
func (t *task) SetDeadline(at time.Duration) time.Duration {
	previous := t.deadline
	t.deadline = at
	return previous
}

// Yield implements env.Task: seams are for the simulator.
func (t *task) Yield(string) {}

// Done implements env.Task.
func (t *task) Done() bool { return t.done }
