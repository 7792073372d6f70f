package conn

import (
	"errors"
	"slices"

	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// floatingCatalog is a connection whose transaction does not depend on one version of the whole
// catalog. As in PostgreSQL, each statement uses the newest descriptors, and table locks keep those in
// use from changing. Jobs take no such locks, so the commit also validates the descriptors:
// against the node's lease, or else under a lock on the catalog's version. See
// docs/decisions/schema.md.
type floatingCatalog struct {
	*Conn
	t env.Task
}

// floatingState is what a transaction knows about its floating catalog.
type floatingState struct {
	// refreshedIn and readIn are the statements that last refreshed it, and last did so without a lease.
	refreshedIn, readIn uint64
	generation          uint64      // of the lock manager before the last refresh
	atSnapshot          schema.Base // at the transaction's snapshot, or zero if not known
	editing             bool        // a statement is changing the catalog, which must not be rebased
	published           bool        // the transaction has written a version, and holds the turn
}

// descriptorUses are the committed descriptors that a transaction has used.
type descriptorUses struct{ all, written []schema.Use }

// floats reports whether the transaction's catalog floats. At a weak level it must, because reading
// the version would not keep the transaction from committing after a change. A serializable one could
// otherwise commit with old descriptors between the backfill and the commit of a weak change.
func (c *Conn) floats() bool {
	if c.txn != nil && c.txn.cat != nil {
		return c.txn.cat.Floats()
	}
	return c.s.cfg.Isolation.Honor && !c.internal && !c.vars.Modes().Historical
}

// validated returns the uses that must be valid at the commit timestamp.
func (x *txn) validated() []schema.Use {
	if x.tx.Txn().Isolation.Weak() {
		return x.uses.written
	}
	return x.uses.all
}

// current returns the catalog of the running statement. With newest it does not rely on a lease,
// whose descriptors can lack objects that others have just created.
func (f floatingCatalog) current(newest bool) (*schema.Catalog, error) {
	x, statement := f.txn, f.activity.statements
	if x.cat == nil || x.floating.refreshedIn != statement || newest && x.floating.readIn != statement {
		if err := f.refresh(newest); err != nil {
			return nil, err
		}
	}
	return x.cat, nil
}

// refreshAfterLocks refreshes the catalog if a table that has just been locked may have been changed,
// and reports whether it has a new version.
func (f floatingCatalog) refreshAfterLocks() (changed bool, err error) {
	x := f.txn
	if x.floating.generation == f.s.locks.Generation() {
		return false, nil
	}
	before := x.cat.Version()
	err = f.refresh(false)
	return x.cat.Version() != before, err
}

// refresh moves the catalog onto the leased descriptors, or onto the newest.
func (f floatingCatalog) refresh(newest bool) (err error) {
	x := f.txn
	if x.floating.editing || x.floating.published {
		return nil
	}
	x.floating.refreshedIn, x.floating.generation = f.activity.statements, f.s.locks.Generation()
	var base schema.Base
	var next leaseState
	if base, next.held = f.s.catalogs.LeasedBase(); next.held == nil || newest {
		next.release()
		if base, err = f.read(f.s.cfg.DB); err != nil {
			return err
		}
		x.floating.readIn = f.activity.statements
	}
	if x.cat == nil {
		x.setCatalog(f.s.catalogs.Float(f.t, x.tx, f.s.cfg.DB, base, &f.vars.Schema, virtualTables()))
		if next.held == nil {
			f.s.resumePlacement(x.cat)
		}
	} else if base.Version() > x.cat.Version() {
		if err := base.Check(x.uses.written...); err != nil {
			if next.release(); x.lease.held != nil && x.lease.held.Valid() {
				return nil // a job has made a step, and waits for this lease before its next
			}
			return err
		}
	}
	if next.held != nil || base.Version() > x.cat.Version() {
		x.lease.release()
		x.lease = next
	}
	return x.cat.Rebase(base)
}

// read returns the descriptors that a new transaction of db sees. It can wait for a schema change
// that waits for this session's rows. Deadlock detection does not see that cycle, so the wait is limited.
func (f floatingCatalog) read(db *kv.DB) (base schema.Base, err error) {
	deadline := env.DeadlineBy(f.t, 0)
	if f.txn.tx.Txn().IsLocking() {
		f.t.SetDeadline(env.DeadlineBy(f.t, f.s.cfg.Env.Mono()+floatingWait))
	}
	err = db.TxnWith(f.t, kv.TxnOptions{Bookkeeping: true}, func(tx *kv.TxnHandle) (err error) {
		tx.BePatient()
		base, err = f.s.catalogs.ReadBase(f.t, tx)
		return err
	})
	if f.t.SetDeadline(deadline); timedOut(err) && f.t.Err() == nil {
		return base, restartError("the descriptors are unavailable")
	}
	return base, err
}

// floatingWait limits the waits that deadlock detection does not see. It outlasts the lease that an
// ambiguous commit keeps.
const floatingWait = 3 * claimWait

// noteUses records the descriptors of a statement, and checks that they fit the snapshot.
func (f floatingCatalog) noteUses(versions []plan.Version, tables []plan.TableAccess) error {
	for _, v := range versions {
		if err := f.noteUse(v.ID, false); err != nil {
			return err
		}
	}
	for _, a := range tables {
		if err := f.noteUse(a.Table.ID, a.Access >= plan.WritesRows); err != nil {
			return err
		}
	}
	return nil
}

func (f floatingCatalog) noteUse(id catalog.ID, written bool) error {
	x := f.txn
	u, ok := x.cat.Base().Use(id)
	if ok && written && !slices.Contains(x.uses.written, u) {
		x.uses.written = append(x.uses.written, u)
	}
	if !ok || slices.Contains(x.uses.all, u) {
		return nil
	}
	x.uses.all = append(x.uses.all, u)
	return f.checkSnapshot(u)
}

// checkSnapshot returns 40001 if a descriptor is too new for the transaction's snapshot, which would
// for example find no entries in an index that was built later.
func (f floatingCatalog) checkSnapshot(u schema.Use) (err error) {
	x := f.txn
	level, at, old := x.tx.Txn().Isolation, x.tx.ReadTimestamp(), &x.floating.atSnapshot
	switch {
	case level == kv.ReadCommitted || level.Weak() && x.floating.editing:
		return nil
	case x.cat.Base().CommittedAt().LessEq(at):
		*old = x.cat.Base()
		return nil
	case *old == schema.Base{} || old.Check(u) != nil:
		if *old, err = f.read(f.s.cfg.DB.At(at)); err != nil {
			return err
		}
	}
	if level == kv.Serializable {
		return old.Check(u)
	}
	return old.CheckReadable(u)
}

// validate runs before each commit. It ensures that the used descriptors are valid at the commit
// timestamp.
func (f floatingCatalog) validate() error {
	x := f.txn
	uses := x.validated()
	if len(uses) == 0 || x.floating.published {
		return nil
	}
	if x.lease.held == nil || !x.lease.held.Valid() {
		x.lease.release()
		_, x.lease.held = f.s.catalogs.LeasedBase()
	}
	if x.lease.held != nil && x.commitUnderLease() {
		return f.adopt(schema.BaseOf(x.lease.held), uses)
	}
	f.s.cfg.Env.Probe(ProbeLeaseOver)
	if len(x.uses.written) == 0 && !x.tx.Txn().IsLocking() { // it commits at its snapshot
		base, err := f.s.catalogs.ReadBase(f.t, x.tx)
		if err != nil {
			return err
		}
		return f.adopt(base, uses)
	}
	if err := schema.LockVersion(f.t, x.tx); err != nil {
		return err
	}
	base, err := f.read(f.s.cfg.DB)
	if err != nil {
		return err
	}
	return f.adopt(base, uses)
}

// adopt checks uses against the descriptors that are in force at the commit.
func (f floatingCatalog) adopt(base schema.Base, uses []schema.Use) error {
	if err := base.Check(uses...); err != nil {
		return err
	}
	return f.txn.cat.Rebase(base)
}

// committedUses returns the versions that a SchemaObserver judges.
func (x *txn) committedUses() (versions []plan.Version) {
	if x.cat == nil || !x.cat.Floats() {
		return x.usedVersions
	}
	for _, u := range x.validated() {
		versions = append(versions, x.cat.Base().VersionOf(u))
	}
	return versions
}

// mayCommitWithWrite reports whether the catalog allows a commit in the batch of the last write.
// Without a lease, that write could wait for a row while the transaction blocks all schema changes.
func (x *txn) mayCommitWithWrite() bool {
	return x.cat == nil || !x.cat.Floats() || x.lease.held != nil && !x.cat.Changed()
}

// releaseUnaffectedLeases runs when the node has read the newest descriptors. Transactions with floating
// catalogs give up older leases unless they use what has changed, so that jobs do not wait for them.
func (s *Server) releaseUnaffectedLeases() {
	newest := s.catalogs.CachedBase()
	for _, c := range s.conns {
		x := c.txn
		if x == nil || x.cat == nil || !x.cat.Floats() || x.lease.held == nil || x.lease.committing {
			continue
		}
		uses := x.uses.all
		if c.activity.task == nil { // its next statement refreshes the catalog
			uses = x.validated()
		}
		if x.lease.held.Version < newest.Version() && newest.Check(uses...) == nil {
			x.lease.release()
		}
	}
}

// conflicts reports whether an error of Rebase or Check says that a descriptor has changed.
func conflicts(err error) bool { return errors.Is(err, sqlstate.ErrRetry) }
