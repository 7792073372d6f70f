package replay

import (
	"slices"
	"strings"
	"time"

	"simulacrum/checker/history"
	"simulacrum/internal/sqlgen/alter"
	"simulacrum/internal/sqlgen/serial"
	"simulacrum/internal/sqlgen/smith"
)

// openChange is a schema change that was announced and whose outcome is not in the model yet.
type openChange struct {
	*alter.Change
	attempt *attempt // nil while the change waits for writes in flight
	first   int      // the index of its first step
	// lostAt is when its client stopped waiting without a final answer, or 0.
	lostAt int64
	// settledAt is when the model received the change.
	settledAt int64
}

// permitted reports whether a write is safe from the changes that are open, and from those that
// have committed since it was generated.
func (w *Workload) permitted(s *serial.Statement) bool {
	for i := len(w.committedChanges) - 1; s.Generated != 0 && i >= 0 && w.committedChanges[i].settledAt >= s.Generated; i-- {
		if w.invalidates(w.committedChanges[i].Change, s) {
			return false
		}
	}
	return !slices.ContainsFunc(w.open, func(o *openChange) bool { return w.invalidates(o.Change, s) })
}

func (w *Workload) invalidates(c *alter.Change, s *serial.Statement) bool {
	return s.Writes && slices.ContainsFunc(c.Statements, func(ddl serial.Statement) bool {
		return ddl.Change != nil && w.log.Invalidates(ddl.Change, s)
	})
}

// changeSchema runs one or several schema changes in one transaction.
func (c *client) changeSchema() bool {
	c.settleLost(false)
	g := c.generator()
	var target *smith.Table
	if len(c.open) > 0 && c.chance(35) { // a change of a table that has a job
		target = c.open[c.Rand.IntN(len(c.open))].Table()
	}
	changes := []*alter.Change{g.Next(target)}
	if target != nil && c.chance(35) {
		changes[0] = g.Disruptive(target)
	}
	for joinsTxn(changes[0]) && len(changes) < 4 && c.chance(25) {
		if next := g.Next(changes[0].Table()); joinsTxn(next) {
			changes = append(changes, next)
		}
	}
	first := changes[0]
	generated := c.Now()
	for _, s := range first.Before {
		c.transact(func(a *attempt) { s.Generated = generated; a.implicit(c.orRead(s)) })
	}
	explicit := len(changes) > 1 || len(first.Statements) > 1 || first.NeedsTxn || joinsTxn(first) && c.chance(5)
	return c.runChanges(changes, explicit, explicit && c.chance(40))
}

// runChanges announces changes and runs them. With writes, the transaction also changes rows
// before and after them. It returns false if a fault or contention ended the transaction.
func (c *client) runChanges(changes []*alter.Change, explicit, writes bool) bool {
	opened := c.announce(changes)
	defer func() { // also when the client dies
		for _, o := range opened {
			if o.attempt == nil {
				c.settle(o, false)
			} else if slices.Contains(c.open, o) {
				o.lostAt = c.Now()
			}
		}
	}()
	if !c.drain(changes) {
		return true
	}
	a := c.transact(func(a *attempt) {
		if !explicit {
			opened[0].attempt = a
			a.implicit(changes[0].Statements[0])
			return
		}
		c.explicitChanges(a, opened, writes)
	})
	return c.settleAnswered(a, opened) && !a.interrupted()
}

// settleAnswered settles the changes of a transaction if its outcome is known, and reports whether it is.
func (c *client) settleAnswered(a *attempt, opened []*openChange) bool {
	// A paused job may be resumed. Any other answer about a job comes after it has ended.
	if paused := a.err != nil && strings.Contains(a.err.Message, "was paused"); a.ambiguous || paused {
		a.ambiguous, a.Returned = true, history.Never
		return false
	}
	for _, o := range opened {
		c.settle(o, a.acknowledged)
	}
	return true
}

func (c *client) explicitChanges(a *attempt, opened []*openChange, writes bool) {
	write := func(t *smith.Table) {
		if g := c.generator(); writes && slices.Contains(g.Tables(), t) {
			if s := g.Write(t); c.permitted(&s) {
				a.run(s, protected)
			}
		}
	}
	// Savepoints compare errors at the commit timestamp, and undo changes that have succeeded.
	savepoints := !c.ready || c.chance(70)
	a.control("BEGIN")
	for _, o := range opened {
		write(o.Table())
		mode := unprotected
		if savepoints || o.Undone {
			if mode = protected; o.Undone || c.ready && len(o.Statements) == 1 && c.chance(10) {
				mode = undone
			}
		}
		o.attempt, o.first = a, len(a.Steps)
		for _, s := range o.Statements {
			if s.Robust || c.permitted(&s) {
				a.run(s, mode)
			}
		}
		write(o.Table())
	}
	if !c.ready || c.chance(95) {
		a.commit()
	}
}

func (c *client) announce(changes []*alter.Change) []*openChange {
	var opened []*openChange
	for _, change := range changes {
		opened = append(opened, &openChange{Change: change})
		for i := range change.Statements {
			s := &change.Statements[i]
			if s.Generated = c.Now(); s.Change == nil {
				continue
			}
			if s.Change.Modeled = history.Never; s.Change.NewName != "" {
				c.log.Rename(s.Change.OldName, s.Change.NewName)
			}
		}
	}
	c.open = append(c.open, opened...)
	return opened
}

// drainLimit is how long a change waits for writes in flight before it is given up.
const drainLimit = time.Second

// drain waits until no transaction in flight has a write that the changes would invalidate.
func (c *client) drain(changes []*alter.Change) bool {
	const poll = 20 * time.Millisecond
	blocks := func(a *attempt) bool {
		return slices.ContainsFunc(a.Steps, func(s serial.Step) bool {
			return slices.ContainsFunc(changes, func(change *alter.Change) bool { return c.invalidates(change, &s.Statement) })
		})
	}
	for waited := time.Duration(0); slices.ContainsFunc(c.inFlight, blocks); waited += poll {
		if waited >= drainLimit || c.task.Sleep(poll) != nil {
			return false
		}
	}
	return true
}

// settle closes a change. If its transaction committed with the change in it, it updates the model.
func (c *client) settle(o *openChange, committed bool) {
	if committed && !o.attempt.Steps[o.first].Undone {
		o.Commit()
		o.settledAt, c.committedChanges = c.Now(), append(c.committedChanges, o)
		if c.ready && o.Statements[0].Change != nil {
			c.schemaChanges++
		}
	}
	for _, s := range o.Statements {
		// A change that was given up for lost may still commit. It then stays unmodeled.
		if s.Change != nil && (committed || o.lostAt == 0 || !c.db.Outcome(o.attempt.ID).Commit.IsZero()) {
			s.Change.Modeled = c.Now()
		}
	}
	c.open = slices.DeleteFunc(c.open, func(other *openChange) bool { return other == o })
}

// lostLimit is how long the model waits for the commit of a change whose answer was lost.
const lostLimit = 10 * time.Second

// settleLost settles the changes without an answer whose outcome has become known.
func (c *client) settleLost(final bool) {
	lost := slices.DeleteFunc(slices.Clone(c.open), func(o *openChange) bool { return o.lostAt == 0 })
	if len(lost) == 0 || !final && c.Now()-c.polled < int64(time.Second/4) {
		return
	}
	c.polled = c.Now()
	jobs := c.db.Jobs()
	for _, o := range lost {
		commit := c.db.Outcome(o.attempt.ID).Commit
		switch job := jobs[commit]; {
		case commit.IsZero():
			if final || c.Now()-o.lostAt > int64(lostLimit) {
				c.settle(o, false)
			}
		case job == nil:
			c.settle(o, true)
		case !job.End.IsZero():
			c.settle(o, !job.Visible.IsZero())
		}
	}
}
