package replay

import (
	"errors"

	"simulacrum/internal/sqlgen/serial"
)

// With Replay.Routines the clients run the statements of package procedural.

// proceduralStatement returns a statement of the generator. Any of them may write, through a routine.
func proceduralStatement(sql string) serial.Statement {
	return serial.Statement{SQL: sql, Ordered: true, Writes: true, ExactErrors: true, Defers: true}
}

// runAtomic runs statements in one transaction, which continues after their errors.
func (c *client) runAtomic(statements []string) *attempt {
	return c.transact(func(a *attempt) {
		a.Atomic = true
		c.begin(a)
		for _, sql := range statements {
			a.run(proceduralStatement(sql), protected)
		}
		c.pause(50) // so that others write what the transaction has read
		a.commit()
	})
}

// setupRoutines creates the shared objects. If an attempt with a lost answer has committed, the
// statements of the next one fail on both databases.
func (c *client) setupRoutines() error {
	if !c.routinesNamed {
		c.routines.DrawNames(c.Rand.Uint64())
		c.routinesNamed = true
	}
	if c.ready = c.runAtomic(c.routines.Setup(c.Rand)).acknowledged; !c.ready {
		return errSetupInterrupted
	}
	return nil
}

// useRoutines runs one random transaction. It returns false if a fault ended it.
func (c *client) useRoutines() bool {
	var a *attempt
	if c.chance(50) {
		a = c.transact(func(a *attempt) { a.implicit(proceduralStatement(c.routines.Autocommit(c.Rand))) })
	} else {
		a = c.runAtomic(c.routines.Transaction(c.Rand))
	}
	return !a.interrupted() || a.err.Code == codeRetry
}

// changeRoutines runs one random schema change. It returns false if a fault ended it.
func (c *client) changeRoutines() bool {
	a := c.runAtomic(c.routines.SchemaChange(c.Rand))
	if a.acknowledged {
		c.schemaChanges++
	}
	return !a.interrupted() || a.err.Code == codeRetry
}

// auditRoutineTables reads the final contents of the shared tables.
func (c *client) auditRoutineTables() error {
	a := c.runAtomic(c.routines.Audit(c.Rand))
	if c.audited = a.acknowledged; !c.audited {
		return errors.New(a.err.String())
	}
	return nil
}
