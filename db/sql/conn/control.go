package conn

import (
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/internal/largeobject"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/txnstate"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// savepoint is what ROLLBACK TO restores. Conn.vars keeps a parallel stack for the variables.
type savepoint struct {
	name string
	kv   kv.Savepoint
	// initial is set if no statement before the savepoint depended on data. Rolling back to it can
	// restart the transaction.
	initial bool
	cat     *schema.Catalog
	catMark schema.Mark
	effects effects
	portals portal.Mark
	locks   advisory.Mark
}

// restartSavepoint is the savepoint of CockroachDB's client-side retry protocol. Releasing it commits,
// so that the client can roll back to it and retry if the commit fails.
const restartSavepoint = "cockroach_restart"

// control runs a transaction control statement and returns its command tag.
func (c *Conn) control(t env.Task, s tree.Statement) (tag string, err error) {
	if c.routines.depth > 0 { // through a prepared statement
		return "", errControlInRoutine()
	}
	switch s := s.(type) {
	case *tree.Begin:
		if err := c.state.Apply(t, txnstate.Begin, "BEGIN"); err != nil {
			return "", err
		}
		return "BEGIN", c.setModes(t, &s.Modes)
	case *tree.Commit:
		if tag = "COMMIT"; c.state.State() == txnstate.Aborted {
			tag = "ROLLBACK"
		}
		return tag, c.endBlock(t, txnstate.Commit, "COMMIT", s.Chain)
	case *tree.Rollback:
		if s.To != "" {
			return "ROLLBACK", c.rollbackTo(t, s.To)
		}
		return "ROLLBACK", c.endBlock(t, txnstate.Rollback, "ROLLBACK", s.Chain)
	case *tree.Savepoint:
		return "SAVEPOINT", c.savepoint(t, s.Name)
	}
	return "RELEASE", c.release(t, s.(*tree.Release).Name)
}

// endBlock runs COMMIT or ROLLBACK. With AND CHAIN it then starts a transaction with the same modes.
func (c *Conn) endBlock(t env.Task, e txnstate.Event, command string, chain bool) error {
	if chain && !c.state.State().InBlock() {
		return txnstate.NeedsBlock(command + " AND CHAIN")
	}
	modes := c.vars.Modes()
	if err := c.state.Apply(t, e, command); err != nil || !chain {
		return err
	}
	if err := c.state.Apply(t, txnstate.Begin, "BEGIN"); err != nil {
		return err
	}
	c.vars.Chain(modes)
	return c.setModes(t, &tree.Modes{})
}

// inBlock reports whether the running statement is in a transaction block, which may be the implicit
// block of a query string with several statements.
func (c *Conn) inBlock() bool { return c.call.batch || c.state.State().InBlock() }

// setTransaction runs SET TRANSACTION and SET SESSION CHARACTERISTICS.
func (c *Conn) setTransaction(t env.Task, s *tree.SetTransaction) error {
	if s.Session {
		return c.vars.SetDefaultModes(&s.Modes)
	}
	if !c.inBlock() {
		c.vars.Send(txnstate.NeedsBlock("SET TRANSACTION"))
	}
	return c.setModes(t, &s.Modes)
}

// setModes applies the clauses of BEGIN and SET TRANSACTION.
func (c *Conn) setModes(t env.Task, m *tree.Modes) error {
	if err := c.vars.SetModes(m); err != nil {
		return err
	}
	if err := c.admitTransaction(t); err != nil {
		return err
	}
	if err := c.begin(t); err != nil {
		return err
	}
	c.applyPriority()
	if m.AsOf != nil {
		return c.asOf(t, m.AsOf)
	}
	return nil
}

func (c *Conn) savepoint(t env.Task, name string) error {
	if err := c.state.Apply(t, txnstate.Savepoint, "SAVEPOINT"); err != nil {
		return err
	}
	return c.pushSavepoint(t, name)
}

func (c *Conn) pushSavepoint(t env.Task, name string) error {
	x := c.txn
	at, err := x.tx.Savepoint(t)
	if err != nil {
		return err
	}
	s := savepoint{name: name, kv: at, initial: x.steps == 0, cat: x.cat, effects: x.effects, portals: c.portals.Mark(), locks: c.locks.Mark()}
	if x.cat != nil {
		s.catMark = x.cat.Mark()
	}
	x.savepoints = append(x.savepoints, s)
	c.vars.Savepoint()
	return nil
}

// findSavepoint checks that the state allows an event, and returns the index of the innermost
// savepoint with the given name.
func (c *Conn) findSavepoint(e txnstate.Event, command, name string) (int, error) {
	if err := c.state.Check(e, command); err != nil {
		return 0, err
	}
	if c.txn != nil {
		for i, s := range slices.Backward(c.txn.savepoints) {
			if s.name == name {
				return i, nil
			}
		}
	}
	return 0, sqlstate.New(sqlstate.InvalidSavepoint, "savepoint %q does not exist", name)
}

func (c *Conn) release(t env.Task, name string) error {
	i, err := c.findSavepoint(txnstate.Savepoint, "RELEASE SAVEPOINT", name)
	if err != nil {
		return err
	}
	x, event := c.txn, txnstate.Savepoint
	if x.savepoints[i].initial && (name == restartSavepoint || c.vars.ForceRestart && i == 0) {
		event = txnstate.EarlyCommit
	}
	if err := c.state.Apply(t, event, "RELEASE SAVEPOINT"); err != nil {
		return err
	}
	c.popSavepoints(i)
	return nil
}

// popSavepoints removes savepoint i and later ones, and keeps their effects.
func (c *Conn) popSavepoints(i int) {
	c.txn.releaseSavepoints(i)
	c.vars.Release(i)
}

// releaseSavepoints removes savepoint i and later ones from x and from its KV transaction.
func (x *txn) releaseSavepoints(i int) {
	for _, s := range slices.Backward(x.savepoints[i:]) {
		x.tx.Release(s.kv)
	}
	x.savepoints = x.savepoints[:i]
}

// rollbackTo undoes everything after a savepoint, which stays defined.
func (c *Conn) rollbackTo(t env.Task, name string) error {
	i, err := c.findSavepoint(txnstate.RollbackTo, "ROLLBACK TO SAVEPOINT", name)
	if err != nil {
		return err
	}
	x := c.txn
	s := x.savepoints[i]
	switch {
	case !retryable(x.abortCause):
		err = x.rollbackTo(t, i)
	case s.initial:
		err = c.restart(t, x.abortCause, x.savepoints[:i+1])
		c.portals.ClosePortals(func(p *portal.Portal) bool { return p.Status != portal.Bound && !p.Held() })
	default: // the reads before the savepoint are invalid too
		err = x.abortCause
	}
	if err != nil {
		return err
	}
	c.restoreSession(i, s)
	return c.state.Apply(t, txnstate.RollbackTo, "ROLLBACK TO SAVEPOINT")
}

// restoreSession returns the state outside the KV transaction to savepoint s, whose index is i.
func (c *Conn) restoreSession(i int, s savepoint) {
	c.portals.RollbackTo(s.portals)
	c.locks.RollbackTo(s.locks)
	c.vars.RollbackTo(i)
}

// rollbackTo undoes the writes and schema changes after savepoint i.
func (x *txn) rollbackTo(t env.Task, i int) error {
	s := x.savepoints[i]
	if err := x.tx.RollbackTo(t, s.kv); err != nil {
		return err
	}
	s.effects.largeObjects = largeobject.RollBack(x.largeObjects, s.effects.largeObjects)
	x.releaseSavepoints(i + 1)
	x.abortCause, x.effects, x.lease.exclusive = nil, s.effects, false
	// The transaction keeps its catalog, because its lease or its read of the version refers to it.
	switch {
	case x.cat == nil:
	case x.cat == s.cat:
		x.cat.Reset(s.catMark)
	default:
		x.cat.Reset(x.catStart)
	}
	return x.writeTxid(t) // the rollback may have undone that write
}
