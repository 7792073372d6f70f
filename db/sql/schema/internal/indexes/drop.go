package indexes

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/views"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// ReleaseReferences returns an error if a foreign key to t satisfies hits, or with cascade drops
// those keys. The caller saves t.
func ReleaseReferences(e *ddl.Statement, t *catalog.Table, hits func(f *catalog.ForeignKey) bool, cascade bool) error {
	// The loop deletes from t.References.
	for _, r := range slices.Clone(t.References) {
		child := t
		if r.Table != t.ID {
			var err error
			if child, err = e.Catalog.TableByID(r.Table); err != nil {
				return err
			}
		}
		i := slices.IndexFunc(child.ForeignKeys, func(f catalog.ForeignKey) bool { return f.ID == r.Constraint })
		if i < 0 || !hits(&child.ForeignKeys[i]) {
			continue
		}
		if !cascade {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "%q is referenced by foreign key from table %q", t.Name, child.Name)
		}
		if child != t {
			var err error
			if child, err = e.ModifyTable(child); err != nil {
				return err
			}
		}
		child.ForeignKeys = slices.Delete(child.ForeignKeys, i, i+1)
		t.References = slices.DeleteFunc(t.References, func(o catalog.Reference) bool { return o == r })
		if child != t {
			if err := e.SaveTable(child); err != nil {
				return err
			}
		}
	}
	return nil
}

// Drop runs DROP INDEX, or starts a job for it.
func Drop(e *ddl.Statement, s *tree.Drop) error {
	e.CascadeCopies = s.Behavior == "CASCADE"
	if s.Concurrently && e.Session.Postgres && (len(s.Names) > 1 || s.Behavior == "CASCADE") {
		return sqlstate.New(sqlstate.FeatureNotSupported, "DROP INDEX CONCURRENTLY does not support CASCADE or several indexes")
	}
	for i, n := range s.Names {
		index := ""
		if i < len(s.Indexes) {
			index = s.Indexes[i]
		}
		old, at, err := e.Catalog.FindIndex(n, index)
		if err != nil {
			if s.IfExists {
				continue
			}
			return err
		}
		if err := cmp.Or(e.Catalog.CheckAlter(old), checkConcurrently(old, s.Concurrently), tabledesc.CheckNotCopy("index", old.Indexes[at].Name, old.Indexes[at].Parent)); err != nil {
			return err
		}
		t, err := e.ModifyTable(old)
		if err != nil {
			return err
		}
		if at == 0 {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop the primary index of a table").WithHint("Use ALTER TABLE ... ALTER PRIMARY KEY.")
		}
		if x := &t.Indexes[at]; x.Constraint && e.Session.Postgres {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop index %s because constraint %s on table %s requires it", x.Name, x.Name, t.Name).
				WithHint("Use ALTER TABLE ... DROP CONSTRAINT.")
		}
		if t.Indexes[at].Constraint && s.Behavior != "CASCADE" {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "index %q is in use as unique constraint", t.Indexes[at].Name).WithHint("use CASCADE if you really want to drop it.")
		}
		if err := views.DropHinting(e, t, &t.Indexes[at], s.Behavior == "CASCADE"); err != nil {
			return err
		}
		if e.Job != nil {
			if err := dropLater(e, t, at); err != nil {
				return err
			}
		} else if err := Remove(e, t, at, s.Behavior == "CASCADE"); err != nil {
			return err
		}
		if err := e.SaveAndPropagate(t); err != nil {
			return err
		}
	}
	return nil
}

// dropLater starts a job that removes an index, unless a foreign key needs it. Queries stop using
// it at once. It returns ErrWhole if a copy of the index must go too, since that belongs to another job.
func dropLater(e *ddl.Statement, t *catalog.Table, at int) error {
	x := &t.Indexes[at]
	if len(orphanedCopies(t, x)) > 0 {
		return ddl.ErrWhole
	}
	// Nodes with the older descriptor still read the index, so writers must maintain it.
	x.State = catalog.WriteOnly
	x.Job = e.Job.ID
	e.Job.Tables = []catalog.ID{t.ID}
	e.Job.Back = true
	return ReleaseReferences(e, t, func(f *catalog.ForeignKey) bool { return !tabledesc.UniqueOn(t, f.RefColumns) }, false)
}

// Remove removes an index and its orphaned copies. Without cascade, it fails if a foreign key needs the index.
func Remove(e *ddl.Statement, t *catalog.Table, at int, cascade bool) error {
	x := t.Indexes[at]
	t.Indexes = slices.Delete(t.Indexes, at, at+1)
	if e.Job == nil { // for a job, dropLater has found none
		removeOrphanedCopies(e, t, &x)
	}
	// This follows the deletion, because another index may be unique on the same columns.
	if err := ReleaseReferences(e, t, func(f *catalog.ForeignKey) bool { return !tabledesc.UniqueOn(t, f.RefColumns) }, cascade); err != nil {
		return err
	}
	e.Writer.Discard(tabledesc.IndexSpan(t, &x))
	tabledesc.DropExpressionColumns(t, &x)
	return nil
}
