package conn

import (
	"errors"
	"slices"
	"time"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/txnstate"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// schemaAttempt selects how the next attempt of a transaction reads and changes the schema. It
// outlives KV transactions, because a failed attempt decides what the next one does differently.
type schemaAttempt struct {
	stale       bool         // the cached descriptors may be old, so read the newest
	atomic      bool         // make the change in one transaction, not as a job
	stepwise    bool         // the running statement may start a job
	backfill    bool         // the job's next step only writes rows
	conflicts   int          // how often the change has conflicted with other changes
	filled      int64        // the rows that the last change has stored from a query, for its tag
	claim       *lease.Claim // for the next KV transaction, or nil
	within      exec.Within  // limits the scans of a backfill step
	scanned     []catalog.ID // the shared tables whose rows earlier attempts of the statements have read
	failedUnder []int64      // the versions of the catalog under which earlier attempts to write rows have failed
}

// overtaken reports whether attempts have failed under two versions of the catalog. One change makes many
// writers retry, and those should not then run one at a time.
func (a *schemaAttempt) overtaken() bool { return len(a.failedUnder) >= 2 }

func (a *schemaAttempt) takeClaim() *lease.Claim {
	claim := a.claim
	a.claim = nil
	return claim
}

// execDDL runs a statement that changes the schema. If it is alone in its transaction, it may start a
// job that makes the change in steps.
func (c *Conn) execDDL(t env.Task, n *portal.Statement, last bool) error {
	s := bindRoleStatement(n.Tree, c.call.args, c.vars.SessionUser())
	c.activity.setsPassword = c.activity.setsPassword || setsPassword(s)
	if n.Inner() == nil { // other DDL stores its expressions, so they must not see parameters
		c.call.args, c.call.argTypes = nil, nil
	}
	if err := c.checkWritable(schema.Tag(s)); err != nil {
		return err
	}
	// Like CockroachDB, the default dialect accepts CONCURRENTLY in a block.
	if command := schema.ForbidsBlock(s); command != "" && c.inBlock() && c.vars.Eval.Postgres {
		return txnstate.ForbidsBlock(command)
	}
	online := c.s.catalogs.Online()
	sole := last && c.state.State() == txnstate.Implicit && (c.txn == nil || c.txn.steps == 0)
	// A job needs automatic retries, to wait for older leases or to become one transaction.
	stepwise := online && sole && !c.schema.atomic && !c.out.streaming && schema.Stepwise(s)
	if stepwise && c.vars.Eval.Postgres && schema.ForbidsBlock(s) == "" { // the default dialect always shows a job
		stepwise = !c.s.catalogs.EmptyAndUnused(t, &c.vars.Schema, s)
	}
	if online && !stepwise && !c.floats() && c.txn == nil && c.schema.claim == nil && schema.Alters(s) {
		// Claim before the transaction starts: others may change the schema during the wait.
		if err := c.acquireClaim(t); err != nil {
			return err
		}
	}
	c.schema.atomic, c.schema.stepwise = false, stepwise
	defer func() { c.schema.stepwise = false }()
	var job *schema.Job
	var truncated []*catalog.Table
	change := func(e *schema.Editor) error {
		s, err := schema.InferTemporary(e, s)
		if err != nil {
			return err
		}
		if err := schema.AccessOf(e.Catalog).Check(s); err != nil {
			return err
		}
		if stepwise {
			job = &schema.Job{ID: c.s.rowID(), Kind: "SCHEMA CHANGE", Text: n.Text, User: c.vars.Schema.User, Settings: c.vars.ExpressionSettings()}
		}
		e.Begin(job)
		if err := c.prepareTemporary(e, s); err != nil {
			return err
		}
		if err := e.CheckPending(s, c.deferredChecks()); err != nil {
			return err
		}
		tables := e.Restructured(s)
		c.txn.hidesDuplicates = slices.ContainsFunc(tables, func(t *catalog.Table) bool { return e.Check(t, catalog.Select) != nil })
		if err := c.checkNotInUse(schema.Tag(s), tables); err != nil {
			return err
		}
		if _, ok := s.(*tree.Truncate); ok {
			truncated = tables
		}
		if err := c.fireTruncateTriggers(t, truncated, catalog.Before); err != nil {
			return err
		}
		return c.txn.withoutDuplicate(e.Run(s))
	}
	var err error
	if c.floats() {
		err = floatingCatalog{c, t}.run(s, stepwise, change)
	} else {
		err = c.editSchema(t, change)
	}
	if err == nil {
		err = c.fireTruncateTriggers(t, truncated, catalog.After)
	}
	if err == nil && job != nil && slices.Contains(c.txn.jobs, job.ID) {
		c.txn.awaitedJob = job.ID
	}
	return err
}

// editSchema calls fn with an editor for the newest descriptors, in the open transaction.
func (c *Conn) editSchema(t env.Task, fn func(e *schema.Editor) error) error {
	if err := c.begin(t); err != nil {
		return err
	}
	if c.vars.Eval.Postgres && c.inBlock() { // the gateway cannot retry, and migration tools do not
		c.txn.tx.WriteRecordFirst()
	}
	if c.floats() {
		return floatingCatalog{c, t}.edit(advisory.AccessExclusive, fn)
	}
	x, online := c.txn, c.s.catalogs.Online()
	queue := !c.schema.backfill && x.steps == 0 && x.cat == nil
	if queue {
		if err := schema.InTurn(t, x.tx); err != nil {
			return err
		}
	}
	if x.claim != nil { // before the transaction reads anything
		if err := c.excludeWriters(t); err != nil {
			return err
		}
		if err := c.excludeLeases(t, queue); err != nil {
			return err
		}
	}
	cat, err := c.catalogForChange(t)
	if err != nil {
		return err
	}
	if err := x.step(); err != nil {
		return err
	}
	run := &runner{c: c, t: t, cat: cat}
	e := cat.Edit(t, run)
	if queue {
		e.HasTurn()
	}
	if x.lease.exclusive {
		e.Alone()
	}
	e.Places, e.Retried = c.s.regions(), c.schema.conflicts > 0
	if err := fn(e); err != nil {
		return err
	}
	for _, l := range e.Locks(advisory.RowExclusive) { // an online change waits only for LOCK TABLE
		if l.Key.Kind == advisory.Relation {
			if err := (tableLocker{c, t}).acquire(l.Key, l.Mode); err != nil {
				return err
			}
		}
	}
	// A transaction block defers its descriptor writes until commit, so that others do not wait for it.
	if online && c.state.State().InBlock() && x.claim == nil && !run.usedSharedTable {
		x.splits = append(x.splits, e.Splits...)
		return e.Keep()
	}
	return c.writeSchema(t, e)
}

// excludeWriters tries to lock the tables that earlier attempts of a change in one transaction have scanned.
// Any write to them before its commit makes it retry, so on a busy table it would never finish.
//
// The wait is limited, because a holder of such a table may be waiting for this transaction's turn. The
// locks only help progress, so the change continues without one that it does not get.
func (c *Conn) excludeWriters(t env.Task) error {
	// A statement keeps its locks while it waits for its job, which needs the turn for each step.
	if c.internal || c.schema.stepwise || c.schema.conflicts == 0 || len(c.schema.scanned) == 0 || c.txn.cat != nil {
		return nil
	}
	// SHARE would admit a transaction that locks rows, and then waits for the table while the rewrite waits for them.
	o := c.lockOptions(advisory.Exclusive)
	o.Timeout = min(time.Duration(c.schema.conflicts)*time.Second, maxSchemaBackoff)
	for _, id := range c.schema.scanned {
		if _, err := c.locks.Lock(t, schema.TableKey(id), o); err != nil {
			if code := sqlstate.CodeOf(err); code != sqlstate.LockNotAvailable && code != sqlstate.DeadlockDetected {
				return err
			}
		}
	}
	return c.txn.tx.ReadLatest(t)
}

// publishSchema writes the descriptors that a transaction block has deferred.
func (c *Conn) publishSchema(t env.Task) error {
	cat := c.txn.cat
	if cat == nil {
		return nil
	}
	e := cat.Publish(t, &runner{c: c, t: t, cat: cat})
	if e == nil {
		return nil
	}
	return c.writeSchema(t, e)
}

// writeSchema writes an editor's descriptors. From then on other transactions wait for this one.
func (c *Conn) writeSchema(t env.Task, e *schema.Editor) error {
	if e.Floats() {
		if err := (floatingCatalog{c, t}).prepareToPublish(e); err != nil {
			return err
		}
	}
	err := e.Finish()
	if errors.Is(err, schema.ErrAlone) {
		if err = c.excludeLeases(t, e.HoldsTurn()); err == nil {
			e.Alone()
			err = e.Finish()
		}
	}
	if err != nil {
		return err
	}
	x := c.txn
	if c.s.cfg.Schema != nil {
		x.madeVersions, x.madeTables = append(x.madeVersions, e.Made()...), append(x.madeTables, e.MadeTables()...)
		x.backfills = append(x.backfills, e.Backfills...)
	}
	x.garbage, x.splits, x.jobs = append(x.garbage, e.Garbage...), append(x.splits, e.Splits...), append(x.jobs, e.Jobs...)
	return nil
}

// awaitJob waits for the job that a committed transaction has started.
func (c *Conn) awaitJob(t env.Task, x *txn) error {
	c.activity.awaitsJob = true
	defer func() { c.activity.awaitsJob = false }()
	if err := c.s.jobs.Wait(t, x.awaitedJob, c.interrupted); err != nil || x.concurrentIndex == (indexRef{}) {
		return x.withoutDuplicate(err)
	}
	return floatingCatalog{c, t}.awaitOlderSnapshots(x.concurrentIndex)
}

// maxSchemaBackoff is the longest pause between two attempts of a schema change.
const maxSchemaBackoff = 5 * time.Second

// schemaBackoff waits before a schema change is retried. All changes write the schema version, so
// immediate retries could abort each other forever. The first retries rely on the lock queue instead.
func (c *Conn) schemaBackoff(t env.Task) error {
	if c.schema.conflicts++; c.schema.conflicts < 4 {
		return nil
	}
	limit := min(100*time.Millisecond<<min(c.schema.conflicts, 10), maxSchemaBackoff)
	return t.Sleep(time.Duration(c.s.random().Int64N(int64(limit))))
}

// jobSession is a connection without a client that implements jobs.Session.
type jobSession struct{ c *Conn }

// SetBackfill implements jobs.Session.
func (j jobSession) SetBackfill(on bool) { j.c.schema.backfill = on }

// RunStep implements jobs.Session. It returns errors untranslated.
func (j jobSession) RunStep(t env.Task, fn func(*schema.Editor) error) error {
	c := j.c
	c.start(t, rowSink{rows: discardRows})
	defer c.out.truncate(bufferMark{})
	err := c.withRetry(t, func() error {
		if err := c.state.Apply(t, txnstate.Statement, ""); err != nil {
			return err
		}
		if err := c.editSchema(t, fn); err != nil {
			return err
		}
		// The commit fires deferred triggers and fills cursors, which the user's functions may have left.
		if user := c.txn.jobUser; user != "" {
			defer c.vars.RunAs(user)()
		}
		c.s.cfg.Env.Probe(ProbeJobStep)
		return c.sync(t)
	})
	if err != nil {
		_ = c.fail(t, err)
	}
	return err
}
