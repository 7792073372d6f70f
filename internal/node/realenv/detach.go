package realenv

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"
)

const (
	// maxAbandoned limits the computations that still use a processor and memory although their
	// task has been canceled. Further ones wait, and look again after abandonedPoll.
	maxAbandoned  = 4
	abandonedPoll = 10 * time.Millisecond
)

// computation is the state that a task shares with the goroutine of Detach.
type computation struct {
	task      *task
	abandoned atomic.Bool
	served    chan struct{} // closed when it is abandoned

	// The remaining fields belong to the loop.
	request  func()
	finished bool
	panicked string
}

// Detach runs a long computation in another goroutine, so that the process keeps running. It returns
// nil when fn has returned, and the task's error as soon as the task is canceled or past its deadline.
// In that case fn may continue, and its results must not be read.
//
// fn must not access the state of the process, except in a function that it passes to onTask. Both
// onTask and checkpoint end the goroutine if the task has stopped waiting.
func (t *task) Detach(fn func(checkpoint func(), onTask func(func()))) error {
	for t.proc.abandoned >= maxAbandoned {
		if err := t.Sleep(abandonedPoll); err != nil {
			return err
		}
	}
	if err := t.checkAlive(); err != nil {
		return err
	}
	c := &computation{task: t, served: make(chan struct{}, 1)}
	go c.run(fn) // not by spawn, since a node that stops must not wait for it
	defer c.abandonUnlessFinished()
	for !c.finished {
		if err := t.checkAlive(); err != nil {
			return err
		}
		if request := c.request; request != nil {
			c.request = nil
			request()
			c.served <- struct{}{}
			continue // the task may have been canceled meanwhile
		}
		t.wait(never)
	}
	if c.panicked != "" {
		panic(c.panicked)
	}
	return nil
}

func (c *computation) run(fn func(checkpoint func(), onTask func(func()))) {
	defer func() {
		panicked := ""
		if r := recover(); r != nil {
			panicked = fmt.Sprintf("%v\n\n%s", r, debug.Stack())
		}
		c.task.proc.Post(func() {
			if c.abandoned.Load() {
				c.task.proc.abandoned--
				return
			}
			c.finished, c.panicked = true, panicked
			c.task.schedule()
		})
	}()
	fn(c.checkpoint, c.onTask)
}

func (c *computation) abandonUnlessFinished() {
	if !c.finished {
		c.task.proc.abandoned++
		c.abandoned.Store(true)
		close(c.served)
	}
}

func (c *computation) checkpoint() {
	if c.abandoned.Load() {
		runtime.Goexit()
	}
}

func (c *computation) onTask(request func()) {
	c.task.proc.Post(func() {
		if !c.abandoned.Load() {
			c.request = request
			c.task.schedule()
		}
	})
	<-c.served
	c.checkpoint()
}
