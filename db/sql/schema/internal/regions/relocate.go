package regions

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/row"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/schema/internal/validate"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// AlterLocality runs SET LOCALITY. If rows gain or lose their regions, all indexes are rewritten,
// by the job or at once. Rows without a region go to the primary one.
func AlterLocality(e *ddl.Statement, t *catalog.Table, l *tree.Locality) error {
	if t.Kind != catalog.TableKind {
		return sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", t.Name)
	}
	if slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.Copy }) {
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "the primary key or the locality of relation %q is being changed", t.Name).
			WithHint("Try again when the job has ended: see SHOW JOBS.")
	}
	before := *t
	before.Columns = slices.Clone(t.Columns)
	before.Indexes = slices.Clone(t.Indexes)
	if err := SetLocality(e, t, l); err != nil {
		return err
	}
	if sameRegions(&before, t) {
		if t.ByRow() {
			t.Locality = before.Locality
		}
		if e.Job != nil {
			return ddl.ErrWhole // no row moves
		}
		return nil
	}
	withoutRegion(t)
	if err := EnsureRegionColumn(e, t); err != nil {
		return err
	}
	added := len(t.Columns) > len(before.Columns)
	if added {
		c := t.Column(t.Locality.Column)
		// Existing rows lack the new column, and read it as the primary region.
		c.Missing = row.EncodeValue(c.Type, types.Enum{Type: c.Type, Order: int32(slices.Index(c.Type.Labels, e.Catalog.PrimaryRegion(t)))})
		before.Columns = append(before.Columns, *c)
	}
	if e.Job != nil {
		return relocateLater(e, t, &before, added)
	}
	if err := e.Preview(&before); err != nil { // the rows are read with their regions
		return err
	}
	if added {
		// The rewrite stores a region in every row.
		t.Column(t.Locality.Column).Missing = nil
	}
	if err := indexes.Rewrite(e, t, nil); err != nil {
		return err
	}
	return validate.Expressions(e, t)
}

// sameRegions reports whether the keys of a table stay the same with its new locality.
func sameRegions(before, after *catalog.Table) bool {
	if !before.ByRow() || !after.ByRow() {
		return before.ByRow() == after.ByRow()
	}
	name := before.Column(before.Locality.Column).Name
	return after.Locality.As == name || after.Locality.As == "" && name == catalog.RegionColumn
}

// withoutRegion undoes catalog.Table.Lead: indexes have the columns that statements named. The column itself stays, as in CockroachDB.
func withoutRegion(t *catalog.Table) {
	for i := range t.Indexes {
		x := &t.Indexes[i]
		if x.Buckets == 0 {
			x.Columns = slices.Clone(x.Named())
			x.Implicit = 0
		}
		if i > 0 {
			x.Suffix = tabledesc.KeySuffix(t.Primary(), x)
		}
	}
}

// relocateLater starts a job that changes the table from before to t. The table keeps its indexes
// and its locality until the job has filled their copies. added is set if the region column is new.
func relocateLater(e *ddl.Statement, t, before *catalog.Table, added bool) error {
	if t.ByRow() && !before.Column(t.Locality.Column).NotNull {
		return ddl.ErrWhole // writers with older descriptors could leave a row without a region
	}
	to, wanted := t.Locality, t.Indexes
	t.Locality = before.Locality
	t.Indexes = before.Indexes
	if err := indexes.BeginReplacement(e, t); err != nil {
		return err
	}
	if added {
		c := t.Column(to.Column)
		c.State = catalog.WriteOnly
		c.Job = e.Job.ID
	}
	e.Job.Replace.Locality = to
	e.Job.Name = wanted[0].Name
	wanted[0].Copy = true
	indexes.CopyAll(e, t, wanted[0], wanted[1:])
	return nil
}

// ReplaceLocality sets the locality that belongs to the indexes which a job has just swapped in.
func ReplaceLocality(e *ddl.Statement, t *catalog.Table, j *records.Job) error {
	r := j.Replace
	regions := e.Catalog.Descriptor(t.Database).Database.Regions
	// An index may have been added, or a region dropped, while the job ran.
	if len(t.Indexes) != len(r.Indexes) || len(regions) == 0 || r.Locality.Region != "" && !slices.Contains(regions, r.Locality.Region) {
		return tabledesc.ConcurrentChange(t)
	}
	to := *r.Locality
	t.Locality = &to
	if !t.ByRow() {
		return nil
	}
	c := t.Column(to.Column)
	if c.Job == j.ID {
		c.State = catalog.Public
		c.Job = 0
		c.Missing = nil
	}
	if !c.NotNull {
		return tabledesc.ConcurrentChange(t)
	}
	if to.As != "" {
		to.As = c.Name
	}
	return validate.Expressions(e, t)
}
