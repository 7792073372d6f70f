package conn

import (
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/txnstate"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// run runs one statement in the open transaction, or starts an implicit one. last reports that
// nothing follows in an implicit transaction, which can then commit together with its last write.
func (c *Conn) run(t env.Task, s *portal.Statement, args []types.Datum, last bool) error {
	if a := &c.activity; a.task == nil {
		a.statement, a.started, a.setsPassword = s, c.s.now(), false
		a.statements++
	}
	if !s.HasPlan() { // runPlanned charges after admission
		c.s.cfg.Env.Charge(env.ClassStatement, 1)
	}
	defer c.limitTime(t)()
	c.out.beginStatement()
	if s.Tree == nil {
		return c.out.done("")
	}
	s.Ints.SetWidth(c.vars.Schema.IntIs32Bits())
	if _, indirect := s.Tree.(*tree.Execute); !indirect {
		c.observed.record(s, args)
		if err := c.announceStatement(t); err != nil {
			return err
		}
	}
	if c.activity.canceled {
		return errCanceled
	}
	switch n := s.Tree.(type) {
	case *tree.Begin, *tree.Commit, *tree.Rollback, *tree.Savepoint, *tree.Release:
		tag, err := c.control(t, n)
		return c.complete(tag, err)
	}
	if err := c.admitStatement(t, s.Tree); err != nil {
		return err
	}
	if err := c.checkLocks(t); err != nil {
		return err
	}
	if c.txn != nil {
		c.txn.tx.NextStatement()
	}
	for _, notice := range s.Notices {
		c.vars.Notice("%s", notice)
	}
	if !s.IsQuery() {
		c.startBoundQueries(t, s)
	}
	if c.vars.SafeUpdates {
		if err := c.checkSafeUpdate(t, s.Tree); err != nil {
			return err
		}
	}
	if s.HasPlan() {
		return c.runPlanned(t, s, args, last)
	}
	if len(args) > 0 {
		c.call.args, c.call.argTypes = args, s.Params()
		defer func() { c.call.args, c.call.argTypes = nil, nil }()
	}
	return c.dispatch(t, s, args, last)
}

// complete ends a statement that has no result set.
func (c *Conn) complete(tag string, err error) error {
	if err != nil {
		return err
	}
	return c.out.done(tag)
}

// admitStatement starts an implicit transaction if there is none, and fails if the transaction is
// aborted. It also serves Parse and Bind.
func (c *Conn) admitStatement(t env.Task, s tree.Statement) error {
	switch s := s.(type) {
	case nil, *tree.Commit, *tree.Rollback:
		if c.state.State().InBlock() {
			return nil
		}
	case *tree.Show:
		if s.What == "TRANSACTION STATUS" && c.state.State().InBlock() {
			return nil
		}
	}
	if err := c.state.Apply(t, txnstate.Statement, ""); err != nil {
		return err
	}
	switch s.(type) {
	case nil, *tree.Begin, *tree.Commit, *tree.Rollback, *tree.Savepoint, *tree.Release, *tree.SetTransaction, *tree.Set, *tree.Show, *tree.Lock, *tree.Fetch:
	default: // PostgreSQL takes the transaction's snapshot for all others
		c.vars.NoteQuery()
	}
	return nil
}

// dispatch runs a statement that the optimizer does not plan.
//
//house:flat one case for each kind of statement
func (c *Conn) dispatch(t env.Task, s *portal.Statement, args []types.Datum, last bool) error {
	if err := (guard{c, t}).checkUtility(s.Tree); err != nil {
		return err
	}
	switch n := s.Tree.(type) {
	case *tree.SetTransaction:
		return c.complete("SET", c.setTransaction(t, n))
	case *tree.SetConstraints:
		return c.complete("SET CONSTRAINTS", c.setConstraints(t, n))
	case *tree.Set:
		return c.complete(c.set(t, n))
	case *tree.Show:
		r, err := c.show(t, n)
		if err != nil {
			return err
		}
		return c.out.result(r, "SHOW")
	case *tree.Do:
		return c.complete("DO", c.runDo(t, n))
	case *tree.Call:
		return c.runCall(t, s, args)
	case *tree.Prepare:
		return c.complete("PREPARE", c.prepareSQL(t, n))
	case *tree.Execute:
		return c.executeSQL(t, n, last)
	case *tree.Deallocate:
		return c.complete(c.deallocate(n))
	case *tree.Discard:
		return c.complete("DISCARD "+n.What, c.discard(t, n))
	case *tree.Listen:
		return c.complete("LISTEN", c.changeSubscription(t, subscriptionChange{listen: true, channel: n.Channel}))
	case *tree.Unlisten:
		return c.complete("UNLISTEN", c.changeSubscription(t, subscriptionChange{channel: n.Channel}))
	case *tree.Notify:
		return c.complete("NOTIFY", c.notify(t, n.Channel, n.Payload))
	case *tree.Explain:
		return c.explain(t, n, s.Inner(), args)
	case *tree.DeclareCursor:
		return c.complete("DECLARE CURSOR", c.declareCursor(t, n, s.Inner(), args))
	case *tree.Fetch:
		return c.complete(c.fetch(t, n))
	case *tree.CloseCursor:
		return c.complete(c.closeCursor(n))
	case *tree.Copy:
		return c.complete(c.runCopy(t, n))
	case *tree.Vacuum:
		return c.complete("VACUUM", c.vacuum(t, n))
	case *tree.Tuning:
		cat, err := c.newestCatalog(t)
		if err != nil {
			return err
		}
		return c.complete(n.Tag, cat.CheckTuning(n))
	case *tree.Reindex:
		return c.complete("REINDEX", tableLocker{c, t}.reindex(n))
	case *tree.Lock:
		return c.complete("LOCK TABLE", tableLocker{c, t}.run(n))
	case *tree.CreateStats:
		if n.Analyze {
			return c.complete("ANALYZE", c.createStatistics(t, n))
		}
		return c.complete("CREATE STATISTICS", c.createStatistics(t, n))
	case *tree.AlterTable:
		if isAdminCommand(n) {
			return c.complete(schema.Tag(n), c.alterAdmin(t, n))
		}
	case *tree.Cancel:
		if n.What == "JOB" {
			return c.complete(c.controlJobs(t, n))
		}
		return c.complete(c.cancelQueries(t, n))
	case *tree.Unsupported:
		return sqlstate.New(sqlstate.FeatureNotSupported, "%s is not supported yet", n.What).At(n.Position())
	}
	if schema.Changes(s.Tree) {
		c.schema.filled = notFilled
		err := c.execDDL(t, s, last)
		if c.vars.Eval.Postgres {
			return c.complete(postgresTag(s.Tree, c.schema.filled), err)
		}
		return c.complete(schema.Tag(s.Tree), err)
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "this statement is not supported yet").At(s.Tree.Position())
}

// standalone runs a command that must be a transaction of its own.
func (c *Conn) standalone(t env.Task, command string, fn func() error) error {
	if err := c.state.Apply(t, txnstate.Standalone, command); err != nil {
		return err
	}
	if c.call.batch {
		return txnstate.ForbidsBlock(command)
	}
	if c.activity.pipelined {
		return sqlstate.New(sqlstate.ActiveTransaction, "%s cannot be executed within a pipeline", command)
	}
	if err := fn(); err != nil {
		return err
	}
	return c.sync(t)
}

// checkWritable returns an error if the transaction is read-only.
func (c *Conn) checkWritable(command string) error {
	if c.vars.Modes().ReadOnly {
		return sqlstate.New(sqlstate.ReadOnlyTransaction, "cannot execute %s in a read-only transaction", command)
	}
	return nil
}

// runNested runs the statement of FROM [SHOW ...] or FROM [EXPLAIN ...] while the enclosing one is planned.
func (c *Conn) runNested(t env.Task, stmt tree.Statement) (names []string, typs []*types.Type, rows [][]types.Datum, err error) {
	switch stmt.(type) {
	case *tree.Begin, *tree.Commit, *tree.Rollback, *tree.Savepoint, *tree.Release, *tree.Discard, *tree.Vacuum, *tree.Reindex, *tree.Do, *tree.Call:
		return nil, nil, nil, sqlstate.New(sqlstate.FeatureNotSupported, "a statement that can end the transaction cannot be used in FROM").At(stmt.Position())
	}
	defer func() { c.call.ranNested = true }() // deferred, because planning the nested statement clears it
	cols, _, err := c.capture(func(b *types.Batch) error {
		for i := range b.N {
			row := make([]types.Datum, len(b.Cols))
			for j, v := range b.Cols {
				row[j] = v.Get(i)
			}
			rows = append(rows, row)
		}
		return nil
	}, func() error { return c.run(t, &portal.Statement{Tree: stmt}, nil, false) })
	if err != nil {
		return nil, nil, nil, err
	}
	for _, col := range cols {
		if col.Name == "TRANSACTION STATUS" { // so that the query needs no quotes
			col.Name = "transaction_status"
		}
		names, typs = append(names, col.Name), append(typs, col.Type)
	}
	return names, typs, rows, nil
}
