package sim

import "sync/atomic" //determinism:ok only a watchdog on another thread reads these values

// activity lets another thread see whether the event loop advances.
type activity struct {
	steps  atomic.Uint64
	inLoop atomic.Bool
}

func (a *activity) enter() *activity {
	a.inLoop.Store(true)
	return a
}

func (a *activity) leave() { a.inLoop.Store(false) }

// Activity returns the number of steps that the event loop has begun, and reports whether it is
// executing one. Unlike all other methods it may be called from any goroutine.
func (s *Sim) Activity() (steps uint64, executing bool) {
	return s.activity.steps.Load(), s.activity.inLoop.Load()
}
