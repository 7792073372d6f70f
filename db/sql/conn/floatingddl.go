package conn

import (
	"errors"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// lockMode returns the mode in which a DDL statement locks the tables that it changes.
func (f floatingCatalog) lockMode(s tree.Statement, stepwise bool) advisory.Mode {
	mode := schema.LockMode(s)
	switch {
	case !stepwise:
	case !f.vars.Eval.Postgres || schema.ForbidsBlock(s) != "":
		return advisory.ShareUpdateExclusive
	case mode != advisory.AccessExclusive:
		// The job locks rows in transactions of its own, whose deadlocks with this session would go unnoticed.
		return advisory.Exclusive
	}
	return mode
}

// run runs a DDL statement. It locks the tables that the statement names before it looks at them.
func (f floatingCatalog) run(s tree.Statement, stepwise bool, fn func(*schema.Editor) error) error {
	cat, err := f.catalogForChange(f.t)
	if err != nil {
		return err
	}
	mode, tables := f.lockMode(s, stepwise), cat.Targets(s)
	for _, table := range tables {
		if err := tableLocker(f).acquire(schema.TableKey(table.ID), mode); err != nil {
			return err
		}
	}
	concurrently := stepwise && f.vars.Eval.Postgres && schema.ForbidsBlock(s) != "" && len(tables) == 1
	if concurrently { // the job would abort those that stay open
		if err := f.await(advisory.Transactions{Writing: int64(tables[0].ID)}); err != nil {
			return err
		}
	}
	if _, err := f.refreshAfterLocks(); err != nil {
		return err
	}
	if _, creates := s.(*tree.CreateIndex); creates && concurrently {
		if table, err := cat.TableByID(tables[0].ID); err == nil {
			f.txn.concurrentIndex = indexRef{table.ID, table.NextIndex}
		}
	}
	return f.edit(mode, fn)
}

func (f floatingCatalog) await(which advisory.Transactions) error {
	return f.locks.Await(f.t, f.s.rowID(), which, f.lockOptions(advisory.Shared))
}

// edit calls fn with an editor, and defers its changes until the commit unless they start a job. Which
// locks a statement needs is known only afterwards. If it lacked one, it is undone and runs again.
func (f floatingCatalog) edit(mode advisory.Mode, fn func(*schema.Editor) error) error {
	if _, err := f.catalogForChange(f.t); err != nil {
		return err
	}
	x := f.txn
	for {
		savepoint, results := len(x.savepoints), f.out.mark()
		if err := f.pushSavepoint(f.t, subtransactionName); err != nil {
			return err
		}
		e, again, err := f.attempt(mode, fn)
		if again {
			err = x.rollbackTo(f.t, savepoint)
			x.largeObjects = x.savepoints[savepoint].effects.largeObjects // the client must not notice this attempt
		}
		f.popSavepoints(savepoint)
		switch {
		case err != nil:
			return err
		case !again && e.StartsJob():
			return f.writeSchema(f.t, e)
		case !again:
			x.splits = append(x.splits, e.Splits...)
			return e.Keep()
		}
		if !f.out.streaming {
			f.out.truncate(results)
		}
		x.lease.release()
		if err := f.refresh(true); err != nil {
			return err
		}
	}
}

// attempt runs a statement once, takes its locks, and reports whether it must run again.
func (f floatingCatalog) attempt(mode advisory.Mode, fn func(*schema.Editor) error) (e *schema.Editor, again bool, err error) {
	x := f.txn
	nested, usesBefore := x.floating.editing, len(x.uses.all)
	if err := x.step(); err != nil {
		return nil, false, err
	}
	// Validations and backfills must see the rows of every writer that the locks have waited for.
	restore, err := x.tx.SaveStep()
	if err != nil {
		return nil, false, err
	}
	defer restore()
	if err := x.tx.ReadLatest(f.t); err != nil {
		return nil, false, err
	}
	defer func(latest bool) { x.floating.editing, x.readsLatest = nested, latest }(x.readsLatest)
	x.floating.editing, x.readsLatest = true, true
	run := &runner{c: f.Conn, t: f.t, cat: x.cat}
	e = x.cat.Edit(f.t, run)
	e.Places, e.Retried = f.s.regions(), f.schema.conflicts > 0
	if err := fn(e); err != nil {
		return nil, false, err
	}
	if !mode.Covers(advisory.Shared) && (run.usedSharedTable || !e.StartsJob()) { // only a job is safe from writers
		mode = advisory.Exclusive
	}
	for _, l := range e.Locks(mode) {
		if f.locks.Holds(l.Key, l.Mode) {
			continue
		}
		if err := tableLocker(f).acquire(l.Key, l.Mode); err != nil {
			return nil, false, err
		}
		again = again || l.Key.Kind == advisory.Relation
	}
	if again || nested || x.floating.generation == f.s.locks.Generation() {
		return e, again, nil
	}
	if err := f.rebase(e, slices.Concat(x.uses.written, x.uses.all[usesBefore:])); !conflicts(err) {
		return e, false, err
	}
	return nil, true, nil
}

// rebase moves an editor onto the newest descriptors, for which the uses must be valid.
func (f floatingCatalog) rebase(e *schema.Editor, uses []schema.Use) error {
	f.txn.lease.release()
	base, err := f.read(f.s.cfg.DB)
	if err == nil {
		err = base.Check(uses...)
	}
	if err != nil {
		return err
	}
	return e.Rebase(base)
}

// prepareToPublish takes the turn, and moves an editor onto the version that precedes its own.
func (f floatingCatalog) prepareToPublish(e *schema.Editor) error {
	x := f.txn
	err := e.Ready()
	if !e.Publishes() {
		return err
	}
	x.lease.release()
	if errors.Is(err, schema.ErrAlone) { // before the turn, so that others do not wait for the claim
		if err = nil; x.claim == nil {
			err = f.acquireClaim(f.t)
			x.claim = f.schema.takeClaim()
		}
	}
	if err == nil {
		err = schema.InTurn(f.t, x.tx)
	}
	if err != nil {
		return err
	}
	e.HasTurn()
	x.floating.published = true
	return f.rebase(e, x.validated())
}

// indexRef identifies an index.
type indexRef struct {
	table catalog.ID
	index catalog.IndexID
}

// awaitOlderSnapshots ends CREATE INDEX CONCURRENTLY. As in PostgreSQL, it waits for the transactions
// whose snapshots lack the index, and leaves the index invalid if that fails.
func (f floatingCatalog) awaitOlderSnapshots(built indexRef) error {
	err := f.await(advisory.Transactions{SnapshotIn: f.vars.Schema.Database})
	if err == nil {
		return nil
	}
	if code := sqlstate.CodeOf(err); code != sqlstate.DeadlockDetected && code != sqlstate.LockNotAvailable {
		return err
	}
	invalidate := func(e *schema.Editor) error { return e.InvalidateIndex(built.table, built.index) }
	_ = jobSession{newConn(f.s, 0, Options{})}.RunStep(f.t, invalidate) // the index is complete, so it may stay valid
	return err
}
