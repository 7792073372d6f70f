package constraints

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// AddToExisting adds a constraint of any kind to a table that may have rows.
func AddToExisting(e *ddl.Statement, t *catalog.Table, d *tree.ConstraintDef) error {
	switch {
	case IsDeferrableUnique(d):
		return Add(e, t, d, true)
	case d.UsingIndex != "":
		return constraintUsingIndex(e, t, d)
	case d.Kind == "PRIMARY KEY":
		return AlterPrimaryKey(e, t, d.Columns, d.Buckets, d.Name, true)
	}
	return Add(e, t, d, true)
}

// Drop removes a constraint. A key that a foreign key needs is removed only with CASCADE.
func Drop(e *ddl.Statement, t *catalog.Table, c *tree.DropConstraint) error {
	if i := slices.IndexFunc(t.Indexes, func(x catalog.Index) bool { return x.Name == c.Name && (x.IsUnique() || x.Exclusion != nil) }); i == 0 && !tabledesc.HasHiddenKey(t) {
		return DropPrimaryKey(e, t, c.Behavior == "CASCADE")
	} else if i > 0 && t.Indexes[i].State == catalog.Public {
		return indexes.Remove(e, t, i, c.Behavior == "CASCADE")
	}
	switch k := tabledesc.ConstraintNamed(t, c.Name).(type) {
	case *catalog.Check:
		// k points into the slice that DeleteFunc shifts.
		id := k.ID
		t.Checks = slices.DeleteFunc(t.Checks, func(o catalog.Check) bool { return o.ID == id })
	case *catalog.Unique:
		id := k.ID
		t.Uniques = slices.DeleteFunc(t.Uniques, func(o catalog.Unique) bool { return o.ID == id })
		return indexes.ReleaseReferences(e, t, func(f *catalog.ForeignKey) bool { return !tabledesc.UniqueOn(t, f.RefColumns) }, c.Behavior == "CASCADE")
	case *catalog.ForeignKey:
		return DropForeignKey(e, t, k.ID)
	case *catalog.TriggerDef:
		tabledesc.RemoveTrigger(t, k.ID)
	default:
		if c.IfExists {
			e.Runner.Notice("constraint %q of relation %q does not exist, skipping", c.Name, t.Name)
			return nil
		}
		return sqlstate.New(sqlstate.UndefinedObject, "constraint %q of relation %q does not exist", c.Name, t.Name)
	}
	return nil
}

// Alter runs ALTER CONSTRAINT, which changes whether a foreign key is deferrable.
func Alter(t *catalog.Table, c *tree.AlterConstraint) error {
	f, ok := tabledesc.ConstraintNamed(t, c.Name).(*catalog.ForeignKey)
	switch {
	case tabledesc.FreeName(t, c.Name) == c.Name:
		return sqlstate.New(sqlstate.UndefinedObject, "constraint %q of relation %q does not exist", c.Name, t.Name)
	case !ok:
		return sqlstate.New(sqlstate.WrongObjectType, "constraint %q of relation %q is not a foreign key constraint", c.Name, t.Name)
	}
	tabledesc.SetDeferrable(f, c.Deferrable)
	return nil
}

// Rename runs RENAME CONSTRAINT.
func Rename(e *ddl.Statement, t *catalog.Table, from, to string) error {
	if tabledesc.FreeName(t, to) != to {
		return sqlstate.New(sqlstate.DuplicateObject, "duplicate constraint name: %q", to)
	}
	for i := range t.Indexes {
		if x := &t.Indexes[i]; x.Name == from && (x.IsUnique() || x.Exclusion != nil) && x.State == catalog.Public {
			x.Name = to
			return e.Catalog.CheckIndexName(t, to)
		}
	}
	switch c := tabledesc.ConstraintNamed(t, from).(type) {
	case *catalog.Check:
		c.Name = to
	case *catalog.Unique:
		c.Name = to
	case *catalog.ForeignKey:
		c.Name = to
	case *catalog.TriggerDef:
		c.Constraint = to
	default:
		return sqlstate.New(sqlstate.UndefinedObject, "constraint %q does not exist", from)
	}
	return nil
}

// constraintUsingIndex runs ADD CONSTRAINT ... USING INDEX, which turns a unique index into a constraint.
func constraintUsingIndex(e *ddl.Statement, t *catalog.Table, d *tree.ConstraintDef) error {
	x := t.IndexNamed(d.UsingIndex)
	switch {
	case x == nil:
		return sqlstate.New(sqlstate.UndefinedObject, "index %q does not exist", d.UsingIndex)
	case x.Constraint:
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "index %q is already associated with a constraint", x.Name)
	case !x.Unique || x.Predicate != "" || slices.ContainsFunc(x.Named(), func(c catalog.IndexColumn) bool { return c.Desc || t.Column(c.Column).Virtual }):
		return sqlstate.New(sqlstate.WrongObjectType, "index %q cannot be used for a constraint", x.Name).
			WithDetail("It must be unique and ascending, without a predicate or expressions.")
	case d.Kind == "PRIMARY KEY":
		return primaryKeyUsingIndex(e, t, x, d.Name)
	case d.Name != "" && d.Name != x.Name && tabledesc.FreeName(t, d.Name) != d.Name:
		return sqlstate.New(sqlstate.DuplicateObject, "duplicate constraint name: %q", d.Name)
	}
	x.Constraint = true
	x.Name = cmp.Or(d.Name, x.Name)
	return nil
}

// Comment runs COMMENT ON CONSTRAINT.
func Comment(t *catalog.Table, name, text string) error {
	var id catalog.ConstraintID
	switch c := tabledesc.ConstraintNamed(t, name).(type) {
	case *catalog.Check:
		id = c.ID
	case *catalog.Unique:
		id = c.ID
	case *catalog.ForeignKey:
		id = c.ID
	case *catalog.TriggerDef:
		return sqlstate.New(sqlstate.FeatureNotSupported, "COMMENT ON CONSTRAINT of a trigger is not supported").WithHint("Use COMMENT ON TRIGGER.")
	default:
		x := t.IndexNamed(name)
		if x == nil || !(x.IsUnique() || x.Exclusion != nil) {
			return sqlstate.New(sqlstate.UndefinedObject, "constraint %q for table %q does not exist", name, t.Name)
		}
		x.ConstraintComment = text
		return nil
	}
	if t.ConstraintComments == nil {
		t.ConstraintComments = map[catalog.ConstraintID]string{}
	}
	t.ConstraintComments[id] = text
	if text == "" {
		delete(t.ConstraintComments, id)
	}
	return nil
}
