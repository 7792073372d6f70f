package tables

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/columns"
	"simulacrum/db/sql/schema/internal/constraints"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/sequences"
	"simulacrum/db/sql/schema/internal/views"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

func rename(e *ddl.Statement, t *catalog.Table, r *tree.Rename) error {
	switch r.What {
	case "COLUMN":
		return columns.Rename(e, t, r)
	case "CONSTRAINT":
		return constraints.Rename(e, t, r.From, r.To)
	}
	if e.Session.Postgres && (r.New == nil && r.To == t.Name || r.New != nil && lookup.DisplayName(*r.New) == t.Name) {
		return lookup.DuplicateRelation(t.Name)
	}
	if r.New != nil {
		return move(e, t, r.New.Catalog, r.New.Schema, r.New.Table)
	}
	return move(e, t, "", "", r.To)
}

// setSchema moves a relation to another schema. In the PostgreSQL dialect its sequences move too.
func setSchema(e *ddl.Statement, t *catalog.Table, schema string) error {
	if err := move(e, t, "", schema, t.Name); err != nil || !e.Session.Postgres {
		return err
	}
	for _, x := range t.Indexes {
		if err := e.Catalog.CheckIndexName(t, x.Name); err != nil && !x.Automatic {
			return err
		}
	}
	// Moving a sequence rewrites the defaults in the saved table, so t is saved first.
	if err := e.SaveTable(t); err != nil {
		return err
	}
	for _, c := range t.Columns {
		for _, id := range c.Owns {
			seq, err := e.Catalog.TableByID(id)
			if err != nil {
				continue // it has been dropped
			}
			if err := Alter(e, &tree.AlterTable{Kind: "SEQUENCE", Name: e.Catalog.FullName(seq), Commands: []tree.AlterCommand{&tree.SetSchema{Schema: schema}}}); err != nil {
				return err
			}
		}
	}
	t.Columns = slices.Clone(e.Catalog.Current(t.ID).Columns) // their defaults name the sequences
	return nil
}

// move renames a relation, or moves it to another schema or database.
func move(e *ddl.Statement, t *catalog.Table, database, schema, to string) error {
	if err := views.CheckNoStandardBody(e.Catalog, t, "rename", ""); err != nil {
		return err
	}
	if database != "" || schema != "" {
		if schema == "" {
			schema = "public"
		}
		db, err := e.Catalog.Database(database)
		if err != nil {
			return err
		}
		s, err := e.Catalog.Schema(db, schema)
		if err != nil && database == "" { // CockroachDB's older database.table
			if db, err = e.Catalog.Database(schema); err == nil {
				s, err = e.Catalog.Schema(db, "public")
			}
		}
		if err != nil {
			return err
		}
		if db.ID != t.Database && t.InHierarchy() {
			return sqlstate.New(sqlstate.FeatureNotSupported, "a table with a parent or child cannot move to another database").WithHint("Detach the table first.")
		}
		t.Database = db.ID
		t.Schema = s.ID
	}
	if db, s := e.Catalog.Descriptor(t.Database), e.Catalog.Descriptor(t.Schema); db != nil && s != nil {
		if err := e.Catalog.CheckCreateIn(db.Database, s.Schema); err != nil {
			return err
		}
	}
	o := e.Catalog.Named(records.Name{Database: t.Database, Schema: t.Schema, Name: to})
	if e.Session.Postgres && o != nil && o.Enum != nil && o.Enum.Attributes == nil {
		return sqlstate.New(sqlstate.DuplicateObject, "type %q already exists", to)
	}
	if o != nil && o.Header().ID != t.ID || e.Catalog.IndexNameTaken(&catalog.Table{Schema: t.Schema}, to) {
		return lookup.DuplicateRelation(to)
	}
	t.Name = to
	if err := (views.QueryEditor{Statement: e, Table: t}).FollowRelation(); err != nil {
		return err
	}
	if t.Sequence != nil {
		if err := sequences.FollowRename(e, t); err != nil {
			return err
		}
	}
	before := e.Catalog.FullName(e.Catalog.Current(t.ID))
	return e.FollowRelationNames(t, func(n tree.TableName) tree.TableName {
		if n == before {
			return e.Catalog.FullName(t)
		}
		return n
	})
}

// setOwner changes the owner of a relation and of the sequences of its columns.
func setOwner(e *ddl.Statement, t *catalog.Table, owner string) error {
	old := t.Owner
	if err := e.SetOwner(&t.Header, owner); err != nil || t.Owner == old {
		return err
	}
	if t.Sequence != nil && e.Session.Postgres {
		if table, err := e.Catalog.TableByID(t.Sequence.OwnerTable); err == nil && table.Owner != t.Owner {
			return sqlstate.New(sqlstate.FeatureNotSupported, "cannot change owner of sequence %q", t.Name).
				WithDetail("Sequence %q is linked to table %q.", t.Name, table.Name)
		}
	}
	for _, c := range t.Columns {
		if grants := t.ColumnGrants[c.ID]; grants != nil {
			h := catalog.Header{Owner: old, Grants: grants}
			ddl.Transfer(&h, t.Owner)
			t.ColumnGrants[c.ID] = h.Grants
		}
		for _, id := range c.Owns {
			if _, err := e.Catalog.TableByID(id); err != nil {
				continue // it has been dropped
			}
			if err := e.EditTable(id, func(seq *catalog.Table) error {
				ddl.Transfer(&seq.Header, t.Owner)
				return nil
			}); err != nil {
				return err
			}
		}
	}
	return nil
}
