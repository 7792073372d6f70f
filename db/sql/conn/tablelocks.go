package conn

import (
	"cmp"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/internal/portal"
	"simulacrum/db/sql/internal/txnstate"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/search"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// tableLocker is a connection in its role of taking the locks of statements on tables.
type tableLocker struct {
	*Conn
	t env.Task
}

// lockOptions returns the options for a lock that lasts until the transaction ends.
func (c *Conn) lockOptions(mode advisory.Mode) advisory.Options {
	return advisory.Options{Mode: mode, Scope: advisory.ForTransaction, Timeout: c.vars.LockTimeout, DeadlockTimeout: c.vars.DeadlockTimeout}
}

// acquire takes a lock, unless the session has a strong one that covers it.
func (l tableLocker) acquire(key advisory.Key, mode advisory.Mode) error {
	if l.internal || !l.s.locks.Uncontended(key.ID) && l.locks.Holds(key, mode) {
		return nil
	}
	_, err := l.locks.Lock(l.t, key, l.lockOptions(mode))
	return err
}

// resolveAndLock calls resolve and locks the tables of the statement, until they fit together.
func (l tableLocker) resolveAndLock(s *portal.Statement, resolve func() error) error {
	for {
		if err := resolve(); err != nil {
			return err
		}
		if stale, err := l.lockPrepared(s.Prepared); !stale || err != nil {
			return err
		}
	}
}

// interruptsLocking reports whether an error of planning comes from its locks, so that newer
// descriptors would not help.
func interruptsLocking(err error) bool {
	if err == nil {
		return false
	}
	code := translate(err, false).Code
	return code == sqlstate.DeadlockDetected || code == sqlstate.LockNotAvailable || code == sqlstate.SerializationFailure || code == sqlstate.QueryCanceled
}

// lockPrepared locks the tables of a statement that is about to run. It reports whether the catalog
// has changed during a wait, so that the statement must be resolved again.
func (l tableLocker) lockPrepared(p *search.Prepared) (stale bool, err error) {
	x := l.txn
	if x == nil || x.cat == nil || len(p.Versions) == 0 || l.vars.Modes().Historical {
		return false, nil
	}
	if err := x.pinSnapshot(l.t); err != nil {
		return false, err
	}
	tables := withCascades(x.cat, p.Tables)
	for _, a := range tables {
		if !x.cat.Lockable(a.Table) {
			continue
		}
		if err := l.acquire(schema.TableKey(a.Table.ID), accessModes[a.Access]); err != nil {
			return false, err
		}
	}
	if !x.cat.Floats() {
		return false, nil
	}
	f := floatingCatalog(l)
	if stale, err := f.refreshAfterLocks(); stale || err != nil {
		return stale, err
	}
	return false, f.noteUses(p.Versions, tables)
}

// pinSnapshot takes the snapshot of a REPEATABLE READ transaction. As in PostgreSQL, it precedes the
// wait for the first statement's locks.
func (x *txn) pinSnapshot(t env.Task) error {
	if x.tx.Txn().Isolation != kv.RepeatableRead {
		return nil
	}
	return x.tx.EnsureSnapshot(t)
}

var accessModes = [...]advisory.Mode{plan.ReadsRows: advisory.AccessShare, plan.LocksRows: advisory.RowShare,
	plan.WritesRows: advisory.RowExclusive, plan.CascadesTo: advisory.RowExclusive}

// withCascades adds the tables that further cascades can reach. Those are planned while the statement
// runs, when it is too late to wait for a schema change.
func withCascades(cat *schema.Catalog, tables []plan.TableAccess) []plan.TableAccess {
	for i := 0; i < len(tables); i++ {
		if tables[i].Access != plan.CascadesTo {
			continue
		}
		for _, r := range cat.References(tables[i].Table) {
			child, err := cat.TableByID(r.Table)
			if err != nil {
				continue // planning the cascade reports it
			}
			a := plan.TableAccess{Table: child, Access: plan.LocksRows}
			if slices.ContainsFunc(child.ForeignKeys, func(f catalog.ForeignKey) bool {
				return f.ID == r.Constraint && (writes(f.OnDelete) || writes(f.OnUpdate))
			}) {
				a.Access = plan.CascadesTo
			}
			if !slices.Contains(tables, a) {
				tables = append(slices.Clip(tables), a)
			}
		}
	}
	return tables
}

func writes(a catalog.Action) bool { return a != catalog.NoAction && a != catalog.Restrict }

// uncontended reports whether no table of a statement has a strong lock.
func (s *Server) uncontended(p *search.Prepared) bool {
	return !slices.ContainsFunc(p.Tables, func(a plan.TableAccess) bool { return !s.locks.Uncontended(int64(a.Table.ID)) })
}

// run runs LOCK TABLE.
func (l tableLocker) run(s *tree.Lock) error {
	mode, ok := advisory.ParseMode(s.Mode)
	if !ok {
		return sqlstate.New(sqlstate.SyntaxError, "unknown lock mode %q", s.Mode).At(s.Position()).
			WithHint("The modes are ACCESS SHARE, ROW SHARE, ROW EXCLUSIVE, SHARE UPDATE EXCLUSIVE, SHARE, SHARE ROW EXCLUSIVE, EXCLUSIVE and ACCESS EXCLUSIVE.")
	}
	if !l.inBlock() && l.routines.depth == 0 {
		return txnstate.NeedsBlock("LOCK TABLE")
	}
	o, acquired := l.lockOptions(mode), l.locks.Acquired()
	o.Try = s.NoWait
	for _, name := range s.Tables {
		for stale := true; stale; { // during the wait, the name may pass to another table
			table, err := l.resolveLockable(name, mode)
			if err == nil {
				err = l.lockWithSources(table, name.Only, o)
			}
			if stale = false; err == nil && l.txn.cat.Floats() {
				stale, err = floatingCatalog(l).refreshAfterLocks()
			}
			if err != nil {
				return err
			}
		}
	}
	if l.locks.Acquired() != acquired && l.routines.depth == 0 {
		return l.renewSnapshot(l.t)
	}
	return nil
}

// resolveLockable finds a table of LOCK TABLE, and checks the privileges that the mode needs.
func (l tableLocker) resolveLockable(name tree.TableName, mode advisory.Mode) (*catalog.Table, error) {
	cat, err := l.catalog(l.t)
	if err != nil {
		return nil, err
	}
	table, err := cat.Table(name)
	if err != nil {
		if cat, err = l.upgradeCatalog(l.t, err); err == nil {
			table, err = cat.Table(name)
		}
	}
	switch {
	case err != nil:
		return nil, err
	case table.Sequence != nil || table.Kind == catalog.MaterializedViewKind:
		return nil, sqlstate.New(sqlstate.WrongObjectType, "cannot lock relation %q", table.Name).WithDetail("Only tables and views can be locked.")
	case table.Kind == catalog.VirtualKind && cat.IsAdmin(l.vars.Schema.User):
		return table, nil
	}
	return table, cmp.Or(schema.AccessOf(cat).Check(&tree.Lock{Tables: []tree.TableName{name}}), checkLockable(cat, cat, table, mode, nil))
}

// checkLockable fails unless the user of as may lock a table, and the owner of a view what it reads.
// session is the catalog of the current user, and path has the enclosing views.
func checkLockable(session, as *schema.Catalog, table *catalog.Table, mode advisory.Mode, path []catalog.ID) error {
	sufficient := []catalog.Privileges{catalog.Update, catalog.Delete, catalog.Truncate}
	switch mode {
	case advisory.AccessShare:
		sufficient = []catalog.Privileges{catalog.Select}
	case advisory.RowExclusive:
		sufficient = append(sufficient, catalog.Insert)
	}
	if !slices.ContainsFunc(sufficient, func(p catalog.Privileges) bool { return as.Check(table, p) == nil }) {
		return as.Check(table, sufficient[0])
	}
	if table.Kind != catalog.ViewKind || slices.Contains(path, table.ID) {
		return nil
	}
	as = session
	if !table.View.Invoker {
		as = session.As(table.Owner)
	}
	all, err := parser.Parse(table.View.Query)
	if err != nil {
		return err
	}
	// DependsOn would also have the tables below other views.
	tree.Walk(all[0].Tree, func(n tree.Node) {
		if ref, ok := n.(*tree.TableRef); ok && err == nil {
			if source, _ := session.Table(ref.Name); source != nil && session.Lockable(source) && slices.Contains(table.View.DependsOn, source.ID) {
				err = checkLockable(session, as, source, mode, append(path, table.ID))
			}
		}
	})
	return err
}

// lockWithSources locks a table with its descendants, unless only is set, or a view with
// everything that it reads.
func (l tableLocker) lockWithSources(root *catalog.Table, only bool, o advisory.Options) error {
	for all, i := []*catalog.Table{root}, 0; i < len(all); i++ {
		table := all[i]
		if granted, err := l.locks.Lock(l.t, schema.TableKey(table.ID), o); err != nil {
			return err
		} else if !granted {
			return sqlstate.New(sqlstate.LockNotAvailable, "could not obtain lock on relation %q", table.Name)
		}
		sources := table.Children
		if table.Kind == catalog.ViewKind {
			sources = table.View.DependsOn
		} else if only && table == root {
			continue
		}
		for _, id := range sources {
			if source, err := l.txn.cat.TableByID(id); err == nil && l.txn.cat.Lockable(source) && !slices.Contains(all, source) {
				all = append(all, source)
			}
		}
	}
	return nil
}
