package constraints

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// addExclusion adds an EXCLUDE constraint. Its index is not unique; every write searches it for conflicts.
func addExclusion(e *ddl.Statement, t *catalog.Table, d *tree.ConstraintDef, rows bool) error {
	if e.Job != nil {
		return ddl.ErrWhole
	}
	if d.NotValid {
		return sqlstate.New(sqlstate.FeatureNotSupported, "EXCLUDE constraints cannot be marked NOT VALID").At(d.Position())
	}
	def := &tree.IndexDef{Name: d.Name, AccessMethod: d.Method, Columns: d.Columns, Storing: d.Storing, Predicate: d.Predicate, Buckets: d.Buckets}
	if def.Name == "" {
		def.Name = indexes.GenerateName(e.Catalog, t, d.Columns, d.Storing, "excl")
	}
	x, err := indexes.Add(e, t, def)
	if err != nil {
		return err
	}
	x.Constraint = true
	x.Exclusion = &catalog.Exclusion{ID: t.NextConstraint, Deferrable: d.Deferrable != "", Deferred: d.Deferrable == "INITIALLY DEFERRED"}
	t.NextConstraint++
	if !rows {
		return nil
	}
	if err := indexes.Backfill(e, t, x.ID); err != nil {
		return err
	}
	return validate.Exclusion(e, t, x)
}
