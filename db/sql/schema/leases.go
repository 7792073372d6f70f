package schema

import (
	"slices"
	"time"

	"simulacrum/db/hlc"
	"simulacrum/db/kv"
	"simulacrum/db/sql/lease"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/sim/env"
)

// Lease is a transaction's part in its node's lease on the descriptors.
type Lease = lease.Lease[*records.Snapshot]

// leaseManager is a *lease.Manager. As an interface, it keeps the importers of this package from
// compiling that generic type again.
type leaseManager interface {
	Get(at hlc.Timestamp) *Lease
	News()
	Wait(t env.Task, version int64, limit time.Duration, ask func() error) (hlc.Timestamp, error)
	Claim(t env.Task, name string, limit time.Duration, ask func() error) (*lease.Claim, error)
}

// Online is what a node needs to change the schema while others use it.
type Online struct {
	Env   env.Process
	DB    *kv.DB
	Clock *hlc.Clock
	Name  string        // of this incarnation of the node
	TTL   time.Duration // for which dropped rows stay
	// JobID returns a number that no job has had.
	JobID func() int64
	// Loaded is called whenever the node has looked for a newer version, or for a claim that keeps it from having a lease; nil: never.
	Loaded func()
	// Epochs ties the leases to node liveness. It may be nil.
	Epochs lease.Epochs
}

// Use makes transactions get their descriptors from leases. All nodes of a cluster must do so, or
// none.
func (c *Cache) Use(o *Online) {
	c.online = o
	c.leases = lease.NewManager(lease.Config[*records.Snapshot]{Env: o.Env, DB: o.DB, Clock: o.Clock, Name: o.Name, VersionKey: slices.Clone(records.VersionKey),
		Load: func(t env.Task, tx *kv.TxnHandle) (*records.Snapshot, int64, hlc.Timestamp, error) {
			s, err := c.read(t, tx)
			if err != nil {
				return nil, 0, hlc.Timestamp{}, err
			}
			return s, s.Version, s.At, nil
		}, Looked: o.Loaded, Epochs: o.Epochs})
}

// Await returns when no node has a lease on a version of the catalog below the given one. ask is as for lease.Wait.
func (c *Cache) Await(t env.Task, version int64, ask func() error) error {
	if !c.Online() {
		return nil
	}
	// A version can be committed at a timestamp in the future. Until then nodes can still lease the one before.
	if c.newest != nil && c.online.Clock.Now().Less(c.newest.At) {
		if err := c.online.Clock.WaitUntil(t, c.newest.At); err != nil {
			return err
		}
	}
	at, err := c.leases.Wait(t, version, 0, ask)
	// The first time for a version stays. A later one would be newer than the transactions of other
	// jobs that wait for their turn, and they would make each other retry for ever.
	if err == nil && c.settled.version < version {
		c.settled = settled{version, at}
	}
	return err
}

// Claim makes all nodes release their leases, as lease.NewClaim does.
func (c *Cache) Claim(t env.Task, name string, limit time.Duration, ask func() error) (*lease.Claim, error) {
	return c.leases.Claim(t, name, limit, ask)
}

// settled says that no lease below a version was left at a time.
type settled struct {
	version int64
	at      hlc.Timestamp
}

// InTurn waits for other transactions that change the schema. tx must not have done anything yet.
func InTurn(t env.Task, tx *kv.TxnHandle) error { return tx.Put(t, records.TurnKey, []byte{1}) }

// Online reports whether Use was called.
func (c *Cache) Online() bool { return c.online != nil }

// News makes the node look for a newer catalog version than that of its lease.
func (c *Cache) News() {
	if c.leases != nil {
		c.leases.News()
	}
}

// Leased is Open by a lease, which the caller ends. It returns nil if the node has none for the transaction.
func (c *Cache) Leased(t env.Task, tx *kv.TxnHandle, s *Session, virtual Virtual) (*Catalog, *Lease) {
	if c.leases == nil {
		return nil, nil
	}
	l := c.currentLease(tx.ReadTimestamp())
	if l == nil {
		return nil, nil
	}
	return &Catalog{t: t, tx: tx, cache: c, view: lookup.Catalog{Snapshot: l.Descriptors, Session: s, Virtual: virtual}}, l
}

// currentLease returns the node's lease for a timestamp, or nil if the node knows newer descriptors.
func (c *Cache) currentLease(at hlc.Timestamp) *Lease {
	l := c.leases.Get(at)
	if l != nil && c.newest != nil && l.Version < c.newest.Version {
		l.End()
		c.leases.News()
		return nil
	}
	return l
}

// Still reports whether the transaction sees the version of a lease that is over as the newest. It then needs no lease.
func (c *Cache) Still(t env.Task, tx *kv.TxnHandle, l *Lease) (bool, error) {
	version, _, err := records.ReadVersion(t, tx)
	return version == l.Version, err
}

// ReplacedAt reports whether the version of a lease is known to be outdated at a timestamp. Unlike Still
// it needs no transaction, so it serves one that has failed. That one may still hold locks, so ReplacedAt
// does not wait for a schema change that is in progress.
func ReplacedAt(t env.Task, db *kv.DB, l *Lease, at hlc.Timestamp) bool {
	br, err := db.Batch(t, kv.Header{Timestamp: at, WaitPolicy: kv.WaitError}, &kv.GetRequest{Key: records.VersionKey})
	return err == nil && !IsVersion(br.Responses[0], l.Version)
}
