package schema

import (
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/partitions"
	"simulacrum/db/sql/tree"
)

// Changes reports whether a statement is one that Run runs.
func Changes(s tree.Statement) bool { return Tag(s) != "" }

// Tag returns the command tag of a statement that changes the schema; "" if it is none.
//
//house:flat one case a statement
func Tag(s tree.Statement) string {
	switch s := s.(type) {
	case *tree.CreateDatabase:
		return "CREATE DATABASE"
	case *tree.CreateSchema:
		return "CREATE SCHEMA"
	case *tree.CreateTable:
		return "CREATE TABLE"
	case *tree.CreateIndex:
		return "CREATE INDEX"
	case *tree.CreateView:
		return "CREATE VIEW"
	case *tree.Refresh:
		return "REFRESH MATERIALIZED VIEW"
	case *tree.CreateSequence:
		return "CREATE SEQUENCE"
	case *tree.CreateType, *tree.CreateComposite:
		return "CREATE TYPE"
	case *tree.CreateDomain:
		return "CREATE DOMAIN"
	case *tree.AlterDomain:
		return "ALTER DOMAIN"
	case *tree.CreateCollation:
		return "CREATE COLLATION"
	case *tree.AlterCollation:
		return "ALTER COLLATION"
	case *tree.CreateRange:
		return "CREATE TYPE"
	case *tree.CreateExtension:
		return "CREATE EXTENSION"
	case *tree.CreateAggregate:
		return "CREATE AGGREGATE"
	case *tree.CreateOperator:
		return "CREATE OPERATOR"
	case *tree.CreateCast:
		return "CREATE CAST"
	case *tree.DefinePolicy:
		if s.Alter {
			return "ALTER POLICY"
		}
		return "CREATE POLICY"
	case *tree.DropPolicy:
		return "DROP POLICY"
	case *tree.AlterDefaultPrivileges:
		return "ALTER DEFAULT PRIVILEGES"
	case *tree.CreateTrigger:
		return "CREATE TRIGGER"
	case *tree.DropTrigger:
		return "DROP TRIGGER"
	case *tree.RenameTrigger:
		return "ALTER TRIGGER"
	case *tree.CreateRoutine:
		if s.Procedure {
			return "CREATE PROCEDURE"
		}
		return "CREATE FUNCTION"
	case *tree.AlterRoutine:
		return "ALTER " + s.Kind
	case *tree.DropRoutine:
		return "DROP " + s.Kind
	case *tree.CreateRole:
		if s.Alter {
			return "ALTER ROLE"
		}
		return "CREATE ROLE"
	case *tree.Drop:
		return "DROP " + s.Kind
	case *tree.AlterTable:
		return "ALTER " + s.Kind
	case *tree.AlterDatabase:
		return "ALTER DATABASE"
	case *tree.AlterSchema:
		return "ALTER SCHEMA"
	case *tree.AlterType, *tree.AlterComposite:
		return "ALTER TYPE"
	case *tree.CommentOn:
		return "COMMENT ON " + s.Kind
	case *tree.Grant:
		if s.Revoke {
			return "REVOKE"
		}
		return "GRANT"
	case *tree.Truncate:
		return "TRUNCATE"
	case *tree.ConfigureZone:
		return "CONFIGURE ZONE 1"
	}
	return ""
}

// Run runs a statement that changes the schema. Its errors are kv's or *sqlstate.Error.
func (e *Editor) Run(s tree.Statement) error {
	if err := lookup.CheckTargets(&e.view, s); err != nil {
		return err
	}
	if err := dispatch(e.statement(), s); err != nil {
		return err
	}
	return partitions.CheckChildren(&e.view, e.MadeTables())
}
