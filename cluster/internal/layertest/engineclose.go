package layertest

import (
	"time"

	"simulacrum/sim/env"
)

// close closes the engine in one of the ways that its API allows.
func (x *Engine) close() {
	switch x.rng.IntN(3) {
	case 0:
		x.makeDurable("close", x.engine.Close)
	case 1:
		x.makeDurable("stop", x.engine.Stop)
		x.checkReader("a stopped engine", x.engine, x.current())
		x.makeDurable("close", x.engine.Close)
	default:
		x.makeDurable("close in two tasks", x.closeConcurrently)
	}
}

// lateTask is a task that runs some time after it has been woken, as on a busy machine.
type lateTask struct {
	env.Task
	delay time.Duration
}

// Park implements env.Task.
func (t lateTask) Park(label string, d time.Duration) error {
	if err := t.Task.Park(label, d); err != nil {
		return err
	}
	return t.Sleep(t.delay)
}

// closeConcurrently calls Close in two tasks. Exactly one call must succeed. Both wait for the same
// flush, so the second can finish within a wait of the first only if the first wakes late.
func (x *Engine) closeConcurrently(t env.Task) error {
	var other env.Promise[struct{}]
	delay := time.Microsecond << x.rng.IntN(12)
	x.env.Go("engine test closer", func(t env.Task) {
		_ = t.Sleep(delay)
		other.Resolve(struct{}{}, x.engine.Close(t))
	})
	first := t
	if x.rng.IntN(2) == 0 {
		first = lateTask{t, time.Millisecond << x.rng.IntN(5)}
	}
	err := x.engine.Close(first)
	_, otherErr := other.Wait(t, "second close", -1)
	x.log("the first call returns %v, and the second %v", err, otherErr)
	if err == nil && otherErr == nil {
		x.fail("two calls of Close have succeeded")
	}
	if otherErr == nil {
		return nil
	}
	return err
}
