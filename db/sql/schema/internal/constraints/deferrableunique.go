package constraints

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// IsDeferrableUnique reports whether d is a deferrable UNIQUE or PRIMARY KEY constraint.
func IsDeferrableUnique(d *tree.ConstraintDef) bool {
	return d.Deferrable != "" && (d.Kind == "UNIQUE" || d.Kind == "PRIMARY KEY")
}

// addDeferrableUnique adds a deferrable UNIQUE or PRIMARY KEY constraint. Its index allows
// duplicates, and every write looks for them after its statement.
func addDeferrableUnique(e *ddl.Statement, t *catalog.Table, d *tree.ConstraintDef, rows bool) error {
	primary := d.Kind == "PRIMARY KEY"
	switch {
	case e.Job != nil:
		return ddl.ErrWhole
	case d.UsingIndex != "" || d.NoIndex || d.Predicate != nil || d.NotValid:
		return sqlstate.New(sqlstate.FeatureNotSupported, "DEFERRABLE is not supported with USING INDEX, WITHOUT INDEX, WHERE or NOT VALID").At(d.Position())
	case primary && tabledesc.HasPrimaryKey(t):
		return sqlstate.New(sqlstate.InvalidTableDefinition, "multiple primary keys for table %q are not allowed", t.Name).At(d.Position())
	}
	ids, _, err := resolveColumns(t, d.Columns)
	if err != nil {
		return err
	}
	def := &tree.IndexDef{Name: d.Name, Unique: true, Columns: d.Columns, Storing: d.Storing, Buckets: d.Buckets}
	switch {
	case def.Name != "":
	case primary:
		def.Name = indexes.GenerateName(e.Catalog, t, nil, nil, "pkey")
	case e.Session.Postgres:
		def.Name = indexes.GenerateName(e.Catalog, t, d.Columns, d.Storing, "key")
	}
	x, err := indexes.Add(e, t, def)
	if err != nil {
		return err
	}
	// The index was defined as unique only for its name and checks. It has to store duplicates.
	x.Unique = false
	x.Constraint = true
	x.Deferrable = &catalog.DeferrableUnique{ID: t.NextConstraint, Deferred: d.Deferrable == "INITIALLY DEFERRED", Primary: primary}
	t.NextConstraint++
	if rows {
		if err := validate.DeferrableUnique(e, t, x, ids); err != nil {
			return err
		}
	}
	for _, id := range ids {
		t.Column(id).NotNull = t.Column(id).NotNull || primary
	}
	if rows {
		return indexes.Backfill(e, t, x.ID)
	}
	return nil
}

// checkNotDeferrable fails if only a deferrable constraint makes the columns of a referenced key unique.
func checkNotDeferrable(parent *catalog.Table, ids []catalog.ColumnID) error {
	covers := func(x catalog.Index) bool {
		return x.Deferrable != nil && slices.Equal(slices.Sorted(slices.Values(tabledesc.KeyColumns(&x))), slices.Sorted(slices.Values(ids)))
	}
	if slices.ContainsFunc(parent.Indexes, covers) && !tabledesc.UniqueOn(parent, ids) {
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "cannot use a deferrable unique constraint for referenced table %q", parent.Name)
	}
	return nil
}
