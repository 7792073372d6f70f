package tables

import (
	"simulacrum/db/sql/schema/internal/constraints"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/tabledesc"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Comment comments on a table, or on a part of one.
func Comment(e *ddl.Statement, s *tree.CommentOn, text string) error {
	parts := s.Name
	n := tree.TableName{Table: s.Name[len(s.Name)-1]}
	switch s.Kind {
	case "COLUMN":
		parts = parts[:len(parts)-1]
	case "CONSTRAINT":
		parts = parts[1:]
	}
	if len(parts) == 0 {
		return sqlstate.New(sqlstate.SyntaxError, "column name must be qualified")
	}
	at := tree.TableName{Table: parts[len(parts)-1]}
	if len(parts) > 1 {
		at.Schema = parts[len(parts)-2]
	}
	if len(parts) > 2 {
		at.Catalog = parts[len(parts)-3]
	}
	index := 0
	old, err := e.Catalog.Table(at)
	if s.Kind == "INDEX" {
		old, index, err = e.Catalog.FindIndex(at, s.Index)
	}
	if err == nil {
		err = e.Catalog.CheckAlter(old)
	}
	if err != nil {
		return err
	}
	t, err := e.ModifyTable(old)
	if err != nil {
		return err
	}
	switch s.Kind {
	case "TABLE", "VIEW", "MATERIALIZED VIEW", "SEQUENCE":
		if s.Kind != "TABLE" && t.Kind != tabledesc.Kinds[s.Kind] {
			return sqlstate.New(sqlstate.WrongObjectType, "%q is not a %s", t.Name, tabledesc.KindNames[tabledesc.Kinds[s.Kind]])
		}
		t.Comment = text
	case "INDEX":
		t.Indexes[index].Comment = text
	case "CONSTRAINT":
		if err := constraints.Comment(t, s.Name[0], text); err != nil {
			return err
		}
	case "COLUMN":
		c := t.ColumnNamed(n.Table)
		if c == nil {
			return sqlstate.New(sqlstate.UndefinedColumn, "column %q does not exist", n.Table)
		}
		c.Comment = text
	default:
		return sqlstate.New(sqlstate.FeatureNotSupported, "COMMENT ON %s is not supported yet", s.Kind)
	}
	return e.SaveTable(t)
}
