package schema

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/databases"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Temporary tables, views and sequences are in a schema of their session, Session.Temporary, that each session finds first, and by the name
// pg_temp. The connection drops it when it ends. After a crash of the gateway it stays until a later session of that node has had
// temporary objects in the same database.

// MakesTemporary reports whether a statement makes something that ends with its session.
func MakesTemporary(s tree.Statement) bool {
	switch s := s.(type) {
	case *tree.CreateTable:
		return s.Temporary
	case *tree.CreateSequence:
		return s.Temporary
	case *tree.CreateRoutine:
		return s.Name.Schema == "pg_temp"
	case *tree.CreateView:
		return s.Temporary
	}
	return false
}

// InferTemporary returns a CREATE VIEW that reads a temporary relation as CREATE TEMPORARY VIEW, and any
// other statement unchanged. A permanent view would show the session's rows to others.
func InferTemporary(e *Editor, s tree.Statement) (tree.Statement, error) {
	v, ok := s.(*tree.CreateView)
	if !ok || v.Temporary || !e.HasTemporarySchema() {
		return s, nil
	}
	_, _, uses, err := e.run.Describe(v.Query)
	if err != nil {
		return nil, err
	}
	isTemporary := func(id catalog.ID) bool {
		t, err := e.TableByID(id)
		return err == nil && t.Sequence == nil && e.FullName(t).Schema == e.view.Session.Temporary
	}
	if !slices.ContainsFunc(uses, isTemporary) {
		return s, nil
	}
	if v.Materialized {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "materialized views must not use temporary tables or views")
	}
	e.run.Notice("view %q will be a temporary view", v.Name.Table)
	temporary := *v
	temporary.Temporary = true
	return &temporary, nil
}

// DropTemporary drops what is temporary in the session's database.
func (e *Editor) DropTemporary() error {
	db, err := e.view.Database("")
	if err != nil {
		return err
	}
	o := e.view.Named(records.Name{Database: db.ID, Name: e.view.Session.Temporary})
	if o == nil {
		return nil
	}
	return databases.DropSchema(e.statement(), o.Schema, true, "the session's temporary schema")
}

// HasTemporarySchema reports whether the session's temporary schema exists in its database.
func (c *Catalog) HasTemporarySchema() bool {
	db, err := c.view.Database("")
	return err == nil && c.view.Named(records.Name{Database: db.ID, Name: c.view.Session.Temporary}) != nil
}

// SchemaNames returns the names of the schemas in the session's database.
func SchemaNames(e *Editor) (names []string, err error) {
	db, err := e.view.Database("")
	if err != nil {
		return nil, err
	}
	for _, s := range e.view.Schemas(db.ID) {
		names = append(names, s.Name)
	}
	return names, nil
}
