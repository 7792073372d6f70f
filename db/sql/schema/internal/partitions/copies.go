package partitions

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/parser"
	"simulacrum/db/sql/schema/internal/constraints"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/routines"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// This file keeps a copy of each index, foreign key and row-level trigger of a partitioned table in
// each partition. Only the copies take effect.

func deferrableClause(deferrable, deferred bool) string {
	if deferred {
		return "INITIALLY DEFERRED"
	} else if deferrable {
		return "DEFERRABLE"
	}
	return ""
}

// indexDefinition returns the unnamed definition of an index, and of its constraint if it has one.
func indexDefinition(t *catalog.Table, x *catalog.Index) (d *tree.IndexDef, k *tree.ConstraintDef, err error) {
	d = &tree.IndexDef{Unique: x.IsUnique(), Inverted: x.Inverted, NullsNotDistinct: x.NullsNotDistinct, Storing: tabledesc.ColumnNames(t, x.Storing),
		AccessMethod: x.AccessMethod(), Buckets: x.Buckets}
	for _, key := range x.Named() {
		elem := tree.IndexElem{Desc: key.Desc, OpClass: key.OpClass, Parameters: key.Parameters, Nulls: key.Nulls, Operator: key.Operator}
		if c := t.Column(key.Column); !c.Virtual {
			elem.Name = c.Name
		} else if elem.X, err = parser.ParseExpr(c.Computed); err != nil {
			return nil, nil, err
		}
		d.Columns = append(d.Columns, elem)
	}
	if x.Predicate != "" {
		d.Predicate, err = parser.ParseExpr(x.Predicate)
	}
	if !x.Constraint {
		return d, nil, err
	}
	k = &tree.ConstraintDef{Kind: "UNIQUE", Columns: d.Columns, Storing: d.Storing, Predicate: d.Predicate, NullsNotDistinct: d.NullsNotDistinct,
		Buckets: x.Buckets, Deferrable: deferrableClause(x.Deferrable != nil, x.Deferrable != nil && x.Deferrable.Deferred)}
	if x == t.Primary() || x == t.DeferrablePrimaryKey() {
		k.Kind = "PRIMARY KEY"
	}
	return d, k, err
}

// implements reports whether index x of partition t can be attached to index from of its parent.
func implements(t *catalog.Table, x *catalog.Index, parent *catalog.Table, from *catalog.Index) bool {
	have, _, err := indexDefinition(t, x)
	want, _, parentErr := indexDefinition(parent, from)
	if err != nil || parentErr != nil || from.Constraint && !x.Constraint || x.Unique != from.Unique || x.AccessMethod() != from.AccessMethod() {
		return false
	}
	have.Inverted = want.Inverted
	// The stored columns can differ, because each index omits those of its own primary key.
	have.Storing = nil
	want.Storing = nil
	return tree.String(have) == tree.String(want)
}

// inheritIndexes drops, attaches and builds indexes until partition t has those of its parent. An
// index ON ONLY the parent is left to ALTER INDEX, unless t is being attached.
func inheritIndexes(e *ddl.Statement, parent, t *catalog.Table, attaching bool) (err error) {
	// Drop the copies of indexes that the parent has lost. Going backwards keeps the positions valid.
	for i := len(t.Indexes) - 1; i >= 0 && err == nil; i-- {
		switch link := t.Indexes[i].Parent; {
		case link == 0 || slices.ContainsFunc(parent.Indexes, func(x catalog.Index) bool { return x.Link == link }):
		case i == 0:
			err = constraints.DropPrimaryKey(e, t, e.CascadeCopies)
		default:
			err = indexes.Remove(e, t, i, e.CascadeCopies)
		}
	}
	for _, from := range tabledesc.DeclaredIndexes(parent) {
		if err != nil || t.AttachedIndex(from) != nil || from.Invalid && !attaching {
			continue
		}
		// An equivalent index of the partition is attached, which saves a backfill.
		own := tabledesc.DeclaredIndexes(t)
		if i := slices.IndexFunc(own, func(x *catalog.Index) bool { return x.Parent == 0 && !x.Invalid && implements(t, x, parent, from) }); i >= 0 {
			own[i].Parent = from.Link
		} else {
			err = copyIndex(e, parent, t, from)
		}
	}
	return err
}

func copyIndex(e *ddl.Statement, parent, t *catalog.Table, from *catalog.Index) error {
	d, k, err := indexDefinition(parent, from)
	if err != nil {
		return err
	}
	if k != nil {
		err = constraints.AddToExisting(e, t, k)
	} else if _, err = indexes.Add(e, t, d); err == nil {
		err = indexes.Backfill(e, t, t.NextIndex-1)
	}
	if err != nil {
		return err
	}
	if from == parent.Primary() {
		t.Primary().Parent = from.Link
	} else {
		t.Indexes[len(t.Indexes)-1].Parent = from.Link
	}
	return e.Preview(t)
}

// AttachIndex runs ALTER INDEX ... ATTACH PARTITION.
func AttachIndex(e *ddl.Statement, parent *catalog.Table, from *catalog.Index, name tree.TableName) error {
	t, at, err := e.Catalog.FindIndex(name, "")
	if err != nil {
		return err
	}
	x := &t.Indexes[at]
	have := t.AttachedIndex(from)
	switch {
	case parent.PartitionKey == nil:
		return tabledesc.WrongObject("%q is not a partitioned index", from.Name)
	case !slices.Contains(parent.Children, t.ID) || have != x && (have != nil || x.Parent != 0):
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "cannot attach index %q as a partition of index %q", x.Name, from.Name)
	case !implements(t, x, parent, from):
		return tabledesc.InvalidObject("cannot attach index %q as a partition of index %q: the definitions do not match", x.Name, from.Name)
	}
	link := from.Link
	err = Update(e, t.ID, func(t *catalog.Table) error {
		t.Indexes[at].Parent = link
		return nil
	})
	for _, above := range e.Catalog.Hierarchy().Ancestors(t) { // an index is valid once all partitions have a valid one
		if err != nil || link == 0 {
			break
		}
		err = Update(e, above.ID, func(t *catalog.Table) error {
			x := &t.Indexes[slices.IndexFunc(t.Indexes, func(x catalog.Index) bool { return x.Link == link })]
			link = x.Parent
			x.Invalid = slices.ContainsFunc(e.Catalog.Hierarchy().Tables(t.Children), func(child *catalog.Table) bool {
				return child.AttachedIndex(x) == nil || child.AttachedIndex(x).Invalid
			})
			return nil
		})
	}
	return err
}

// foreignKeyDefinition returns the unnamed definition of a foreign key.
func foreignKeyDefinition(e *ddl.Statement, t *catalog.Table, f *catalog.ForeignKey) *tree.ConstraintDef {
	words := [...]string{catalog.Restrict: "RESTRICT", catalog.Cascade: "CASCADE", catalog.SetNull: "SET NULL", catalog.SetDefault: "SET DEFAULT"}
	d := &tree.ConstraintDef{Kind: "FOREIGN KEY", Deferrable: deferrableClause(f.Deferrable, f.Deferred), Ref: &tree.Reference{
		Table: tree.TableName{ID: uint64(f.RefTable)}, Columns: tabledesc.ColumnNames(e.Catalog.Current(f.RefTable), f.RefColumns), OnDelete: words[f.OnDelete], OnUpdate: words[f.OnUpdate]}}
	for _, n := range tabledesc.ColumnNames(t, f.Columns) {
		d.Columns = append(d.Columns, tree.IndexElem{Name: n})
	}
	if f.Kept != nil {
		d.Ref.SetColumns = tabledesc.ColumnNames(t, f.SetColumns())
	}
	if f.Full {
		d.Ref.Match = "FULL"
	}
	return d
}

func inheritForeignKeys(e *ddl.Statement, parent, t *catalog.Table) error {
	for _, f := range slices.Clone(t.ForeignKeys) {
		if f.Parent != 0 && !slices.ContainsFunc(parent.ForeignKeys, func(o catalog.ForeignKey) bool { return o.ID == f.Parent }) {
			if err := constraints.DropForeignKey(e, t, f.ID); err != nil {
				return err
			}
		}
	}
	for _, from := range parent.ForeignKeys {
		d := foreignKeyDefinition(e, parent, &from)
		at := slices.IndexFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return f.Parent == from.ID })
		// An equivalent valid key of the partition is attached, which saves a validation.
		if at < 0 {
			at = slices.IndexFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool {
				return f.Parent == 0 && f.Valid && tree.String(foreignKeyDefinition(e, t, &f)) == tree.String(d)
			})
		}
		if at < 0 {
			at = len(t.ForeignKeys)
			if tabledesc.FreeName(t, from.Name) == from.Name {
				d.Name = from.Name
			}
			if err := constraints.AddForeignKey(e, t, d, true); err != nil {
				return err
			}
		}
		t.ForeignKeys[at].Parent = from.ID
		tabledesc.SetDeferrable(&t.ForeignKeys[at], d.Deferrable)
	}
	return nil
}

// inheritTriggers replaces the copies of the parent's row-level triggers. Each keeps its own mode.
func inheritTriggers(parent, t *catalog.Table) error {
	before := slices.Clone(t.Triggers)
	t.Triggers = slices.DeleteFunc(t.Triggers, func(g catalog.TriggerDef) bool { return g.Parent != 0 })
	for _, from := range parent.Triggers {
		if !from.ForEachRow {
			continue
		} else if t.TriggerNamed(from.Name) != nil {
			return routines.DuplicateTrigger(t, from.Name)
		}
		g := from
		g.ID = t.NextConstraint
		g.Parent = from.ID
		g.Comment = ""
		g.Columns = nil
		for _, n := range tabledesc.ColumnNames(parent, from.Columns) {
			g.Columns = append(g.Columns, t.ColumnNamed(n).ID)
		}
		if i := slices.IndexFunc(before, func(o catalog.TriggerDef) bool { return o.Parent == from.ID }); i >= 0 {
			g.ID = before[i].ID
			g.Mode = before[i].Mode
			g.Comment = before[i].Comment
		} else {
			t.NextConstraint++
		}
		t.Triggers = append(t.Triggers, g)
	}
	routines.SortTriggers(t)
	return nil
}

// EnableCopies applies an ENABLE or DISABLE TRIGGER of parent to the copies in its partitions.
func EnableCopies(e *ddl.Statement, parent *catalog.Table, c *tree.EnableTrigger) error {
	for _, part := range e.Catalog.Hierarchy().Tree(parent)[1:] {
		if err := Update(e, part.ID, func(t *catalog.Table) error {
			for i := range t.Triggers {
				if g := &t.Triggers[i]; g.Parent != 0 && parent.TriggerNamed(g.Name) != nil && (c.Group != "" || g.Name == c.Name) {
					g.Mode = routines.TriggerModes[c.Mode]
				}
			}
			for _, f := range t.ForeignKeys {
				if c.Group != "ALL" || f.Parent == 0 {
					continue
				}
				t.DisabledKeys = slices.DeleteFunc(t.DisabledKeys, func(id catalog.ConstraintID) bool { return id == f.ID })
				if slices.Contains(e.Catalog.Current(t.Parents[0]).DisabledKeys, f.Parent) {
					t.DisabledKeys = append(t.DisabledKeys, f.ID)
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}
