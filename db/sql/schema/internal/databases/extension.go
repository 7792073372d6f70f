package databases

import (
	"cmp"
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/internal/opclass"
	"simulacrum/db/sql/schema/internal/ddl"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// AvailableExtension describes an extension that CREATE EXTENSION accepts. Its functions are built
// in, so installing it only records it in the descriptor of a schema.
type AvailableExtension struct{ Name, Version, Comment string }

// DefaultExtension is installed in pg_catalog of every database, as in PostgreSQL.
const DefaultExtension = "plpgsql"

// AvailableExtensions returns the extensions that exist, with PostgreSQL 15's versions.
func AvailableExtensions() []AvailableExtension {
	return []AvailableExtension{
		{"btree_gin", "1.3", "support for indexing common datatypes in GIN"},
		{"btree_gist", "1.7", "support for indexing common datatypes in GiST"},
		{"citext", "1.6", "data type for case-insensitive character strings"},
		{"fuzzystrmatch", "1.1", "determine similarities and distance between strings"},
		{"hstore", "1.8", "data type for storing sets of (key, value) pairs"},
		{"ltree", "1.2", "data type for hierarchical tree-like structures"},
		{"pg_stat_statements", "1.10", "track planning and execution statistics of all SQL statements executed"},
		{"pg_trgm", "1.6", "text similarity measurement and index searching based on trigrams"},
		{"pgcrypto", "1.3", "cryptographic functions"},
		{DefaultExtension, "1.0", "PL/pgSQL procedural language"},
		{"unaccent", "1.1", "text search dictionary that removes accents"},
		{"uuid-ossp", "1.1", "generate universally unique identifiers (UUIDs)"},
	}
}

// checkExtensionUnused returns an error if a column or index in the database needs the extension.
func checkExtensionUnused(e *ddl.Statement, db catalog.ID, name string, cascade bool) error {
	for _, t := range e.Catalog.Tables(db) {
		user := extensionUser(t, name)
		if user == "" {
			continue
		}
		err := sqlstate.New(sqlstate.DependentObjectsStillExist, "cannot drop extension %s because other objects depend on it", name)
		if cascade {
			err = sqlstate.New(sqlstate.FeatureNotSupported, "DROP EXTENSION ... CASCADE is not supported while columns or indexes use it")
		}
		return err.WithDetail("%s of table %s depends on extension %s", user, t.Name, name).WithHint("Drop or change it first.")
	}
	return nil
}

// extensionUser describes a column or index of t that needs the extension, or returns "".
func extensionUser(t *catalog.Table, name string) string {
	for _, col := range t.Columns {
		if col.Type.Extension() == name {
			return "column " + col.Name
		}
	}
	for _, x := range t.Indexes {
		for _, k := range x.Named() {
			if class := opclass.Find(x.AccessMethod(), k.OpClass, t.Column(k.Column).Type); class != nil && class.Extension == name {
				return "index " + x.Name
			}
		}
	}
	return ""
}

// CreateExtension runs CREATE EXTENSION.
func CreateExtension(e *ddl.Statement, s *tree.CreateExtension) error {
	all := AvailableExtensions()
	i := slices.IndexFunc(all, func(x AvailableExtension) bool { return x.Name == s.Name })
	if i < 0 {
		return sqlstate.New(sqlstate.FeatureNotSupported, "extension %q is not supported", s.Name).
			WithHint("pg_available_extensions lists the extensions that exist.")
	}
	if x, _ := e.Catalog.Extension(s.Name); x != nil || s.Name == DefaultExtension {
		if !s.IfNotExists {
			return sqlstate.New(sqlstate.DuplicateObject, "extension %q already exists", s.Name)
		}
		e.Runner.Notice("extension %q already exists, skipping", s.Name)
		return nil
	}
	if s.Version != "" && s.Version != all[i].Version {
		return sqlstate.New(sqlstate.InvalidParameterValue, "extension %q has no version %q", s.Name, s.Version).
			WithHint("The only version is %s.", all[i].Version)
	}
	if s.Name == "pg_stat_statements" {
		e.Runner.Notice("extension %q has no effect: its views and functions do not exist", s.Name)
	}
	_, in, _, err := e.CreationSchema(tree.TableName{Schema: s.Schema}, false, "extension")
	if err != nil {
		return err
	}
	return editSchemaObjects(e, in, func(in *catalog.Schema) {
		in.Extensions = append(in.Extensions, catalog.Extension{Name: s.Name, Comment: all[i].Comment})
		in.SetPartOwner("extension", s.Name, e.Session.User)
	})
}

// DropExtensions runs DROP EXTENSION.
func DropExtensions(e *ddl.Statement, s *tree.Drop) error {
	for _, n := range distinctNames(s) {
		x, in := e.Catalog.Extension(n.Table)
		if x == nil && s.IfExists && n.Table != DefaultExtension {
			e.Runner.Notice("extension %q does not exist, skipping", n.Table)
			continue
		}
		if x == nil {
			return noExtension(n.Table)
		}
		if err := cmp.Or(checkPartOwner(e, in, "extension", n.Table), checkExtensionUnused(e, in.Database, n.Table, s.Behavior == "CASCADE")); err != nil {
			return err
		}
		err := editSchemaObjects(e, in, func(in *catalog.Schema) {
			in.Extensions = slices.DeleteFunc(in.Extensions, func(o catalog.Extension) bool { return o.Name == n.Table })
			in.SetPartOwner("extension", n.Table, "")
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// CommentOnExtension runs COMMENT ON EXTENSION.
func CommentOnExtension(e *ddl.Statement, name, text string) error {
	x, in := e.Catalog.Extension(name)
	if name == DefaultExtension { // older dumps set the comment that it has anyway
		e.Runner.Notice("the comment of extension %q does not change", name)
		return nil
	}
	if x == nil {
		return noExtension(name)
	}
	if err := checkPartOwner(e, in, "extension", name); err != nil {
		return err
	}
	return editSchemaObjects(e, in, func(in *catalog.Schema) {
		in.Extensions[slices.Index(in.Extensions, *x)].Comment = text
	})
}

func noExtension(name string) error {
	if name == DefaultExtension {
		return sqlstate.New(sqlstate.FeatureNotSupported, "dropping extension %q is not supported", name)
	}
	return sqlstate.New(sqlstate.UndefinedObject, "extension %q does not exist", name)
}

// checkPartOwner fails unless the user owns a collation or extension. One without a recorded owner
// belongs to all who may create objects in its schema.
func checkPartOwner(e *ddl.Statement, s *catalog.Schema, kind, name string) error {
	if owner := s.PartOwner(kind, name); owner != "" {
		return e.Catalog.CheckOwner(&catalog.Header{Name: name, Owner: owner}, kind)
	}
	return e.Catalog.CheckCreateIn(e.Catalog.Descriptor(s.Database).Database, s)
}

// editSchemaObjects changes the collations or extensions in the descriptor of a schema.
func editSchemaObjects(e *ddl.Statement, s *catalog.Schema, edit func(*catalog.Schema)) error {
	o, err := e.Writer.Modify(s.ID)
	if err != nil {
		return err
	}
	edit(o.Schema)
	return e.Writer.Save(o)
}
