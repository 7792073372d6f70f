package schema

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// validateColumn checks the constraints on a column again after its values were rewritten: a
// cast may round them, and USING may change them at will.
func (e *Editor) validateColumn(t *catalog.Table, col *catalog.Column) error {
	if col.NotNull {
		nullable := *t // the optimizer would conclude from NOT NULL that there is no NULL
		nullable.Columns = slices.Clone(t.Columns)
		nullable.Column(col.ID).NotNull = false
		if err := e.preview(&nullable); err != nil {
			return err
		}
		if err := e.validateNotNull(t, col); err != nil {
			return err
		}
		if err := e.preview(t); err != nil {
			return err
		}
	}
	for i := range t.Checks {
		if c := &t.Checks[i]; c.Valid && slices.Contains(c.Columns, col.ID) {
			if err := e.validateCheck(t, c); err != nil {
				return err
			}
		}
	}
	for _, u := range t.Uniques {
		if u.Valid && slices.Contains(u.Columns, col.ID) {
			if err := e.validate(t, &tree.ValidateConstraint{Name: u.Name}); err != nil {
				return err
			}
		}
	}
	return e.eachForeignKey(t, col.ID, func(child, _ *catalog.Table, f *catalog.ForeignKey) error {
		if !f.Valid {
			return nil
		}
		return e.validateForeignKey(child, f)
	})
}

// revalidateAcrossRegions checks the unique indexes of a REGIONAL BY ROW table after its rows were
// rewritten. Writing the entries finds only duplicates within one region. The caller must preview t afterwards.
func (e *Editor) revalidateAcrossRegions(t *catalog.Table) error {
	indexes := t.Across()
	if len(indexes) == 0 {
		return nil
	}
	perRegion := *t // the optimizer treats such an index as a key, and must not assume what the query checks
	perRegion.Indexes = slices.Clone(t.Indexes)
	for i := range perRegion.Indexes {
		perRegion.Indexes[i].Implicit = 0
	}
	if err := e.preview(&perRegion); err != nil {
		return err
	}
	for _, x := range indexes {
		if err := e.uniqueAcross(t, x); err != nil {
			return err
		}
	}
	return nil
}

// constraintUsingIndex runs ADD CONSTRAINT ... USING INDEX, which turns a unique index into a constraint.
func (e *Editor) constraintUsingIndex(t *catalog.Table, d *tree.ConstraintDef) error {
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
		return e.primaryKeyUsingIndex(t, x, d.Name)
	case d.Name != "" && d.Name != x.Name && free(t, d.Name) != d.Name:
		return sqlstate.New(sqlstate.DuplicateObject, "duplicate constraint name: %q", d.Name)
	}
	x.Constraint, x.Name = true, cmp.Or(d.Name, x.Name)
	return nil
}
