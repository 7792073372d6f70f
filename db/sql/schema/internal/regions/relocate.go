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

// AlterLocality gives a table that has rows another locality. If the rows get regions, or lose them, all indexes are written anew, by a job or
// in the transaction of the statement: rows that had none belong to the primary region.
func AlterLocality(e *ddl.Statement, t *catalog.Table, l *tree.Locality) error {
	if t.Kind != catalog.TableKind {
		return sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", t.Name)
	}
	if slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.Copy }) {
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "the primary key or the locality of relation %q is being changed", t.Name).
			WithHint("Try again when the job has ended: see SHOW JOBS.")
	}
	before := *t
	before.Columns, before.Indexes = slices.Clone(t.Columns), slices.Clone(t.Indexes)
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
		t.Column(t.Locality.Column).Missing = nil
	}
	if err := indexes.Rewrite(e, t, nil); err != nil {
		return err
	}
	return validate.Expressions(e, t)
}

// sameRegions reports that the keys of a table stay what they are with the locality that locate has given it.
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
			x.Columns, x.Implicit = slices.Clone(x.Named()), 0
		}
		if i > 0 {
			x.Suffix = tabledesc.KeySuffix(t.Primary(), x)
		}
	}
}

// relocateLater has a job bring the table from before to what t is now. Until the job has filled copies of all indexes the table keeps its
// indexes and its locality. added says that the column of regions is new.
func relocateLater(e *ddl.Statement, t, before *catalog.Table, added bool) error {
	if t.ByRow() && !before.Column(t.Locality.Column).NotNull {
		return ddl.ErrWhole // writers with older descriptors could leave a row without a region
	}
	to, wanted := t.Locality, t.Indexes
	t.Locality, t.Indexes = before.Locality, before.Indexes
	if err := indexes.BeginReplacement(e, t); err != nil {
		return err
	}
	if added {
		c := t.Column(to.Column)
		c.State, c.Job = catalog.WriteOnly, e.Job.ID
	}
	e.Job.Replace.Locality, e.Job.Name = to, wanted[0].Name
	wanted[0].Copy = true
	indexes.CopyAll(e, t, wanted[0], wanted[1:])
	return nil
}

// ReplaceLocality gives the table the locality of the indexes that have just taken the places of its own.
func ReplaceLocality(e *ddl.Statement, t *catalog.Table, j *records.Job) error {
	r := j.Replace
	regions := e.Catalog.Descriptor(t.Database).Database.Regions
	if len(t.Indexes) != len(r.Indexes) || len(regions) == 0 || r.Locality.Region != "" && !slices.Contains(regions, r.Locality.Region) {
		return tabledesc.ConcurrentChange(t)
	}
	to := *r.Locality
	if t.Locality = &to; !t.ByRow() {
		return nil
	}
	c := t.Column(to.Column)
	if c.Job == j.ID {
		c.State, c.Job, c.Missing = catalog.Public, 0, nil
	}
	if !c.NotNull {
		return tabledesc.ConcurrentChange(t)
	}
	if to.As != "" {
		to.As = c.Name
	}
	return validate.Expressions(e, t)
}
