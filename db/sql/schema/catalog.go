package schema

import (
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/kv"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/plan"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
	"simulacrum/sim/env"
)

// Catalog is the schema as one transaction sees it. It implements catalog.Reader. It is for one task.
type Catalog struct {
	t        env.Task
	tx       *kv.TxnHandle
	cache    *Cache
	view     lookup.Catalog
	opened   *records.Snapshot // what the transaction has found
	changed  bool              // by this transaction: view.Snapshot is its own
	kept     *kept             // changes that are not written yet; nil: none
	floating *kv.DB            // see Float; nil otherwise
}

var (
	_ catalog.RoutineReader  = (*Catalog)(nil)
	_ catalog.SecurityReader = (*Catalog)(nil)
)

// Open reads what the transaction sees. The errors are kv's. virtual may be nil.
func (c *Cache) Open(t env.Task, tx *kv.TxnHandle, s *Session, virtual Virtual) (*Catalog, error) {
	snap, err := c.read(t, tx)
	if err != nil {
		return nil, err
	}
	return &Catalog{t: t, tx: tx, cache: c, view: lookup.Catalog{Snapshot: snap, Session: s, Virtual: virtual}, opened: snap}, nil
}

// Version counts the changes of all descriptors. Plans that were made at the same version, without Changed, are still right.
func (c *Catalog) Version() int64 { return c.view.Snapshot.Version }

// Changed reports whether the transaction has changed the schema itself.
func (c *Catalog) Changed() bool { return c.changed }

// Mark is the state of the catalog, to go back to when the transaction goes back to a savepoint.
type Mark struct {
	snap    *records.Snapshot
	changed bool
	kept    *kept
	opened  *records.Snapshot
}

// Mark returns the current state, for Reset.
func (c *Catalog) Mark() Mark { return Mark{c.view.Snapshot, c.changed, c.kept, c.opened} }

// Reset goes back to an earlier state of the same transaction.
func (c *Catalog) Reset(m Mark) {
	c.view.Snapshot = m.snap
	c.changed = m.changed
	c.kept = m.kept
	c.opened = m.opened
	if p := c.view.Present; p != nil { // the mark may have the access rules of the past
		c.view.Snapshot = p.Merged
	}
}

// Committed adds the changes of the committed transaction to the node's cache.
func (c *Catalog) Committed() {
	if c.changed && c.view.Snapshot.Version > c.cache.newest.Version {
		c.view.Snapshot.At = c.tx.CommitTimestamp()
		c.cache.newest = c.view.Snapshot
	}
}

// IsVisible reports whether the search path finds a table by its name alone.
func (c *Catalog) IsVisible(t *catalog.Table) bool {
	o, _ := c.view.Find(tree.TableName{Table: t.Name})
	return o != nil && o.Header().ID == t.ID
}

// Enums returns the enums of a database (0: of all), by ID.
func (c *Catalog) Enums(db catalog.ID) []*catalog.Enum {
	return slices.DeleteFunc(c.Types(db), func(u *catalog.UserType) bool { return !u.IsEnum() })
}

// Placed reports whether the placement of tables depends on the schema, or did when the transaction
// began: a database has regions, or CONFIGURE ZONE was used.
func (c *Catalog) Placed() bool {
	return c.view.Snapshot.Placed() || c.opened != nil && c.opened.Placed()
}

// TableStarts returns the first key of each table that stores rows and is not temporary, in
// ascending order.
func (c *Catalog) TableStarts() (starts []keys.Key) {
	for _, t := range c.Tables(0) {
		if len(t.Indexes) > 0 && t.Sequence == nil && !t.Temporary {
			starts = append(starts, keys.TablePrefix(uint64(t.ID)))
		}
	}
	return starts
}

// Index returns the index that a name without a table refers to, and its table.
func (c *Catalog) Index(name tree.TableName) (*catalog.Table, *catalog.Index, error) {
	t, i, err := c.view.FindIndex(name, "")
	if err != nil {
		return nil, nil, err
	}
	return t, &t.Indexes[i], nil
}

// RowType returns the row type of a table or view, or a composite type.
func (c *Catalog) RowType(n tree.TableName) (*types.Type, error) {
	if u, err := c.Type(n.Schema, n.Table); err == nil && u.Attributes != nil {
		return u.Type(), nil
	}
	t, err := c.Table(n)
	if err != nil {
		return nil, err
	}
	return t.RowType(), nil
}

// HasRoutines reports whether one of the descriptors that a plan uses is a routine.
func (c *Catalog) HasRoutines(used []plan.Version) bool {
	return len(c.view.Snapshot.Overloads) > 0 && slices.ContainsFunc(used, func(v plan.Version) bool {
		o := c.view.Snapshot.Objects[v.ID]
		return o != nil && o.Routine != nil
	})
}

// Assumed reports whether the transaction has taken its descriptors from a lease or from the node's
// cache, without reading their version.
func (c *Catalog) Assumed() bool { return c.opened == nil }
