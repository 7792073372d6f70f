package differential

import (
	"slices"
	"time"

	"simulacrum/db/sql/tree"
	"simulacrum/internal/verdict/excuse"
	"simulacrum/scenarios/internal/corpus"
)

// unit is a transaction or statement of an episode's second phase.
type unit struct {
	// signals, changesSchema and updates are set once it has sent a statement that may do that.
	signals, changesSchema, updates bool
	// end is 0 while it runs, and stays 0 after an interruption with an unknown outcome.
	end int64
}

// claim returns what the other units of an episode contribute to the cause of an error in u, which
// has begun at the given time.
func (e *Episode) claim(u *unit, began int64) excuse.Claim {
	c := excuse.Claim{From: began}
	for _, other := range e.units {
		if other != u && (other.end == 0 || other.end >= began) {
			c.Signaled = c.Signaled || other.signals
			c.BesideSchemaChange = c.BesideSchemaChange || other.changesSchema
			c.BesideUpdate = c.BesideUpdate || other.updates
		}
	}
	return c
}

// mayUpdate reports whether a statement may update a row. A write can do that through a trigger or a foreign
// key, and a query through a routine that an earlier statement has created.
func mayUpdate(s *corpus.Statement, earlier []*corpus.Statement) bool {
	if s.IsQuery() {
		return slices.ContainsFunc(earlier, func(other *corpus.Statement) bool {
			_, isRoutine := other.Tree.(*tree.CreateRoutine)
			return isRoutine
		})
	}
	return !s.ControlsTransaction()
}

// contend runs one of the pending units, if there is any.
func (c *client) contend() {
	if len(c.pending) == 0 || c.auditor != "" {
		return
	}
	e, statements := c.contended, c.pending[0]
	c.pending = c.pending[1:]
	e.writers++
	defer func() { e.writers-- }()
	u, began := &unit{}, c.Now()
	e.units = append(e.units, u)
	s, err := e.connect(c.dial)
	if err != nil {
		return
	}
	defer s.Close()
	send := func(statement *corpus.Statement) Step {
		e.sent = append(e.sent, statement)
		u.signals = u.signals || statement.Signals()
		u.changesSchema = u.changesSchema || statement.MayChangeSchema()
		u.updates = u.updates || mayUpdate(statement, e.sent)
		step := c.sendClaiming(s, statement, func() excuse.Claim {
			claim := e.claim(u, began)
			claim.ReadCommitted = c.honorsLevels && statements[0].Mentions("committed")
			return claim
		})
		// After an abort the unit sends nothing more, although its block is still open.
		if aborted(step.Got) || !interrupted(step.Got) && !s.InTxn() || step.Got.Code == codeLockNotAvailable {
			u.end = c.Now()
		}
		return step
	}
	x := &txn{}
	for _, statement := range statements {
		step := send(statement)
		// The pause lets the other clients write what this one has read.
		if interrupted(step.Got) || !s.InTxn() || c.task.Sleep(c.Pause(c.Think)+10*time.Millisecond) != nil {
			return
		}
		x.steps = append(x.steps, step)
	}
	e.txns = append(e.txns, x)
	commit := send(corpus.Parse("COMMIT"))
	x.steps = append(x.steps, commit)
	switch {
	case commit.Got.Code == "":
		x.commit = s.lastCommit()
	case aborted(commit.Got) || !interrupted(commit.Got):
		e.txns = slices.DeleteFunc(e.txns, func(other *txn) bool { return other == x })
	}
}
