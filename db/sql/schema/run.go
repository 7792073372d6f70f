package schema

import (
	"fmt"
	"reflect"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Changes reports whether a statement is one that Run runs.
func Changes(s tree.Statement) bool { return Tag(s) != "" }

// Tag is the command tag of a statement that changes the schema; "" if it is none.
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
	if err := e.checkTargets(s); err != nil {
		return err
	}
	if err := e.dispatch(s); err != nil {
		return err
	}
	return e.checkChildren()
}

//house:flat one case a statement
func (e *Editor) dispatch(s tree.Statement) error {
	switch s := s.(type) {
	case *tree.CreateDatabase:
		return e.createDatabase(s)
	case *tree.CreateSchema:
		return e.createSchema(s)
	case *tree.CreateTable:
		_, err := e.createTable(s)
		return err
	case *tree.CreateIndex:
		return e.createIndex(s)
	case *tree.CreateView:
		return e.createView(s)
	case *tree.Refresh:
		return e.refresh(s)
	case *tree.CreateSequence:
		return e.createSequence(s)
	case *tree.CreateType:
		return e.createType(s)
	case *tree.CreateCollation:
		return e.createCollation(s)
	case *tree.AlterCollation:
		return e.alterCollation(s)
	case *tree.CreateRange:
		return e.createRange(s)
	case *tree.CreateExtension:
		return e.createExtension(s)
	case *tree.CreateTrigger:
		return e.createTrigger(s)
	case *tree.DropTrigger:
		return e.dropTrigger(s)
	case *tree.RenameTrigger:
		return e.renameTrigger(s)
	case *tree.CreateRoutine:
		return e.createRoutine(s)
	case *tree.CreateAggregate:
		return e.createAggregate(s)
	case *tree.CreateOperator:
		return e.createOperator(s)
	case *tree.CreateCast:
		return e.createCast(s)
	case *tree.DefinePolicy:
		return policyEditor{e}.define(s)
	case *tree.DropPolicy:
		return policyEditor{e}.drop(s)
	case *tree.AlterDefaultPrivileges:
		return e.alterDefaultPrivileges(s)
	case *tree.AlterRoutine:
		return e.alterRoutine(s)
	case *tree.DropRoutine:
		return e.dropRoutines(s)
	case *tree.CreateRole:
		return e.createRole(s)
	case *tree.Drop:
		return e.drop(s)
	case *tree.AlterTable:
		return e.alterTable(s)
	case *tree.AlterDatabase:
		return e.alterDatabase(s)
	case *tree.AlterSchema:
		return e.alterSchema(s)
	case *tree.AlterType:
		return e.alterUserType(s)
	case *tree.CreateComposite:
		return e.createComposite(s)
	case *tree.AlterComposite:
		return e.alterComposite(s)
	case *tree.CreateDomain:
		return e.createDomain(s)
	case *tree.AlterDomain:
		return e.alterDomain(s)
	case *tree.CommentOn:
		return e.comment(s)
	case *tree.Grant:
		return e.grant(s)
	case *tree.Truncate:
		return e.truncate(s)
	case *tree.ConfigureZone:
		return e.configureZone(s)
	}
	return sqlstate.New(sqlstate.FeatureNotSupported, "%T is not supported yet", s)
}

func (e *Editor) createView(s *tree.CreateView) error {
	if s.Temporary {
		n, err := e.temporaryName(s.Name)
		if err != nil {
			return err
		}
		own := *s
		own.Name, s = n, &own
	}
	var replaced *catalog.Table
	if s.Replace {
		if t, err := e.Table(s.Name); err == nil && t.Kind != catalog.VirtualKind {
			if t.Kind != catalog.ViewKind {
				return sqlstate.New(sqlstate.WrongObjectType, "%q is not a view", s.Name.Table)
			}
			if err := e.changeable(t); err != nil {
				return err
			}
			if replaced, err = e.modifyTable(t); err != nil {
				return err
			}
		}
	}
	kind := catalog.ViewKind
	if s.Materialized {
		kind = catalog.MaterializedViewKind
	}
	t := replaced
	if t == nil {
		var err error
		if t, err = e.newTable(s.Name, s.IfNotExists, kind); err != nil || t == nil {
			return err
		}
	}
	names, cols, uses, err := e.run.Describe(s.Query)
	if err != nil {
		return err
	}
	if len(s.Columns) > len(names) {
		return sqlstate.New(sqlstate.SyntaxError, "CREATE VIEW specifies %d column names, but data source has %d columns", len(s.Columns), len(names))
	}
	copy(names, s.Columns)
	old := t.Columns
	t.Columns, t.NextColumn = nil, 1
	for i, n := range names {
		if t.ColumnNamed(n) != nil {
			return sqlstate.New(sqlstate.DuplicateColumn, "column %q specified more than once", n)
		}
		t.Columns = append(t.Columns, catalog.Column{ID: t.NextColumn, Name: n, Type: cols[i], State: catalog.Public})
		t.NextColumn++
	}
	for i, c := range old {
		if i >= len(t.Columns) || t.Columns[i].Name != c.Name || !types.Equivalent(t.Columns[i].Type, c.Type) {
			return sqlstate.New(sqlstate.InvalidTableDefinition, "cannot drop columns from view")
		}
		t.Columns[i].Default, t.Columns[i].Comment = c.Default, c.Comment
	}

	if t.View, err = e.viewOf(s.Query, uses); err != nil {
		return err
	}
	t.View.NamesColumns = len(s.Columns) > 0
	if !s.Materialized {
		if err := e.setViewOptions(t, s.Options, false); err != nil {
			return err
		}
		return e.saveTable(t)
	}
	if err := e.primaryKey(t, nil); err != nil {
		return err
	}
	if err := e.saveTable(t); err != nil {
		return err
	}
	return e.fill(t, s.NoData)
}

// viewOf is what a descriptor keeps of a view's query, which reads the given tables.
func (e *Editor) viewOf(q *tree.Select, uses []catalog.ID) (v *catalog.View, err error) {
	walk(reflect.ValueOf(q), func(n any) {
		switch n := n.(type) {
		case *tree.TableRef:
			if n.AsOf != nil {
				err = sqlstate.New(sqlstate.SyntaxError, "AS OF SYSTEM TIME must be provided on a top-level statement")
			}
		case *tree.Insert, *tree.Update, *tree.Delete:
			err = sqlstate.New(sqlstate.FeatureNotSupported, "INSERT, UPDATE and DELETE cannot be used inside a view definition")
		case *tree.Param:
			err = sqlstate.New(sqlstate.UndefinedParameter, "placeholders cannot be used inside a view definition")
		}
	})
	e.qualify(q)
	v = &catalog.View{Query: tree.String(q), DependsOn: uses, Postgres: e.session.Postgres, Known: map[catalog.ID]catalog.ColumnID{}}
	for _, id := range uses {
		if t, err := e.TableByID(id); err == nil {
			v.Known[id] = t.NextColumn
		}
	}
	return v, err
}

// refresh computes a materialized view again, into new indexes.
func (e *Editor) refresh(s *tree.Refresh) error {
	old, err := e.Table(s.Name)
	if err != nil {
		return err
	}
	if old.Kind != catalog.MaterializedViewKind {
		return sqlstate.New(sqlstate.FeatureNotSupported, "%q is not a materialized view", old.Name)
	}
	if err := e.own(&old.Header, "materialized view"); err != nil {
		return err
	}
	t, err := e.modifyTable(old)
	if err != nil {
		return err
	}
	e.renew(t)
	return e.fill(t, s.NoData)
}

// fill computes a materialized view, or with noData marks it as unpopulated.
func (e *Editor) fill(t *catalog.Table, noData bool) error {
	if t.View.Unpopulated = noData; noData {
		return e.saveTable(t)
	}
	var names []string
	for _, c := range t.Columns {
		if !c.Hidden {
			names = append(names, c.Name)
		}
	}
	view := *t
	view.Kind = catalog.TableKind // so that it can be written
	if err := e.preview(&view); err != nil {
		return err
	}
	if err := e.insertAsOwner(t, quoted(names), t.View.Query); err != nil {
		return err
	}
	return e.saveTable(t)
}

// insertAsOwner fills a table from a query that its owner wrote. Policies and functions see the owner
// as the current user, even if another user runs the statement.
func (e *Editor) insertAsOwner(t *catalog.Table, columns, query string) error {
	insert := fmt.Sprintf("INSERT INTO [%d AS t] (%s) %s", t.ID, columns, query)
	if session, ok := e.run.(interface{ RunAs(user, sql string) error }); ok {
		return session.RunAs(t.Owner, insert)
	}
	return e.run.Run(insert, nil)
}

func (e *Editor) comment(s *tree.CommentOn) error {
	text := ""
	if s.Text != nil {
		text = *s.Text
	}
	if s.Routine != nil {
		return e.commentOnRoutine(s, text)
	}
	n := tree.TableName{Table: s.Name[len(s.Name)-1]}
	switch s.Kind {
	case "POLICY":
		return policyEditor{e}.comment(s.Name, text)
	case "TRIGGER":
		return e.commentOnTrigger(s.Name[0], s.Name[1:], text)
	case "TYPE", "DOMAIN":
		return e.commentOnType(s, text)
	case "EXTENSION":
		return e.commentOnExtension(n.Table, text)
	case "DATABASE", "SCHEMA":
		d, err := e.database("")
		if s.Kind == "DATABASE" {
			d, err = e.database(n.Table)
		}
		if err != nil {
			return err
		}
		id := d.ID
		if s.Kind == "SCHEMA" {
			sc, err := e.schema(d, n.Table)
			if err != nil {
				return err
			}
			id = sc.ID
		}
		o, err := e.modify(id)
		if err != nil {
			return err
		}
		if err := e.check(o.header(), catalog.Create, strings.ToLower(s.Kind)); err != nil {
			return err
		}
		o.header().Comment = text
		return e.save(o)
	}
	return e.commentWithin(s, text)
}

// commentWithin comments on a table, or on a part of one.
func (e *Editor) commentWithin(s *tree.CommentOn, text string) error {
	parts, n := s.Name, tree.TableName{Table: s.Name[len(s.Name)-1]}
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
	old, err := e.Table(at)
	if s.Kind == "INDEX" {
		old, index, err = e.findIndex(at, s.Index)
	}
	if err == nil {
		err = e.changeable(old)
	}
	if err != nil {
		return err
	}
	t, err := e.modifyTable(old)
	if err != nil {
		return err
	}
	switch s.Kind {
	case "TABLE", "VIEW", "MATERIALIZED VIEW", "SEQUENCE":
		if s.Kind != "TABLE" && t.Kind != kinds[s.Kind] {
			return sqlstate.New(sqlstate.WrongObjectType, "%q is not a %s", t.Name, kindNames[kinds[s.Kind]])
		}
		t.Comment = text
	case "INDEX":
		t.Indexes[index].Comment = text
	case "CONSTRAINT":
		if err := commentOnConstraint(t, s.Name[0], text); err != nil {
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
	return e.saveTable(t)
}

func commentOnConstraint(t *catalog.Table, name, text string) error {
	var id catalog.ConstraintID
	switch c := constraint(t, name).(type) {
	case *catalog.Check:
		id = c.ID
	case *catalog.Unique:
		id = c.ID
	case *catalog.ForeignKey:
		id = c.ID
	case *catalog.TriggerDef:
		return sqlstate.New(sqlstate.FeatureNotSupported, "COMMENT ON CONSTRAINT of a trigger is not supported").WithHint("Use COMMENT ON TRIGGER.")
	default:
		x := t.IndexNamed(name)
		if x == nil || !(x.IsUnique() || x.Exclusion != nil) {
			return sqlstate.New(sqlstate.UndefinedObject, "constraint %q for table %q does not exist", name, t.Name)
		}
		x.ConstraintComment = text
		return nil
	}
	if t.ConstraintComments == nil {
		t.ConstraintComments = map[catalog.ConstraintID]string{}
	}
	if t.ConstraintComments[id] = text; text == "" {
		delete(t.ConstraintComments, id)
	}
	return nil
}
