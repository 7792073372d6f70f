package schema

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/advisory"
	"simulacrum/db/sql/schema/internal/tables"
	"simulacrum/db/sql/tree"
)

// Lock is a lock that a schema change holds until its transaction ends.
type Lock struct {
	Key  advisory.Key
	Mode advisory.Mode
}

// TableKey returns the key of the lock on a table or view.
func TableKey(id catalog.ID) advisory.Key {
	return advisory.Key{Kind: advisory.Relation, ID: int64(id)}
}

// LockMode returns the mode in which PostgreSQL locks the tables that a statement changes, unless it
// does so CONCURRENTLY.
func LockMode(s tree.Statement) advisory.Mode {
	switch s := s.(type) {
	case *tree.CreateIndex:
		return advisory.Shared
	case *tree.CreateTable:
		if s.Bound == nil {
			return advisory.ShareRowExclusive
		}
	case *tree.CreateTrigger:
		return advisory.ShareRowExclusive
	case *tree.AlterTable:
		mode := advisory.ShareUpdateExclusive
		for _, command := range s.Commands {
			if m := commandLockMode(command); m.Covers(mode) {
				mode = m
			}
		}
		return mode
	}
	return advisory.AccessExclusive
}

func commandLockMode(command tree.AlterCommand) advisory.Mode {
	switch c := command.(type) {
	case *tree.ValidateConstraint:
		return advisory.ShareUpdateExclusive
	case *tree.AddConstraint:
		if c.Constraint.Ref != nil {
			return advisory.ShareRowExclusive
		}
	}
	return advisory.AccessExclusive
}

// Lockable reports whether other transactions can lock a table.
func (c *Catalog) Lockable(t *catalog.Table) bool {
	return t.Kind != catalog.VirtualKind && t.Sequence == nil && !t.Temporary && !c.Own(t.ID)
}

// Targets returns the lockable tables that a statement names and that the user may change.
func (c *Catalog) Targets(s tree.Statement) []*catalog.Table {
	return slices.DeleteFunc(tables.Restructured(&c.view, s), func(t *catalog.Table) bool { return !c.Lockable(t) || c.view.CheckAlter(t) != nil })
}

// Locks returns the locks that the changes of the statement need: tables in the given mode, other
// descriptors and new names exclusively. Taking them from the changes covers CASCADE and both ends
// of foreign keys.
func (e *Editor) Locks(mode advisory.Mode) (all []Lock) {
	for _, id := range e.log.Objects {
		before, after := e.opened.Objects[id], e.view.Snapshot.Objects[id]
		if after == nil || after.Table != nil && after.Table.Temporary {
			continue
		}
		excluded := false
		if before != nil && before.Table != nil && e.Lockable(before.Table) && !interchangeable(before, after) {
			all = append(all, Lock{TableKey(id), mode})
			excluded = mode != advisory.Shared
		}
		// Without a table lock that conflicts with itself, this orders changes of the descriptor.
		if before != nil && !excluded {
			all = append(all, Lock{advisory.Key{Kind: advisory.Object, ID: int64(id)}, advisory.Exclusive})
		}
		n := after.Name()
		// No other transaction can create a name in a container that it cannot see.
		private := n.Schema != 0 && e.Own(n.Schema) || n.Database != 0 && e.Own(n.Database) || n.Name == e.view.Session.Temporary
		if e.opened.Names[n] == 0 && !after.Header().Dropped && !private {
			all = append(all, Lock{advisory.Key{Kind: advisory.Name, ID: int64(xxhash.Sum64(n.Key()))}, advisory.Exclusive})
		}
	}
	return all
}

// InvalidateIndex marks an index whose CREATE INDEX CONCURRENTLY has failed after the backfill.
func (e *Editor) InvalidateIndex(table catalog.ID, index catalog.IndexID) error {
	o, err := e.writer().Modify(table)
	if err != nil {
		return err
	}
	for i := range o.Table.Indexes {
		x := &o.Table.Indexes[i]
		x.Invalid = x.Invalid || x.ID == index
	}
	return e.writer().Save(o)
}
