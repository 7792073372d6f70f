package schema

import (
	"errors"
	"math"

	"simulacrum/db/hlc"
	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/version"
	"simulacrum/sim/env"
)

// ReadKnobs makes the cache use the knobs of p instead of their defaults.
func (c *Cache) ReadKnobs(p env.Process) {
	c.sizes = ddl.ReadSizes(p)
}

// Revision identifies a state of all descriptors, including uncommitted changes. It is comparable.
type Revision struct {
	snap  *records.Snapshot
	edits int
}

// Revision returns the current state.
func (c *Catalog) Revision() Revision { return Revision{c.view.Snapshot, c.view.Snapshot.Edits} }

// Cache keeps the newest descriptors that a node has seen. The zero Cache is ready to use.
type Cache struct {
	sizes  ddl.Sizes
	gate   *version.Gate
	newest *records.Snapshot
	online *Online // nil: each transaction reads the version
	leases leaseManager
	settled

	// firstRead is resolved when the first read of the descriptors has ended. It is nil before that
	// has started, and after it has failed.
	firstRead *env.Promise[struct{}]
}

// Find returns the newest descriptor that is known here of the table that a key belongs to; nil if
// there is none.
func (c *Cache) Find(k keys.Key) *catalog.Table {
	prefix := keys.TablePrefix(0)[:1]
	if c.newest == nil || !k.HasPrefix(prefix) {
		return nil
	}
	id, _, ok := keys.DecodeUint(k[len(prefix):])
	if o := c.newest.Objects[catalog.ID(id)]; ok && o != nil {
		return o.Table
	}
	return nil
}

// read returns the descriptors that the transaction sees.
//
// The first read on a node fetches all descriptors, and other transactions wait for it. If each
// connection fetched them, a cluster that starts under load would saturate the leaseholder of the
// first range, which also serves liveness. The waiters hold no locks, because they have not run a
// statement yet. The lease manager does not wait: it pushes the intents that can block the first read.
func (c *Cache) read(t env.Task, tx *kv.TxnHandle) (*records.Snapshot, error) {
	for c.firstRead != nil && !c.firstRead.Ready() && tx.Txn().Priority != kv.MaxPriority {
		if _, err := c.firstRead.Wait(t, "sql: first read of the descriptors", -1); err != nil {
			break // the task must end, which refresh reports like any failed read
		}
	}
	if c.firstRead != nil {
		return c.refresh(t, tx)
	}
	first := new(env.Promise[struct{}])
	c.firstRead = first
	defer first.Resolve(struct{}{}, nil)
	snap, err := c.refresh(t, tx)
	if err != nil {
		c.firstRead = nil
	}
	return snap, err
}

// refresh reads the schema version, and the descriptors that have changed since the cached ones.
func (c *Cache) refresh(t env.Task, tx *kv.TxnHandle) (*records.Snapshot, error) {
	if c.newest == nil {
		c.newest = records.NewSnapshot()
	}
	have := c.newest
	version, at, lists, err := c.look(t, tx)
	if err != nil {
		return nil, err
	}
	switch {
	case have.Version == version:
		return have, nil
	case have.Version > version: // of the past, by AS OF SYSTEM TIME
		have = records.NewSnapshot()
		lists = nil
	}
	next, err := have.Advance(t, tx, version, lists, c.sizes.CatalogBatch())
	if err != nil {
		return nil, err
	}
	next.At = at
	// Another task may have cached a newer version while this one was reading.
	if next.Version > c.newest.Version {
		c.newest = next
	}
	return next, nil
}

// look reads the version, and where it is not looked at by each transaction also what has changed since the newest that is known here: that
// saves a round trip.
func (c *Cache) look(t env.Task, tx *kv.TxnHandle) (version int64, at hlc.Timestamp, lists []kv.KeyValue, err error) {
	if !c.Online() {
		version, at, err = records.ReadVersion(t, tx)
		return version, at, nil, err
	}
	br, err := tx.Batch(t, kv.Header{}, &kv.GetRequest{Key: records.VersionKey}, &kv.ScanRequest{Key: records.ChangesKey(c.newest.Version + 1), EndKey: records.ChangesKey(math.MaxInt64)})
	if err != nil {
		return 0, at, nil, err
	}
	if v := br.Responses[0].(*kv.GetResponse); v.Exists {
		at = v.Timestamp
		version, err = records.DecodeCounter(v.Value)
	}
	return version, at, br.Responses[1].(*kv.ScanResponse).Rows, err
}

// Version is that of the newest descriptors that the node has; 0: it has none.
func (c *Cache) Version() int64 {
	if c.newest == nil {
		return 0
	}
	return c.newest.Version
}

// Newest returns the schema of Version, for who only looks at descriptors.
func (c *Cache) Newest(s *Session, virtual Virtual) *Catalog {
	return &Catalog{cache: c, view: lookup.Catalog{Snapshot: c.newest, Session: s, Virtual: virtual}}
}

// VersionRequest asks for the version of the schema, for a batch that reads something by descriptors of Version.
func (*Cache) VersionRequest() kv.Request { return &kv.GetRequest{Key: records.VersionKey} }

// IsVersion reports whether the answer to VersionRequest is version.
func IsVersion(r kv.Response, version int64) bool {
	get, ok := r.(*kv.GetResponse)
	if !ok {
		return false
	}
	v, err := records.DecodeCounter(get.Value)
	return err == nil && v == version
}

// ErrStale says that the schema has changed since this node last looked. The statement has to be run again.
var ErrStale = errors.New("the schema has changed")

// Assume is Open for a transaction that will do little: it takes the descriptors that the node has for the newest ones, and has that checked
// together with the transaction's first read, which fails with ErrStale if they are not. It returns nil if the node has none.
func (c *Cache) Assume(t env.Task, tx *kv.TxnHandle, s *Session, virtual Virtual) *Catalog {
	have := c.newest
	if have == nil || have.Version == 0 {
		return nil
	}
	tx.Along(&kv.GetRequest{Key: records.VersionKey}, func(r kv.Response) error {
		if v, err := records.DecodeCounter(r.(*kv.GetResponse).Value); err != nil || v != have.Version {
			return ErrStale
		}
		return nil
	})
	return &Catalog{t: t, tx: tx, cache: c, view: lookup.Catalog{Snapshot: have, Session: s, Virtual: virtual}}
}
