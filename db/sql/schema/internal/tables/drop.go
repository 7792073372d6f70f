package tables

import (
	"cmp"
	"slices"

	"simulacrum/db/keys"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/constraints"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/partitions"
	"simulacrum/db/sql/schema/internal/roles"
	"simulacrum/db/sql/schema/internal/routines"
	"simulacrum/db/sql/schema/internal/sequences"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/usertypes"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// DropNamed runs DROP TABLE, VIEW, MATERIALIZED VIEW and SEQUENCE.
func DropNamed(e *ddl.Statement, s *tree.Drop) error {
	cascade := s.Behavior == "CASCADE"
	want, ok := tabledesc.Kinds[s.Kind]
	if !ok {
		return sqlstate.New(sqlstate.FeatureNotSupported, "DROP %s is not supported yet", s.Kind)
	}
	// All names are resolved first: dependencies among these tables need no CASCADE.
	var all []*catalog.Table
	for _, n := range s.Names {
		t, err := e.Catalog.Table(n)
		if err != nil {
			if s.IfExists {
				e.Runner.Notice("%s %q does not exist, skipping", tabledesc.KindNames[want], n.Table)
				continue
			}
			return err
		}
		if t.Kind != want {
			return sqlstate.New(sqlstate.WrongObjectType, "%q is not a %s", n.Table, tabledesc.KindNames[want])
		}
		if !e.Catalog.Has(e.Session.User, &t.Header, catalog.Drop) {
			return sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have DROP privilege on relation %s", e.Session.User, t.Name)
		}
		all = append(all, t)
		if t.PartitionKey != nil {
			all = append(all, e.Catalog.Hierarchy().Tree(t)[1:]...)
		}
	}
	for _, t := range all {
		if err := Drop(e, t, cascade, all); err != nil {
			return err
		}
	}
	return nil
}

// Drop drops a table, view or sequence. with are those that go at the same time.
func Drop(e *ddl.Statement, t *catalog.Table, cascade bool, with []*catalog.Table) error {
	if o := e.Catalog.Descriptor(t.ID); o == nil || o.Table.Dropped {
		return nil // by a cascade
	}
	if err := e.DropDependents(tabledesc.KindNames[t.Kind]+" "+t.Name, slices.Concat(e.RoutinesUsing(t.ID), roles.PoliciesUsing(e, t.ID, with...), usertypes.TypesUsing(e, t.ID)), cascade); err != nil {
		return err
	}
	if err := partitions.DropLinks(e, e.Catalog.Current(t.ID), cascade, with); err != nil {
		return err
	}
	goes := func(id catalog.ID) bool {
		return slices.ContainsFunc(with, func(o *catalog.Table) bool { return o.ID == id })
	}
	// The copy is taken only now, because the cascades above may have saved the table.
	t, err := e.ModifyTable(t)
	if err != nil {
		return err
	}
	if t.View != nil && !e.Catalog.Has(e.Session.User, &t.Header, catalog.Drop) && !goes(t.ID) && with != nil { // by a cascade
		return sqlstate.New(sqlstate.InsufficientPrivilege, "user %s does not have DROP privilege on relation %s", e.Session.User, t.Name)
	}
	for _, v := range e.Catalog.ViewsOf(t) {
		if !cascade && !goes(v.ID) {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop relation %q because view %q depends on it", t.Name, v.Name).
				WithHint("you can drop %s instead.", v.Name)
		}
		if err := Drop(e, v, true, with); err != nil {
			return err
		}
	}
	if err := dropForeignKeysOf(e, t, cascade, goes); err != nil {
		return err
	}
	if t.Kind == catalog.SequenceKind {
		if err := sequences.ReleaseUsers(e, t, cascade, goes); err != nil {
			return err
		}
	}
	for _, c := range t.Columns {
		for _, id := range c.Owns {
			if err := sequences.DropOwned(e, id, t, 0, cascade); err != nil {
				return err
			}
		}
	}
	if err := routines.DropTriggersFrom(e, t); err != nil {
		return err
	}
	t.References = nil
	t.Dropped = true
	k := keys.TablePrefix(uint64(t.ID))
	e.Writer.Discard(keys.Span{Key: k, EndKey: k.PrefixEnd()})
	return e.SaveTable(t)
}

// dropForeignKeysOf drops the foreign keys from and to a table that is being dropped. goes reports
// whether another table is dropped with it.
func dropForeignKeysOf(e *ddl.Statement, t *catalog.Table, cascade bool, goes func(catalog.ID) bool) error {
	for _, r := range slices.Clone(t.References) {
		if r.Table == t.ID {
			continue
		}
		child, err := e.Catalog.TableByID(r.Table)
		if err != nil {
			continue
		}
		if !cascade && !goes(child.ID) {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "%q is referenced by foreign key from table %q", t.Name, child.Name)
		}
		if child, err = e.ModifyTable(child); err != nil {
			return err
		}
		child.ForeignKeys = slices.DeleteFunc(child.ForeignKeys, func(f catalog.ForeignKey) bool { return f.ID == r.Constraint })
		if err := e.SaveTable(child); err != nil {
			return err
		}
	}
	for len(t.ForeignKeys) > 0 {
		if err := constraints.DropForeignKey(e, t, t.ForeignKeys[0].ID); err != nil {
			return err
		}
	}
	return nil
}

// TruncatedTables returns the tables that a TRUNCATE empties: the named ones, their descendants
// and, with CASCADE, those that refer to them. It does not follow a foreign key whose job may still fail.
func TruncatedTables(c *lookup.Catalog, s *tree.Truncate) ([]*catalog.Table, error) {
	var all []*catalog.Table
	add := func(t *catalog.Table, only bool) error {
		if err := c.Check(t, catalog.Truncate); err != nil {
			if c.Session.Postgres {
				return err
			}
			return cmp.Or(c.Check(t, catalog.Drop), err) // CockroachDB names DROP, which implies TRUNCATE
		}
		if t.Kind != catalog.TableKind {
			return sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", t.Name)
		}
		if only && t.PartitionKey != nil {
			return tabledesc.WrongObject("cannot truncate only a partitioned table")
		}
		for _, member := range c.Hierarchy().Tree(t) {
			if (member == t || !only) && !slices.Contains(all, member) {
				all = append(all, member)
			}
		}
		return nil
	}
	for _, n := range s.Tables {
		t, err := c.Table(n)
		if err == nil {
			err = add(t, n.Only)
		}
		if err != nil {
			return nil, err
		}
	}
	// The list grows during the loop, which thus follows chains of foreign keys.
	for i := 0; i < len(all); i++ {
		for _, r := range c.References(all[i]) {
			child, err := c.TableByID(r.Table)
			if err != nil {
				return nil, err
			}
			if !s.Cascade && !slices.ContainsFunc(all, func(o *catalog.Table) bool { return o.ID == child.ID }) {
				return nil, sqlstate.New(sqlstate.FeatureNotSupported, "%q is referenced by foreign key from table %q", all[i].Name, child.Name).WithHint("Use TRUNCATE ... CASCADE.")
			}
			if slices.Contains(all, child) {
				continue
			}
			if slices.ContainsFunc(child.ForeignKeys, func(f catalog.ForeignKey) bool { return f.ID == r.Constraint && f.Job != 0 }) {
				return nil, constraints.UnfinishedForeignKey(child)
			}
			if err := add(child, child.PartitionKey == nil); err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}

// Truncate runs TRUNCATE.
func Truncate(e *ddl.Statement, s *tree.Truncate) error {
	all, err := TruncatedTables(e.Catalog, s)
	if err != nil {
		return err
	}
	for _, old := range all {
		t, err := e.ModifyTable(old)
		if err != nil {
			return err
		}
		indexes.Truncate(e, t)
		if err := e.SaveTable(t); err != nil {
			return err
		}
		for _, c := range t.Columns {
			for _, id := range c.Owns {
				if seq := e.Catalog.Descriptor(id); s.Restart && seq != nil {
					if err := e.Catalog.CheckAlter(seq.Table); err != nil {
						return err
					}
					e.Writer.SetCounter(id, seq.Table.Sequence.Start-seq.Table.Sequence.Increment)
				}
			}
		}
	}
	return nil
}
