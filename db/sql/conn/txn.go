package conn

import (
	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/exec"
	"simulacrum/db/sql/internal/admin"
	"simulacrum/db/sql/internal/largeobject"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/sim/env"
)

// txn is the KV transaction of a session, with the descriptors that it uses. Whether it is implicit,
// explicit or aborted is recorded in Conn.state, not here.
type txn struct {
	// rulesOf is one more than the number of the last historical statement that has taken the present access rules.
	rulesOf uint64
	// hidesDuplicates is set if the last schema change concerns a table that its user may not read.
	hidesDuplicates bool
	// jobUser is the user of the job whose step this is, or "".
	jobUser string

	tx    *kv.TxnHandle
	id    kv.TxnID // under which the topology counts the requests of this attempt
	start int64    // value of now(), in microseconds since 1970
	txid  int64    // value of txid_current(), or 0 until that is called
	// steps counts the statements of this attempt that depend on data.
	steps      int
	tableless  int  // how many of those used no table, such as a failed pg_try_advisory_lock
	commitSent bool // a commit that writes was sent, so an ambiguous error may hide a success
	committed  bool
	abortCause error // the error that led to state Aborted
	// With readsLatest each query takes a new snapshot, even at REPEATABLE READ. probesReads is
	// exec.Context.ProbeReads. Both are for internal queries.
	readsLatest, probesReads bool

	cat          *schema.Catalog // nil until first needed
	catStart     schema.Mark     // state of cat before this transaction changed it
	lease        leaseState
	floating     floatingState
	claim        *lease.Claim   // exclusive claim for a schema change, or nil
	editsSchema  bool           // this attempt may have written to the catalog, if only statistics or settings
	usedVersions []plan.Version // for a SchemaObserver

	deferred exec.DeferredChecks // use Conn.deferredChecks

	snapshot    cachedSnapshot
	listenSince hlc.Timestamp // see prepareNotifications

	savepoints []savepoint
	effects
}

// effects is the work that a transaction leaves for its commit. Rolling back to a savepoint restores it.
type effects struct {
	garbage      []keys.Span
	splits       []keys.Key
	jobs         []int64       // to start
	finalization *finalization // or nil
	awaitedJob   int64         // the job that the client waits for, or 0
	changes      []admin.Change
	madeVersions []plan.Version   // for a SchemaObserver
	madeTables   []*catalog.Table // for the Observer
	backfills    []plan.Version   // for the Observer
	// createdTemporary is set if the transaction created the session's first temporary object.
	createdTemporary bool
	dropOnCommit     []tree.TableName
	constraintModes  []exec.ConstraintMode
	triggers         deferredTriggers
	notify           notifyEffects
	uses             descriptorUses // of a floating catalog
	largeObjects     []largeobject.Descriptor
	concurrentIndex  indexRef // that awaitedJob builds CONCURRENTLY, or zero
}

// begin starts the KV transaction, unless it has started at the session's isolation level.
func (c *Conn) begin(t env.Task) error {
	if c.txn != nil {
		return c.applyIsolation(t)
	}
	tx, err := c.newKVTxn(t)
	if err != nil {
		return err
	}
	c.txn = &txn{start: c.s.cfg.ClientClock.Now(tx.ReadTimestamp().Wall / 1000), claim: c.schema.takeClaim()}
	c.attach(tx)
	return nil
}

func (c *Conn) newKVTxn(t env.Task) (*kv.TxnHandle, error) {
	o := kv.TxnOptions{Name: "sql", Isolation: c.isolation(), MixedLevels: c.s.cfg.Isolation.Honor, WriteLatest: true, AwaitRollback: true}
	if f := c.observed.follower; f != nil {
		o.Observer = f.Begin()
	}
	return c.s.cfg.DB.Begin(t, o)
}

// attach makes tx the session's KV transaction.
func (c *Conn) attach(tx *kv.TxnHandle) {
	c.txn.tx = tx
	c.countRemoteRequests(true)
	tx.BePatient() // statements wait for locks until their own timeout
	tx.BeforeCommit((*txnHandler)(c).Committing)
	tx.OnCommit(c.setCommitDeadline)
	c.applyPriority()
}

func (c *Conn) applyPriority() {
	switch c.vars.Modes().Priority {
	case "low":
		c.txn.tx.SetPriority(kv.MinPriority)
	case "high":
		c.txn.tx.SetPriority(kv.MaxPriority)
	}
}

// step begins a statement that depends on data. It sees the writes of earlier statements.
func (x *txn) step() error {
	x.steps++
	return x.tx.Step()
}

// checkCommittable returns an error if the transaction's read timestamp is fixed and its writes have
// been pushed beyond it. Reporting that early may still allow an automatic retry.
func (x *txn) checkCommittable() error {
	if n := x.tx.Txn(); n.ReadTSFixed && n.IsLocking() && n.ReadTS.Less(n.WriteTS) {
		return sqlstate.ErrRetry
	}
	return nil
}

// txnHandler is a connection in its role as txnstate.Handler.
type txnHandler Conn

// Warn implements txnstate.Handler.
func (h *txnHandler) Warn(warning *sqlstate.Error) { h.vars.Send(warning) }

// Commit implements txnstate.Handler.
func (h *txnHandler) Commit(t env.Task) error {
	c, x := (*Conn)(h), h.txn
	if x == nil || x.committed { // the last statement may have committed with its write
		return nil
	}
	if err := c.announceCommit(t); err != nil {
		return err
	}
	if err := c.checkDeferred(t); err != nil {
		return err
	}
	if err := c.persistCursors(t); err != nil {
		return err
	}
	if err := c.dropOnCommit(t); err != nil {
		return err
	}
	if err := c.publishSchema(t); err != nil {
		return err
	}
	var err error
	if x.listenSince, err = c.prepareNotifications(t); err != nil {
		return err
	}
	err = x.tx.Commit(t)
	if x.committed = err == nil; x.committed { // after RELEASE of the restart savepoint, End comes later
		c.lastCommit = x.tx.CommitTimestamp()
	}
	return err
}

// Committing is called before each attempt to commit: see kv.TxnHandle.BeforeCommit.
func (h *txnHandler) Committing() error {
	h.s.cfg.Env.Probe(ProbeCommitting)
	err := h.observed.commit(false)
	h.txn.commitSent = err == nil
	return err
}

// Rollback implements txnstate.Handler.
func (h *txnHandler) Rollback(t env.Task) {
	if h.txn != nil && !h.txn.committed {
		h.txn.tx.Rollback(t)
	}
}

// End implements txnstate.Handler. It is the only place where the state of a transaction is released.
func (h *txnHandler) End(t env.Task, committed bool) error {
	c, x := (*Conn)(h), h.txn
	committed = committed || x != nil && x.committed
	c.call.ended, c.activity.pipelined = true, false
	c.portals.EndTransaction(committed)
	c.locks.EndTransaction() // the next Flush releases them, after any job that the client waits for
	c.vars.End(committed)
	if x == nil {
		return nil
	}
	if !committed {
		c.detach(t)
		return nil
	}
	c.lastCommit, c.schema.conflicts = x.tx.CommitTimestamp(), 0
	c.hasTemporary = c.hasTemporary || x.createdTemporary
	c.reportVersions(x)
	c.applySubscriptions(x)
	var cut error
	if x.tx.Txn().IsLocking() {
		c.s.cfg.Env.Probe(ProbeCommitted)
		cut = c.observed.commit(true)
	}
	if x.cat != nil {
		x.cat.Committed()
	}
	if x.lease.exclusive && len(x.savepoints) == 0 {
		x.claim = nil // the commit has removed it
	}
	c.detach(t)
	c.s.startBackgroundWork(x)
	if cut != nil {
		return cut
	}
	return c.awaitEffects(t, x)
}

// detach forgets a KV transaction that has committed or rolled back.
func (c *Conn) detach(t env.Task) {
	x := c.txn
	c.countRemoteRequests(false)
	c.txn = nil
	c.observed.end()
	x.lease.release()
	if x.claim != nil {
		x.claim.Release(t)
	}
}

// startBackgroundWork starts the work of a committed transaction that the client does not wait for.
func (s *Server) startBackgroundWork(x *txn) {
	admin.ClearLater(s.cfg.Env, s.cfg.DB, x.garbage)
	if x.cat != nil && x.cat.Changed() {
		if x.cat.Placed() {
			s.announcePlacement()
		}
		if s.catalogs.Online() {
			s.announce()
			s.jobs.Watch() // the change may have left a job that removes data
		}
	}
	for _, id := range x.jobs {
		s.jobs.Start(id)
	}
	s.stats.Note(x.cat, x.changes)
}

// awaitEffects does the work of a committed transaction that is part of its last statement.
func (c *Conn) awaitEffects(t env.Task, x *txn) error {
	if err := admin.Split(t, c.s.cfg.DB, x.splits); err != nil || x.awaitedJob == 0 && x.finalization == nil {
		return err
	}
	if c.activity.deadline != 0 {
		defer t.SetDeadline(t.SetDeadline(env.DeadlineBy(t, c.activity.deadline)))
	}
	if f := x.finalization; f != nil {
		return c.s.jobs.Finalize(t, f.from, f.to, c.interrupted)
	}
	return c.awaitJob(t, x)
}

// aborted is called when an error has moved a transaction block to state Aborted.
func (c *Conn) aborted(t env.Task, cause error) {
	c.vars.Abort()
	if x := c.txn; x != nil {
		x.abortCause = cause
		if len(x.savepoints) == 0 { // nothing can revive it, so release its locks now
			x.tx.Rollback(t)
			c.locks.EndTransaction()
		} else {
			c.locks.RollbackTo(x.savepoints[len(x.savepoints)-1].locks)
			if x.tx.Txn().MixedLevels { // as in PostgreSQL, the error releases the subtransaction's row locks
				_ = x.tx.RollbackTo(t, x.savepoints[len(x.savepoints)-1].kv) // ROLLBACK TO reports a failure
			}
		}
	}
}
