package schema

import (
	"simulacrum/db/placement"
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/regions"
	"simulacrum/db/sql/schema/internal/tables"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// This file has the methods that only read the catalog and that internal packages implement.

// IntIs32Bits calls the method of the session.
func (c *Catalog) IntIs32Bits() bool { return c.view.IntIs32Bits() }

// PostgresDialect reports whether the session uses the PostgreSQL dialect.
func (c *Catalog) PostgresDialect() bool { return c.view.PostgresDialect() }

// Table implements catalog.Reader.
func (c *Catalog) Table(n tree.TableName) (*catalog.Table, error) { return c.view.Table(n) }

// DatabaseOf returns the name of a table's database. Of a virtual table it is "", unless its name
// had another database than the session's.
func (c *Catalog) DatabaseOf(t *catalog.Table) string { return c.view.DatabaseOf(t) }

// TableByID implements catalog.Reader.
func (c *Catalog) TableByID(id catalog.ID) (*catalog.Table, error) { return c.view.TableByID(id) }

// Type implements catalog.Reader.
func (c *Catalog) Type(schema, typ string) (*catalog.Enum, error) { return c.view.Type(schema, typ) }

// TypeByID implements catalog.Reader.
func (c *Catalog) TypeByID(id catalog.ID) (*catalog.Enum, error) { return c.view.TypeByID(id) }

// FullName implements catalog.Reader.
func (c *Catalog) FullName(t *catalog.Table) tree.TableName { return c.view.FullName(t) }

// Statistics implements catalog.Reader.
func (c *Catalog) Statistics(t *catalog.Table) *catalog.Statistics { return c.view.Statistics(t) }

// Databases returns all databases, by ID.
func (c *Catalog) Databases() []*catalog.Database { return c.view.Databases() }

// Schemas returns the schemas of a database, by ID.
func (c *Catalog) Schemas(db catalog.ID) []*catalog.Schema { return c.view.Schemas(db) }

// Tables returns the tables, views and sequences of a database (0: of all), by ID.
func (c *Catalog) Tables(db catalog.ID) []*catalog.Table { return c.view.Tables(db) }

// Roles returns all users and roles, by name.
func (c *Catalog) Roles() []*catalog.Role { return c.view.Roles() }

// As returns the catalog as another user sees it.
func (c *Catalog) As(user string) *Catalog {
	other := *c
	other.view = *c.view.As(user)
	return &other
}

// Layout returns what the schema says of where ranges belong: base with regions, localities and
// zones in their turn. places are the regions of the cluster. What a table does not need said is in
// no part. The keys that every statement reads, to see whether the schema has changed, can be read
// in all places as of now if a database has regions.
func (c *Catalog) Layout(base placement.Config, places []string) ([]placement.Part, error) {
	return regions.Layout(&c.view, base, places)
}

// IsMember reports whether a role is in another, or is it.
func (c *Catalog) IsMember(role, of string) bool { return c.view.IsMember(role, of) }

// IsAdmin reports whether a role may do everything.
func (c *Catalog) IsAdmin(role string) bool { return c.view.IsAdmin(role) }

// Has reports whether a role has all of the privileges on the thing that h describes.
func (c *Catalog) Has(role string, h *catalog.Header, p catalog.Privileges) bool {
	return c.view.Has(role, h, p)
}

// Check implements catalog.Reader.
func (c *Catalog) Check(t *catalog.Table, p catalog.Privileges) error { return c.view.Check(t, p) }

// Routines returns the routines of a database, ordered by ID. The database 0 stands for all.
func (c *Catalog) Routines(db catalog.ID) (all []*catalog.Routine) { return c.view.Routines(db) }

// RoutinesNamed implements catalog.RoutineReader.
func (c *Catalog) RoutinesNamed(n tree.TableName) (found []*catalog.Routine) {
	return c.view.RoutinesNamed(n)
}

// RoutineByID implements catalog.RoutineReader.
func (c *Catalog) RoutineByID(id catalog.ID) (*catalog.Routine, error) { return c.view.RoutineByID(id) }

// RoutineName implements catalog.RoutineReader.
func (c *Catalog) RoutineName(r *catalog.Routine) tree.TableName { return c.view.RoutineName(r) }

// CheckExecute implements catalog.RoutineReader.
func (c *Catalog) CheckExecute(r *catalog.Routine) error { return c.view.CheckExecute(r) }

// CheckTuning fails if a statement without effect names a missing table, column or index.
func (c *Catalog) CheckTuning(s *tree.Tuning) error { return tables.CheckTuning(&c.view, s) }

// Zones returns the default zone configuration, and those of all objects with regions or zones.
func (c *Catalog) Zones(base placement.Config) ([]ShownZone, error) {
	return regions.Zones(&c.view, base)
}

// ZoneFor returns the own or inherited configuration of the object in SHOW ZONE CONFIGURATION.
func (c *Catalog) ZoneFor(s *tree.Show, base placement.Config) (ShownZone, error) {
	return regions.ZoneFor(&c.view, s, base)
}

// Collation returns a collation of CREATE COLLATION and its schema, or nil. Its name is unique in the
// database, which is the session's if the ID is 0.
func (c *Catalog) Collation(database catalog.ID, name string) (*types.Collation, *catalog.Schema) {
	return c.view.Collation(database, name)
}

// Symbolic returns the operators or casts of a name in all schemas of a database. The database 0 is
// the session's. They do not depend on the search path, because stored expressions cannot qualify them.
func (c *Catalog) Symbolic(database catalog.ID, symbol string) []*catalog.Routine {
	return c.view.Symbolic(database, symbol)
}

// UncommittedLabels returns the labels that ALTER TYPE has added to an enum in this transaction.
func (c *Catalog) UncommittedLabels(enum *types.Type) (labels []string) {
	return c.view.UncommittedLabels(enum)
}

// Extension returns an extension that was created in the session's database, and its schema. Both
// are nil if there is none.
func (c *Catalog) Extension(name string) (*catalog.Extension, *catalog.Schema) {
	return c.view.Extension(name)
}

// HasExtension reports whether an extension is installed in the given schema or, if that is "", in a
// schema of the search path.
func (c *Catalog) HasExtension(schema, name string) bool { return c.view.HasExtension(schema, name) }

// MayUseColumn implements catalog.SecurityReader.
func (c *Catalog) MayUseColumn(t *catalog.Table, id catalog.ColumnID, p catalog.Privileges) bool {
	return c.view.MayUseColumn(t, id, p)
}

// DefaultGrants returns the default privileges of a database, without those of dropped schemas.
func (c *Catalog) DefaultGrants(db *catalog.Database) []catalog.DefaultGrants {
	return c.view.DefaultGrants(db)
}

// Hierarchy returns the links between parents and children.
func (c *Catalog) Hierarchy() catalog.Hierarchy { return catalog.Hierarchy{Reader: c} }

// References returns the foreign keys that can reference rows of t.
func (c *Catalog) References(t *catalog.Table) []catalog.Reference { return c.view.References(t) }

// ForRole implements catalog.SecurityReader.
func (c *Catalog) ForRole(role string) catalog.SecurityReader { return c.As(role) }

// PoliciesOf implements catalog.SecurityReader.
func (c *Catalog) PoliciesOf(t *catalog.Table) (list []catalog.Policy, enforced bool, err error) {
	return c.view.PoliciesOf(t)
}

// Restructured returns the tables whose columns, indexes or rows a statement may replace. A statement
// that is running, or a trigger that is pending, must not have its table changed in that way.
func (e *Editor) Restructured(s tree.Statement) []*catalog.Table {
	return tables.Restructured(&e.view, s)
}

// PrimaryRegion is that of a table's database; "" if it has no regions.
func (c *Catalog) PrimaryRegion(t *catalog.Table) string { return c.view.PrimaryRegion(t) }

// HasIndex reports whether a name without a table refers to an index.
func (c *Catalog) HasIndex(name tree.TableName) bool { return c.view.HasIndex(name) }

// MayGrant reports whether a role owns the thing, has GRANT on it, or has the privileges with the option to pass them on.
func (c *Catalog) MayGrant(role string, h *catalog.Header, p catalog.Privileges) bool {
	return c.view.MayGrant(role, h, p)
}

// FindRoutine returns the routine that a statement names. kind is "ROUTINE", or its Kind in upper case.
func (c *Catalog) FindRoutine(kind string, ref *tree.RoutineRef) (*catalog.Routine, error) {
	return c.view.FindRoutine(kind, ref)
}

// VariableType resolves the type of a routine's parameter or variable.
func (c *Catalog) VariableType(n *tree.TypeName) (*types.Type, error) { return c.view.VariableType(n) }

// Types returns the enums, composite types and domains of a database, ordered by ID. The database 0
// stands for all.
func (c *Catalog) Types(db catalog.ID) (all []*catalog.UserType) { return c.view.Types(db) }

// TypeName returns the name of a type with its database and schema.
func (c *Catalog) TypeName(u *catalog.UserType) tree.TableName { return c.view.TypeName(u) }

// TypeIn is Type for a schema of the named database. Jobs need it, because their sessions have no database.
func (c *Catalog) TypeIn(database, schema, name string) *catalog.UserType {
	return c.view.TypeIn(database, schema, name)
}
