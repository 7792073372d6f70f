package scalar

import (
	"maps"
	"slices"

	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Work is counted in bytes that a function scans. Most functions need between 1 and 100 ns for one.
const (
	// WorkSlice is the work after which other tasks run. A call that needs more is a long one.
	WorkSlice = 128 << 10
	// minWork is the least that is counted. The executor paces smaller calls by their rows.
	minWork = 256
)

// Pacer keeps long evaluations from stalling a node, and ends them when their statement is canceled.
//
// Most of their time is spent in libraries, which cannot yield. A real node therefore runs a long call
// on another thread, and the simulator lets its time pass before it. A loop whose work is more than
// linear also calls Context.Spend, so that it stops after a cancellation.
type Pacer struct {
	Env  env.Env
	Task *env.Task // points to the task that evaluates; while that is nil, nothing is paced

	work       int64  // since the last pause
	checkpoint func() // set on another thread
}

// detacher is a task that can wait for another thread, as those of package realenv can.
type detacher interface {
	Detach(fn func(checkpoint func(), onTask func(func()))) error
}

// task returns the task that evaluates, or nil if there is none or this is another thread.
func (c *Context) task() env.Task {
	if c == nil || c.Pacer == nil || c.Pacer.Task == nil {
		return nil
	}
	return *c.Pacer.Task
}

// Interrupted returns an error if the statement has been canceled or has timed out.
func (c *Context) Interrupted() error {
	if t := c.task(); t != nil {
		return t.Err()
	}
	return nil
}

// Spend counts work, and lets other tasks run after each slice of it. It returns an error if the
// statement has been canceled or has timed out. The context may be nil.
func (c *Context) Spend(work int64) error {
	if c == nil || c.Pacer == nil {
		return nil
	}
	p := c.Pacer
	for p.work += work; p.work >= WorkSlice; p.work -= WorkSlice {
		if p.checkpoint != nil {
			p.checkpoint()
		}
		if t := c.task(); t != nil {
			p.Env.Charge(env.ClassByte, WorkSlice)
			if err := t.Sleep(0); err != nil {
				p.work = 0
				return err
			}
		}
	}
	return nil
}

// Compute calls fn, which is expected to do the given work. fn may run on another thread, and may
// outlive the call if that fails. It must use nothing mutable but its parameters.
func Compute[T any](c *Context, work int64, args []types.Datum, fn func(*Context, []types.Datum) (T, error)) (result T, err error) {
	if work < minWork {
		return fn(c, args)
	}
	if t, ok := c.task().(detacher); ok && work >= WorkSlice {
		return detach(t, c, slices.Clone(args), fn)
	}
	if err := c.Spend(work); err != nil {
		return result, err
	}
	return fn(c, args)
}

// detach calls fn on another thread, with a context that shares nothing mutable with c.
func detach[T any](t detacher, c *Context, args []types.Datum, fn func(*Context, []types.Datum) (T, error)) (none T, _ error) {
	own := &Context{TxnStart: c.TxnStart, StatementStart: c.StatementStart, memo: maps.Clone(c.memo)}
	if c.Settings != nil {
		own.Settings = new(*c.Settings)
	}
	var result T
	var failure error
	session := c.Session
	err := t.Detach(func(checkpoint func(), onTask func(func())) {
		own.Pacer = &Pacer{checkpoint: checkpoint}
		if session != nil {
			own.Session = remoteSession{session, onTask}
		}
		result, failure = fn(own, args)
	})
	if err != nil {
		return none, err
	}
	c.memo = own.memo
	*own = *c // a set function keeps its context for the next rows
	return result, failure
}

// remoteSession implements Session for another thread, by making each call in the waiting task.
type remoteSession struct {
	session Session
	onTask  func(func())
}

func (s remoteSession) Random() (bits uint64) {
	s.onTask(func() { bits = s.session.Random() })
	return bits
}

func (s remoteSession) ClockMicros() (now int64) {
	s.onTask(func() { now = s.session.ClockMicros() })
	return now
}

func (s remoteSession) Sequence(function string, args []types.Datum) (d types.Datum, err error) {
	s.onTask(func() { d, err = s.session.Sequence(function, args) })
	return d, err
}

func (s remoteSession) Catalog(function string, args []types.Datum) (d types.Datum, err error) {
	s.onTask(func() { d, err = s.session.Catalog(function, args) })
	return d, err
}

func (s remoteSession) Setting(name string, value *string, local bool) (text string, err error) {
	s.onTask(func() { text, err = s.session.Setting(name, value, local) })
	return text, err
}

func (s remoteSession) Subquery(c *Context, q *Subquery) (d types.Datum, err error) {
	s.onTask(func() { d, err = s.session.Subquery(c, q) })
	return d, err
}

func (s remoteSession) Sleep(seconds float64) (err error) {
	s.onTask(func() { err = s.session.Sleep(seconds) })
	return err
}
