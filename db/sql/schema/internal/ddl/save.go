package ddl

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/sqltext"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
)

// MarkDropped marks a descriptor as dropped.
func (e *Statement) MarkDropped(o *records.Object) error {
	c, err := e.Writer.Modify(o.Header().ID)
	if err != nil {
		return err
	}
	c.Header().Dropped = true
	return e.Writer.Save(c)
}

// ModifyTable returns a copy of the newest descriptor of t, for SaveTable.
func (e *Statement) ModifyTable(t *catalog.Table) (*catalog.Table, error) {
	o, err := e.Writer.Modify(t.ID)
	if err != nil {
		return nil, err
	}
	return o.Table, nil
}

// SaveTable checks the rules that every table must meet, qualifies its stored texts, and saves it.
func (e *Statement) SaveTable(t *catalog.Table) error {
	// The check for duplicates in other regions takes NULLs for distinct.
	if slices.ContainsFunc(t.Indexes, func(x catalog.Index) bool { return x.NullsNotDistinct && x.HasImplicitRegion() }) {
		return sqlstate.New(sqlstate.FeatureNotSupported, "NULLS NOT DISTINCT is not supported in a table that is REGIONAL BY ROW")
	}
	if err := tabledesc.CheckIndexKinds(t); err != nil {
		return err
	}
	if t.InHierarchy() && !t.Dropped {
		if err := tabledesc.CheckMember(t); err != nil {
			return err
		}
		tabledesc.AssignLinks(t)
	}
	// Stored texts must not depend on the search path of the session that reads them.
	for _, s := range sqltext.OfTable(t) {
		*s.Text = sqltext.QualifyTypes(e.Catalog, *s.Text, false)
	}
	if err := e.BindRoutines(t); err != nil {
		return err
	}
	t.NumberColumns()
	return e.Writer.Save(&records.Object{Table: t})
}

// Preview makes an unfinished table visible to the statement's queries, without writing it.
func (e *Statement) Preview(t *catalog.Table) error {
	// The caller continues to change t, which the snapshot must not see.
	o := (&records.Object{Table: t}).Clone()
	for i := range o.Table.Columns {
		o.Table.Columns[i].Type = e.Catalog.Snapshot.Linked(o.Table.Columns[i].Type)
	}
	e.Catalog.Snapshot.Put(o)
	return nil
}

// SaveAndPropagate saves a table whose indexes or triggers have changed, and updates its partitions.
func (e *Statement) SaveAndPropagate(t *catalog.Table) error {
	// A job works on one table, so it cannot change the partitions too.
	if t.PartitionKey != nil && e.Job != nil {
		return ErrWhole
	}
	if err := e.SaveTable(t); err != nil || t.PartitionKey == nil {
		return err
	}
	return e.Cascade.Propagate(t.ID)
}

// EditTable changes a table for a cascade, unless it has been dropped.
func (e *Statement) EditTable(id catalog.ID, edit func(*catalog.Table) error) error {
	o, err := e.Writer.Modify(id)
	if err != nil || o.Table.Dropped {
		return err
	}
	if len(tabledesc.Changing(o.Table)) > 0 {
		return sqlstate.New(sqlstate.ObjectNotInPrerequisiteState, "a schema change of relation %q is in progress", o.Table.Name).
			WithHint("Try again when the job has ended: see SHOW JOBS.")
	}
	if err := edit(o.Table); err != nil {
		return err
	}
	return e.Writer.Save(o) // not SaveTable: the remaining expressions may call a function that is being dropped
}
