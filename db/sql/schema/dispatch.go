package schema

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/columns"
	"simulacrum/db/sql/schema/internal/databases"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/indexes"
	"simulacrum/db/sql/schema/internal/partitions"
	"simulacrum/db/sql/schema/internal/regions"
	"simulacrum/db/sql/schema/internal/roles"
	"simulacrum/db/sql/schema/internal/routines"
	"simulacrum/db/sql/schema/internal/sequences"
	"simulacrum/db/sql/schema/internal/tables"
	"simulacrum/db/sql/schema/internal/usertypes"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

//house:flat one case a kind
func drop(e *ddl.Statement, s *tree.Drop) error {
	switch s.Kind {
	case "INDEX":
		return indexes.Drop(e, s)
	case "SCHEMA":
		return databases.DropSchemas(e, s)
	case "DATABASE":
		return databases.Drop(e, s)
	case "TYPE", "DOMAIN":
		return usertypes.Drop(e, s)
	case "ROLE", "USER":
		return roles.Drop(e, s)
	case "COLLATION":
		return databases.DropCollations(e, s)
	case "EXTENSION":
		return databases.DropExtensions(e, s)
	}
	return tables.DropNamed(e, s)
}

//house:flat one case a statement
func dispatch(e *ddl.Statement, s tree.Statement) error {
	if e.Session.Postgres {
		tree.SpellBits(s)
	}
	switch s := s.(type) {
	case *tree.CreateDatabase:
		return databases.Create(e, s)
	case *tree.CreateSchema:
		return databases.CreateSchema(e, s)
	case *tree.CreateTable:
		_, err := tables.Create(e, s)
		return err
	case *tree.CreateIndex:
		return indexes.Create(e, s)
	case *tree.CreateView:
		return tables.CreateView(e, s)
	case *tree.Refresh:
		return tables.RefreshView(e, s)
	case *tree.CreateSequence:
		return sequences.Create(e, s)
	case *tree.CreateType:
		return usertypes.CreateEnum(e, s)
	case *tree.CreateCollation:
		return databases.CreateCollation(e, s)
	case *tree.AlterCollation:
		return databases.AlterCollation(e, s)
	case *tree.CreateRange:
		return usertypes.CreateRange(e, s)
	case *tree.CreateExtension:
		return databases.CreateExtension(e, s)
	case *tree.CreateTrigger:
		return createTrigger(e, s)
	case *tree.DropTrigger:
		return routines.DropTrigger(e, s)
	case *tree.RenameTrigger:
		return routines.RenameTrigger(e, s)
	case *tree.CreateRoutine:
		return routines.Create(e, s)
	case *tree.CreateAggregate:
		return routines.CreateAggregate(e, s)
	case *tree.CreateOperator:
		return routines.CreateOperator(e, s)
	case *tree.CreateCast:
		return routines.CreateCast(e, s)
	case *tree.DefinePolicy:
		return roles.DefinePolicy(e, s)
	case *tree.DropPolicy:
		return roles.DropPolicy(e, s)
	case *tree.AlterDefaultPrivileges:
		return roles.AlterDefaultPrivileges(e, s)
	case *tree.AlterRoutine:
		return routines.Alter(e, s)
	case *tree.DropRoutine:
		return routines.Drop(e, s)
	case *tree.CreateRole:
		return roles.CreateOrAlter(e, s)
	case *tree.Drop:
		return drop(e, s)
	case *tree.AlterTable:
		return tables.Alter(e, s)
	case *tree.AlterDatabase:
		return databases.Alter(e, s)
	case *tree.AlterSchema:
		return databases.AlterSchema(e, s)
	case *tree.AlterType:
		return usertypes.Alter(e, s)
	case *tree.CreateComposite:
		return usertypes.CreateComposite(e, s)
	case *tree.AlterComposite:
		return usertypes.AlterComposite(e, s)
	case *tree.CreateDomain:
		return usertypes.CreateDomain(e, s)
	case *tree.AlterDomain:
		return usertypes.AlterDomain(e, s)
	case *tree.CommentOn:
		return comment(e, s)
	case *tree.Grant:
		return roles.Grant(e, s)
	case *tree.Truncate:
		return tables.Truncate(e, s)
	case *tree.ConfigureZone:
		return regions.ConfigureZone(e, s)
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "%T is not supported yet", s)
}

func comment(e *ddl.Statement, s *tree.CommentOn) error {
	text := ""
	if s.Text != nil {
		text = *s.Text
	}
	if s.Routine != nil {
		return routines.Comment(e, s, text)
	}
	n := tree.TableName{Table: s.Name[len(s.Name)-1]}
	switch s.Kind {
	case "POLICY":
		return roles.CommentOnPolicy(e, s.Name, text)
	case "TRIGGER":
		return routines.CommentOnTrigger(e, s.Name[0], s.Name[1:], text)
	case "TYPE", "DOMAIN":
		return usertypes.Comment(e, s, text)
	case "EXTENSION":
		return databases.CommentOnExtension(e, n.Table, text)
	case "DATABASE", "SCHEMA":
		return databases.Comment(e, s.Kind, n.Table, text)
	}
	return tables.Comment(e, s, text)
}

// cascade implements ddl.Cascade.
type cascade struct{ e *ddl.Statement }

func (c cascade) DropTable(t *catalog.Table, cascade bool, with []*catalog.Table) error {
	return tables.Drop(c.e, t, cascade, with)
}

func (c cascade) DropColumn(t *catalog.Table, command *tree.DropColumn) error {
	return columns.Drop(c.e, t, command)
}

func (c cascade) DropIndex(t *catalog.Table, at int, cascade bool) error {
	return indexes.Remove(c.e, t, at, cascade)
}

func (c cascade) DropRoutine(id catalog.ID, cascade bool) error {
	return routines.DropByID(c.e, id, cascade)
}

func (c cascade) Propagate(table catalog.ID) error {
	return partitions.Propagate(c.e, table)
}

// createTrigger runs CREATE TRIGGER. A replacement is enabled, and so are its copies in partitions.
func createTrigger(e *ddl.Statement, s *tree.CreateTrigger) error {
	if err := routines.CreateTrigger(e, s); err != nil || !s.Replace {
		return err
	}
	t, err := e.Catalog.Table(s.Table)
	if err != nil || t.PartitionKey == nil {
		return err
	}
	return partitions.EnableCopies(e, t, &tree.EnableTrigger{Name: s.Name, Mode: "ENABLE"})
}
