package conn

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/sim/env"
)

// leaseState is a transaction's use of the node's descriptor lease. A transaction without a lease has
// read the schema version itself, so a schema change conflicts with it.
type leaseState struct {
	held       *schema.Lease // nil if none
	committing bool          // a commit that relies on the lease has started
	ambiguous  bool          // the outcome of that commit is unknown
	exclusive  bool          // this attempt changes the schema under its claim
	bypass     bool          // the transaction must see the newest descriptors, so it takes no lease
	assumed    bool          // the descriptors are the node's cached ones, which the first read verifies
	pinned     bool          // the lease has ended, and the transaction has read the schema version instead
	// newest is the newest catalog, if the transaction has read it in addition to the leased one.
	newest *schema.Catalog
}

// release gives up the transaction's reference to the lease.
func (l *leaseState) release() {
	if l.held != nil {
		if l.committing {
			l.held.Committed(l.ambiguous)
		}
		l.held.End()
	}
	*l = leaseState{}
}

// SchemaObserver receives the descriptor versions that committed transactions used. It is called
// during events, so it must not wait or change anything.
type SchemaObserver interface {
	// Committed reports a commit, the versions that its plans used, and the versions that it created.
	Committed(node string, at hlc.Timestamp, used, made []plan.Version)
	// Published reports a committed version of a table, which the observer must not modify.
	Published(t *catalog.Table)
	// BackfillBegan reports the commit of the first step of a backfill under a version of a table.
	BackfillBegan(at hlc.Timestamp, table plan.Version)
}

// reportVersions notifies the observer, if any, of a transaction that has committed.
func (c *Conn) reportVersions(x *txn) {
	o := c.s.cfg.Schema
	if o == nil {
		return
	}
	used := x.committedUses()
	if len(used)+len(x.madeVersions)+len(x.backfills) == 0 {
		return
	}
	o.Committed(c.s.cfg.Name, c.lastCommit, used, x.madeVersions)
	for _, t := range x.madeTables {
		o.Published(t)
	}
	for _, table := range x.backfills {
		o.BackfillBegan(c.lastCommit, table)
	}
}

func (x *txn) setCatalog(cat *schema.Catalog) {
	if cat != nil && cat != x.cat {
		x.cat, x.catStart = cat, cat.Mark()
	}
}

// catalog returns the schema as the transaction sees it. It starts the KV transaction if necessary.
func (c *Conn) catalog(t env.Task) (*schema.Catalog, error) {
	if err := c.begin(t); err != nil {
		return nil, err
	}
	cat := c.leasedCatalog(t)
	var err error
	if c.floats() {
		if cat, err = (floatingCatalog{c, t}).current(false); err != nil {
			return nil, err
		}
	} else if cat == nil {
		if cat, err = c.s.catalogs.Open(t, c.txn.tx, &c.vars.Schema, virtualTables()); err != nil {
			return nil, err
		}
		c.txn.setCatalog(cat)
		c.s.resumePlacement(cat)
	}
	if !c.vars.Modes().Historical {
		c.vars.FollowCluster(cat)
	}
	if c.vars.Schema.User != schema.Root {
		if err := (guard{c, t}).refreshRules(cat); err != nil {
			return nil, err
		}
	}
	return cat, nil
}

// leasedCatalog returns the transaction's catalog. If there is none yet, it takes the node's leased
// descriptors. It returns nil if that is not possible.
func (c *Conn) leasedCatalog(t env.Task) *schema.Catalog {
	x := c.txn
	if x.cat == nil && !c.floats() && !c.schema.stale && !x.lease.bypass && !c.vars.Modes().Historical {
		var cat *schema.Catalog
		cat, x.lease.held = c.s.catalogs.Leased(t, x.tx, &c.vars.Schema, virtualTables())
		x.setCatalog(cat)
	}
	return x.cat
}

// newestCatalog returns the newest descriptors. Leased ones can lack objects that others have just created.
func (c *Conn) newestCatalog(t env.Task) (*schema.Catalog, error) {
	cat, err := c.catalog(t)
	if err == nil && cat.Floats() {
		return floatingCatalog{c, t}.current(true)
	}
	if err != nil || c.txn.lease.held == nil || cat.Changed() {
		return cat, err
	}
	l := &c.txn.lease
	if l.newest == nil {
		if l.newest, err = c.s.catalogs.Open(t, c.txn.tx, &c.vars.Schema, virtualTables()); err != nil {
			return nil, err
		}
	}
	return l.newest, nil
}

// upgradeCatalog switches the transaction to the newest descriptors after a lookup has failed with
// cause, and returns them. It returns cause if they are not newer than those of the lease.
func (c *Conn) upgradeCatalog(t env.Task, cause error) (*schema.Catalog, error) {
	x := c.txn
	before := x.cat.Version()
	if c.floats() {
		if err := (floatingCatalog{c, t}).refresh(true); err != nil || x.cat.Version() == before {
			return nil, cmp.Or(err, cause)
		}
		return x.cat, nil
	}
	if x.lease.held == nil || x.cat.Changed() {
		return nil, cause
	}
	cat, err := c.newestCatalog(t)
	if err != nil || cat.Version() == before {
		return nil, cmp.Or(err, cause)
	}
	x.setCatalog(cat)
	if x.steps == 0 {
		x.lease.release()
	}
	return cat, nil
}

// catalogForChange returns the catalog for a change of the schema, of statistics or of cluster settings.
// That must be the newest one, and everything that the transaction has done so far must be valid for it.
func (c *Conn) catalogForChange(t env.Task) (*schema.Catalog, error) {
	if err := c.begin(t); err != nil {
		return nil, err
	}
	x := c.txn
	x.editsSchema = true
	if c.floats() {
		if err := x.pinSnapshot(t); err != nil {
			return nil, err
		}
		return c.newestCatalog(t)
	}
	if x.lease.held == nil {
		c.schema.stale = true // keeps catalog from taking a lease
		defer func() { c.schema.stale = false }()
		return c.catalog(t)
	}
	cat, err := c.newestCatalog(t)
	if err != nil {
		return nil, err
	}
	if x.steps > 0 && cat.Version() != x.cat.Version() {
		if c.routines.depth > 0 { // lets the gateway retry a DO block
			return nil, schema.ErrStale
		}
		return nil, restartError("the schema has changed")
	}
	x.lease.release()
	x.setCatalog(cat)
	return cat, nil
}

// checkLease runs before each commit and gives it the lease's expiration as its deadline. If the lease
// has ended, the transaction must instead read that its descriptors are still the newest.
func (c *Conn) checkLease(t env.Task) error {
	x := c.txn
	if x != nil && x.cat != nil && x.cat.Floats() {
		return floatingCatalog{c, t}.validate()
	}
	if x == nil || x.lease.held == nil || x.commitUnderLease() {
		return nil
	}
	l := &x.lease
	c.s.cfg.Env.Probe(ProbeLeaseOver)
	current, err := c.s.catalogs.Still(t, x.tx, l.held)
	if err != nil {
		return err
	}
	if current {
		l.release()
		return nil
	}
	x.tx.SetDeadline(hlc.Timestamp{Wall: 1}) // makes the commit fail with a retryable error
	return nil
}

// readPastLease reports whether the transaction has moved past the end of its lease and past a schema
// change. It may then have read an index that the change has replaced.
func (c *Conn) readPastLease(t env.Task) bool {
	x := c.txn
	if x == nil || x.lease.held == nil || x.cat.Floats() || x.cat.Changed() || x.lease.held.Covers(x.tx.ReadTimestamp()) {
		return false
	}
	return schema.ReplacedAt(t, c.s.cfg.DB, x.lease.held, x.tx.ReadTimestamp())
}

// commitUnderLease sets the commit deadline from the held lease, and reports whether that is still valid.
func (x *txn) commitUnderLease() bool {
	l := &x.lease
	if l.committing {
		l.held.Committed(false)
	}
	var deadline hlc.Timestamp
	if deadline, l.committing = l.held.Commit(); l.committing {
		x.tx.SetDeadline(deadline)
	}
	return l.committing
}

// mayHaveCommitted reports whether a commit that returned err can still take effect.
func mayHaveCommitted(err error) bool {
	var own *sqlstate.Error
	var e *kv.Error
	if errors.As(err, &own) {
		return false
	}
	return !errors.As(err, &e) || e.Ambiguous()
}

// claimWait limits how long a schema change in a transaction block waits for other commits, because
// they may be waiting for its locks.
const claimWait = 10 * time.Second

// excludeLeases ensures that no node holds a descriptor lease while the transaction changes the schema.
//
// It takes the turn first, unless hasTurn is set. An intent on the claim blocks the lease requests
// of all nodes, and the holder of the turn may be waiting for one of them. Such a request is a
// separate transaction, so deadlock detection would not see the cycle.
func (c *Conn) excludeLeases(t env.Task, hasTurn bool) error {
	x := c.txn
	for !x.lease.exclusive {
		if x.claim == nil {
			if err := c.acquireClaim(t); err != nil {
				return err
			}
			x.claim = c.schema.takeClaim()
		}
		if !hasTurn {
			if err := schema.InTurn(t, x.tx); err != nil {
				return err
			}
		}
		err := x.claim.Use(t, x.tx)
		switch x.lease.exclusive = err == nil; {
		case errors.Is(err, lease.ErrLost): // it belonged to an earlier attempt
			x.claim = nil
		case err != nil:
			return err
		}
	}
	return nil
}

// acquireClaim makes all nodes release their descriptor leases, and stores the claim in c.schema.
func (c *Conn) acquireClaim(t env.Task) error {
	c.s.claims++
	limit := time.Duration(0)
	if c.floats() {
		limit = floatingWait
	} else if c.state.State().InBlock() {
		limit = claimWait
	}
	name := fmt.Sprintf("%s/%d", c.s.cfg.Name, c.s.claims)
	claim, err := c.s.catalogs.Claim(t, name, limit, c.announce)
	if errors.Is(err, lease.ErrBusy) {
		return sqlstate.New(sqlstate.SerializationFailure, "restart transaction: %s", err).
			WithHint("Change the schema outside of transactions that write rows.")
	}
	c.schema.claim = claim
	return err
}

// announce is Server.announce for a wait that the client can interrupt.
func (c *Conn) announce() error {
	if err := c.interrupted(); err != nil {
		return err
	}
	c.s.announce()
	return nil
}

// announceInterval is the minimum time between two announcements. It does not apply where schema
// changes hold table locks, since other statements would wait for it too.
const announceInterval = 250 * time.Millisecond

// announce asks all nodes to look for a new schema version or a claim. Calls within announceInterval of
// an announcement share one at the end of that interval.
func (s *Server) announce() {
	s.catalogs.News()
	if s.cfg.Announce == nil || s.announcePending {
		return
	}
	wait := s.announced + announceInterval - s.cfg.Env.Mono()
	if s.announced == 0 || s.cfg.Isolation.Honor || wait <= 0 {
		s.sendAnnouncement()
		return
	}
	// Other nodes may have acted on the last announcement already, and would keep their leases.
	s.announcePending = true
	s.cfg.Env.After(wait, "sql: announce the schema", s.sendAnnouncement)
}

func (s *Server) sendAnnouncement() {
	s.announcePending = false
	s.announced = s.cfg.Env.Mono()
	s.cfg.Announce()
}

// descriptorsLoaded runs when the lease manager has read the newest descriptors.
func (s *Server) descriptorsLoaded() {
	s.jobs.Watch()
	if s.cfg.Isolation.Honor {
		s.releaseUnaffectedLeases()
	}
}

// News notifies the server that the schema may have changed, or that a node wants to change it.
func (s *Server) News() { s.catalogs.News() }
