package conn

import (
	"slices"

	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// deferredChecks returns the postponed constraint checks of the transaction, with the modes
// that are in force after any rollback to a savepoint.
func (c *Conn) deferredChecks() *exec.DeferredChecks {
	c.txn.deferred.Modes = slices.Clip(c.txn.constraintModes)
	return &c.txn.deferred
}

// checkDeferred fires the deferred triggers, and then fails if a constraint whose check was postponed
// is still violated.
func (c *Conn) checkDeferred(t env.Task) error {
	if err := c.fireDeferredTriggers(t, true); err != nil {
		return err
	}
	return c.recheck(t, c.deferredChecks())
}

// Recheck implements exec.TriggerHost.
func (e *evalSession) Recheck(d *exec.DeferredChecks) error { return e.c.recheck(e.exec.Task, d) }

// recheck fails if one of the recorded violations still exists.
func (c *Conn) recheck(t env.Task, d *exec.DeferredChecks) (err error) {
	if !d.Pending() {
		return nil
	}
	defer func() { err = guard{c, t}.redact(err) }()
	cat, err := c.catalog(t)
	if err != nil {
		return err
	}
	for _, v := range d.Violations {
		// CheckDeferred reports an error in reading the descriptor.
		if table, err := cat.TableByID(v.Key.Table); err == nil && !table.Dropped {
			if err := c.execContext(t, nil).RecheckExclusion(table, v); err != nil {
				return err
			}
		}
	}
	run := &runner{c: c, t: t, cat: cat}
	if !c.vars.Planner.RowLocks {
		return cat.CheckDeferred(t, run, d)
	}
	return cat.CheckDeferredLocking(t, schema.CheckRunners{
		Parent: checkRunner{run, plan.ParentCheck}, Child: checkRunner{run, plan.ChildCheck}, Unique: checkRunner{run, plan.UniqueCheck}}, d)
}

func (c *Conn) setConstraints(t env.Task, s *tree.SetConstraints) error {
	if !c.inBlock() {
		warning := sqlstate.New(sqlstate.NoActiveTransaction, "SET CONSTRAINTS can only be used in transaction blocks")
		c.vars.Send(warning)
	}
	if err := c.begin(t); err != nil {
		return err
	}
	cat, err := c.catalog(t)
	if err != nil {
		return err
	}
	d := c.deferredChecks()
	if err := cat.SetConstraints(t, d, s); err != nil {
		return err
	}
	c.txn.constraintModes = d.Modes
	if err := c.fireDeferredTriggers(t, false); err != nil { // as at commit, they may repair a violation
		return err
	}
	return c.recheck(t, c.deferredChecks().Immediate())
}
