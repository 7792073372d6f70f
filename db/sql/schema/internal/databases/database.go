package databases

import (
	"slices"
	"strings"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/schema/internal/regions"
	"simulacrum/db/sql/schema/internal/roles"
	"simulacrum/db/sql/schema/internal/routines"
	"simulacrum/db/sql/schema/internal/tables"
	"simulacrum/db/sql/schema/internal/usertypes"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// Create runs CREATE DATABASE.
func Create(e *ddl.Statement, s *tree.CreateDatabase) error {
	if err := e.Catalog.CheckCreateDB("create"); err != nil {
		return err
	}
	if s.Name == "" {
		return sqlstate.New(sqlstate.InvalidName, "empty database name")
	}
	if err := checkOptions(s); err != nil {
		return err
	}
	if e.Catalog.Named(records.Name{Name: s.Name}) != nil {
		if s.IfNotExists {
			e.Runner.Notice("database %q already exists, skipping", s.Name)
			return nil
		}
		return sqlstate.New(sqlstate.DuplicateDatabase, "database %q already exists", s.Name)
	}
	id, err := e.Writer.NewID()
	if err != nil {
		return err
	}
	d := &catalog.Database{Header: catalog.Header{ID: id, Version: 1, Name: s.Name, Owner: e.Session.User,
		Grants: []catalog.Grant{{Role: "public", Privileges: catalog.Connect | catalog.Temporary}}}}
	for _, o := range s.Options {
		if strings.EqualFold(o.Name, "owner") && !strings.EqualFold(o.Value, "default") {
			if err := e.SetOwner(&d.Header, o.Value); err != nil {
				return err
			}
		}
	}
	if err := e.Writer.Save(&records.Object{Schema: records.PublicSchema(id)}); err != nil {
		return err
	}
	if err := regions.InitDatabase(e, d, s.Regions); err != nil {
		return err
	}
	return e.Writer.Save(&records.Object{Database: d})
}

// checkOptions returns an error if a database asks for anything but UTF-8 in byte order, or for a
// restriction of its use that would not be enforced.
func checkOptions(s *tree.CreateDatabase) error {
	for _, o := range s.Options {
		what := ""
		allowed := []string{"", "DEFAULT"}
		switch strings.ToUpper(o.Name) {
		case "TEMPLATE":
			what = "template"
			allowed = append(allowed, "TEMPLATE0", "TEMPLATE1")
		case "CONNECTION_LIMIT":
			what = "connection limit of a database"
			allowed = append(allowed, "-1")
		case "ALLOW_CONNECTIONS":
			what = "value of ALLOW_CONNECTIONS"
			allowed = append(allowed, "TRUE", "ON", "1")
		case "IS_TEMPLATE":
			what = "value of IS_TEMPLATE"
			allowed = []string{"DEFAULT", "FALSE", "OFF", "0"}
		case "ENCODING":
			what = "encoding"
			allowed = append(allowed, "UTF8", "UTF-8", "UNICODE")
		case "LC_COLLATE", "LOCALE":
			what = "collation"
			allowed = append(allowed, "C", "C.UTF-8", "POSIX", "EN_US.UTF-8")
		case "LC_CTYPE":
			what = "character classification"
			allowed = append(allowed, "C", "C.UTF-8", "POSIX", "EN_US.UTF-8")
		}
		if what != "" && !slices.Contains(allowed, strings.ToUpper(o.Value)) {
			return sqlstate.New(sqlstate.FeatureNotSupported, "unsupported %s: %s", what, o.Value)
		}
	}
	return nil
}

// Drop runs DROP DATABASE.
func Drop(e *ddl.Statement, s *tree.Drop) error {
	for _, n := range s.Names {
		o := e.Catalog.Named(records.Name{Name: n.Table})
		if o == nil {
			if s.IfExists {
				e.Runner.Notice("database %q does not exist, skipping", n.Table)
				continue
			}
			return sqlstate.New(sqlstate.InvalidCatalogName, "database %q does not exist", n.Table)
		}
		if err := e.Catalog.CheckPrivilege(&o.Database.Header, catalog.Drop, "database"); err != nil {
			return err
		}
		for _, t := range e.Catalog.Tables(o.Database.ID) {
			if err := e.Catalog.CheckPrivilege(&t.Header, catalog.Drop, "relation"); err != nil {
				return err
			}
		}
		for _, sc := range e.Catalog.Schemas(o.Database.ID) {
			if err := DropSchema(e, sc, s.Behavior != "RESTRICT", "database "+tree.Quote(n.Table)); err != nil {
				return err
			}
		}
		if err := e.MarkDropped(o); err != nil {
			return err
		}
	}
	return nil
}

// DropSchema drops a schema with all that is in it; without cascade there must be nothing.
func DropSchema(e *ddl.Statement, s *catalog.Schema, cascade bool, what string) error {
	all := e.Catalog.Descriptors(func(o *records.Object) bool {
		return o.Table != nil && o.Table.Schema == s.ID || o.Enum != nil && o.Enum.Schema == s.ID || o.Routine != nil && o.Routine.Schema == s.ID
	})
	if len(all)+len(s.Extensions) > 0 && !cascade {
		return sqlstate.New(sqlstate.DependentObjectsStillExist, "%s is not empty and RESTRICT was specified", what)
	}
	var relations []*catalog.Table
	for _, o := range all {
		if o.Table != nil {
			relations = append(relations, o.Table)
		}
	}
	// Tables go before the types and routines that they use.
	for _, t := range relations {
		if err := tables.Drop(e, t, true, relations); err != nil {
			return err
		}
	}
	for _, o := range slices.Backward(all) { // most types are younger than those that they are made from
		var err error
		if o.Routine != nil {
			err = routines.DropByID(e, o.Routine.ID, true)
		} else if o.Enum != nil {
			err = usertypes.DropByID(e, o.Enum.ID, true)
		}
		if err != nil {
			return err
		}
	}
	return e.MarkDropped(e.Catalog.Descriptor(s.ID))
}

// CreateSchema runs CREATE SCHEMA.
func CreateSchema(e *ddl.Statement, s *tree.CreateSchema) error {
	db, err := e.Catalog.Database(s.Catalog)
	if err != nil {
		return err
	}
	if err := e.Catalog.CheckCreateSchema(db); err != nil {
		return err
	}
	n := s.Name
	if n == "" {
		n = s.Owner
	}
	if strings.HasPrefix(n, "pg_") {
		return sqlstate.New(sqlstate.ReservedName, "unacceptable schema name %q", n).WithDetail("The prefix \"pg_\" is reserved for system schemas.")
	}
	if e.Catalog.Named(records.Name{Database: db.ID, Name: n}) != nil || n == "information_schema" {
		if s.IfNotExists {
			e.Runner.Notice("schema %q already exists, skipping", n)
			return nil
		}
		return sqlstate.New(sqlstate.DuplicateSchema, "schema %q already exists", n)
	}
	id, err := e.Writer.NewID()
	if err != nil {
		return err
	}
	d := &catalog.Schema{Header: catalog.Header{ID: id, Version: 1, Name: n, Owner: e.Session.User}, Database: db.ID}
	if s.Owner != "" {
		if err := e.SetOwner(&d.Header, s.Owner); err != nil {
			return err
		}
	}
	ddl.GrantDefaults(e.Catalog, &d.Header, db.ID, 0, "SCHEMAS")
	return e.Writer.Save(&records.Object{Schema: d})
}

// DropSchemas runs DROP SCHEMA.
func DropSchemas(e *ddl.Statement, s *tree.Drop) error {
	for i, n := range s.Names {
		if slices.ContainsFunc(s.Names[:i], func(o tree.TableName) bool { return o.Schema == n.Schema && o.Table == n.Table }) {
			continue // it is dropped already
		}
		db, err := e.Catalog.Database(n.Schema)
		if err != nil {
			return err
		}
		d, err := e.Catalog.Schema(db, n.Table)
		if err != nil {
			if s.IfExists {
				e.Runner.Notice("schema %q does not exist, skipping", n.Table)
				continue
			}
			return err
		}
		if err := e.Catalog.CheckOwner(&d.Header, "schema"); err != nil {
			return err
		}
		if err := DropSchema(e, d, s.Behavior == "CASCADE", "schema "+tree.Quote(d.Name)); err != nil {
			return err
		}
	}
	return nil
}

// Alter runs ALTER DATABASE.
func Alter(e *ddl.Statement, s *tree.AlterDatabase) error {
	db, err := e.Catalog.Database(s.Name)
	if err != nil {
		return err
	}
	if db.ID == records.SystemDB && s.Rename != "" {
		// No user has this privilege on the system database, so this returns the error.
		return e.Catalog.CheckPrivilege(&db.Header, catalog.Drop, "database")
	}
	if err := e.Catalog.CheckOwner(&db.Header, "database"); err != nil {
		return err
	}
	o, err := e.Writer.Modify(db.ID)
	if err != nil {
		return err
	}
	d := o.Database
	switch {
	case s.Rename == d.Name:
		return nil
	case s.Rename != "":
		if err := checkNoViews(e, db); err != nil {
			return err
		}
		if e.Catalog.Named(records.Name{Name: s.Rename}) != nil {
			return sqlstate.New(sqlstate.DuplicateDatabase, "database %q already exists", s.Rename)
		}
		d.Name = s.Rename
	case s.Owner != "":
		if err := e.SetOwner(&d.Header, s.Owner); err != nil {
			return err
		}
	case s.Set != nil:
		if d.Settings, err = roles.WithDefault(e, d.Settings, s.Set); err != nil {
			return err
		}
	default:
		if err := regions.AlterDatabase(e, d, s); err != nil {
			return err
		}
	}
	return e.Writer.Save(o)
}

// checkNoViews fails if views name tables of a database by its name.
func checkNoViews(e *ddl.Statement, db *catalog.Database) error {
	for _, t := range e.Catalog.Tables(db.ID) {
		for _, v := range e.Catalog.ViewsOf(t) {
			return sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot rename database because view %q depends on table %q", v.Name, t.Name).
				WithHint("you can drop %s instead.", v.Name)
		}
	}
	return nil
}

// AlterSchema runs ALTER SCHEMA.
func AlterSchema(e *ddl.Statement, s *tree.AlterSchema) error {
	db, err := e.Catalog.Database(s.Name.Schema)
	if err != nil {
		return err
	}
	old, err := e.Catalog.Schema(db, s.Name.Table)
	if err != nil {
		return err
	}
	if err := e.Catalog.CheckOwner(&old.Header, "schema"); err != nil {
		return err
	}
	o, err := e.Writer.Modify(old.ID)
	if err != nil {
		return err
	}
	if s.Owner != "" {
		if err := e.SetOwner(&o.Schema.Header, s.Owner); err != nil {
			return err
		}
		return e.Writer.Save(o)
	}
	if e.Catalog.Named(records.Name{Database: db.ID, Name: s.Rename}) != nil {
		return sqlstate.New(sqlstate.DuplicateSchema, "schema %q already exists", s.Rename)
	}
	// Stored texts are rewritten first, while their names still resolve.
	if err := followSchemaRename(e, old, s.Rename); err != nil {
		return err
	}
	if err := renameSchemaInQueries(e, db.Name, old, s.Rename); err != nil {
		return err
	}
	o.Schema.Name = s.Rename
	return e.Writer.Save(o)
}

// Comment runs COMMENT ON DATABASE or COMMENT ON SCHEMA, as kind says.
func Comment(e *ddl.Statement, kind, name, text string) error {
	d, err := e.Catalog.Database("")
	if kind == "DATABASE" {
		d, err = e.Catalog.Database(name)
	}
	if err != nil {
		return err
	}
	id := d.ID
	if kind == "SCHEMA" {
		sc, err := e.Catalog.Schema(d, name)
		if err != nil {
			return err
		}
		id = sc.ID
	}
	o, err := e.Writer.Modify(id)
	if err != nil {
		return err
	}
	if err := e.Catalog.CheckPrivilege(o.Header(), catalog.Create, strings.ToLower(kind)); err != nil {
		return err
	}
	o.Header().Comment = text
	return e.Writer.Save(o)
}
