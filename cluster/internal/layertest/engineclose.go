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

// closeConcurrently calls Close in two tasks. Exactly one call must succeed.
func (x *Engine) closeConcurrently(t env.Task) error {
	var other env.Promise[struct{}]
	delay := time.Microsecond << x.rng.IntN(12)
	x.env.Go("engine test closer", func(t env.Task) {
		_ = t.Sleep(delay)
		other.Resolve(struct{}{}, x.engine.Close(t))
	})
	err := x.engine.Close(t)
	_, otherErr := other.Wait(t, "second close", -1)
	if err == nil && otherErr == nil {
		x.fail("two calls of Close have succeeded")
	}
	if otherErr == nil {
		return nil
	}
	return err
}
