package lookup

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
	"simulacrum/db/sql/types"
)

// Session is what names and privileges depend on.
type Session struct {
	User       string
	Database   string
	SearchPath []string // without pg_catalog, which comes first by itself unless it is there
	Temporary  string   // schema of what ends with the session; "": it can make nothing temporary
	Serial     string   // what SERIAL stands for: "rowid", "virtual_sequence"; else a sequence
	NarrowInt  bool     // columns of type INT get 32 bits
	NeedsKeys  bool     // CREATE TABLE must state a primary key
	Postgres   bool     // the PostgreSQL dialect: names of indexes and constraints follow its rules
	// RowSecurityOff makes a statement fail if policies apply to it.
	RowSecurityOff bool
	// Transition returns the transition table of the running trigger that has a name, or nil. It may be nil.
	Transition func(name string) *catalog.Table
	// SessionUser is the value of session_user, or "" if that is User.
	SessionUser string
}

// IntIs32Bits reports whether INT has 32 bits everywhere: also in casts, arrays and routines. In the
// default dialect, NarrowInt applies only to columns and sequences.
func (s *Session) IntIs32Bits() bool { return s.Postgres && s.NarrowInt }

// IntIs32Bits calls the method of the session.
func (c *Catalog) IntIs32Bits() bool { return c.Session.IntIs32Bits() }

// PostgresDialect reports whether the session uses the PostgreSQL dialect.
func (c *Catalog) PostgresDialect() bool { return c.Session.Postgres }

// Virtual has the tables that are computed. Package virtual implements it.
type Virtual interface {
	// Table finds one by schema and name, or returns nil.
	Table(schema, name string) *catalog.Table
	TableByID(id catalog.ID) *catalog.Table
	// Schema is the name of the schema that the table is in.
	Schema(t *catalog.Table) string
	// ForPostgres returns a table with the columns that it has in PostgreSQL's dialect.
	ForPostgres(*catalog.Table) *catalog.Table
	// Missing reports whether PostgreSQL has a catalog of this name that is not implemented.
	Missing(schema, name string) bool
	// Statistics returns estimates for a table.
	Statistics(*catalog.Table) *catalog.Statistics
}

// Catalog resolves names and checks privileges for one session. The optimizer's builder finds several
// of its methods by type assertion, so a method without a caller may still be needed.
type Catalog struct {
	// Snapshot includes the changes of the transaction. Each schema change replaces it by a copy.
	Snapshot *records.Snapshot
	Session  *Session
	Virtual  Virtual // may be nil
	// Present is set in a historical transaction, if Snapshot has the access rules of a newer catalog.
	Present *Present

	labels *addedLabel // the newest
}

var (
	_ catalog.RoutineReader  = (*Catalog)(nil)
	_ catalog.SecurityReader = (*Catalog)(nil)
)

// Descriptor returns the descriptor with an ID, which may be marked as dropped, or nil.
func (c *Catalog) Descriptor(id catalog.ID) *records.Object { return c.Snapshot.Objects[id] }

// Descriptors returns the matching descriptors that are not dropped, ordered by ID.
func (c *Catalog) Descriptors(match func(*records.Object) bool) []*records.Object {
	return c.Snapshot.Sorted(match)
}

// Role returns the role with a name, or nil.
func (c *Catalog) Role(name string) *catalog.Role { return c.Snapshot.Roles[name] }

// Named returns the descriptor that has a name, or nil. Dropped descriptors have no name.
func (c *Catalog) Named(n records.Name) *records.Object {
	if id, ok := c.Snapshot.Names[n]; ok {
		return c.Snapshot.Objects[id]
	}
	return nil
}

// Database finds a database by name; "" is the session's.
func (c *Catalog) Database(n string) (*catalog.Database, error) {
	if n == "" {
		n = c.Session.Database
		if n == "" {
			return nil, sqlstate.New(sqlstate.InvalidCatalogName, "no database specified")
		}
	}
	if o := c.Named(records.Name{Name: n}); o != nil {
		return o.Database, nil
	}
	return nil, sqlstate.New(sqlstate.InvalidCatalogName, "database %q does not exist", n)
}

// Schema returns the schema of a database that has a name.
func (c *Catalog) Schema(db *catalog.Database, n string) (*catalog.Schema, error) {
	if o := c.Named(records.Name{Database: db.ID, Name: n}); o != nil {
		return o.Schema, nil
	}
	return nil, sqlstate.New(sqlstate.InvalidSchemaName, "unknown schema %q", n)
}

// SearchPath returns the schemas in which a name without one is looked up. It leaves out those on
// which the user lacks USAGE. Package privileges checks the schemas that a statement names.
func (c *Catalog) SearchPath() []string {
	var out []string
	for _, s := range c.Session.SearchPath {
		if s == "$user" {
			s = c.Session.User
		}
		if c.Session.User == records.Root || !isClosed(c, s) {
			out = append(out, s)
		}
	}
	return out
}

// isClosed reports whether the session's database has a schema that the user may not use.
func isClosed(c *Catalog, schema string) bool {
	o := c.Named(records.Name{Database: c.Snapshot.Names[records.Name{Name: c.Session.Database}], Name: schema})
	return o != nil && o.Schema != nil && !c.Principal(c.Session.User).MayUseSchema(o.Schema)
}

// Find looks for a table, view, sequence or type by its name. CockroachDB's older form database.table is understood as well.
func (c *Catalog) Find(n tree.TableName) (*records.Object, error) {
	if n.Schema == "pg_temp" {
		n.Schema = c.Session.Temporary
	}
	if n.Schema != "" {
		if o, err := c.findIn(n.Catalog, n.Schema, n.Table); o != nil || err == nil {
			return o, err
		}
		if n.Catalog == "" && c.Named(records.Name{Name: n.Schema}) != nil {
			return c.findIn(n.Schema, "public", n.Table)
		}
		return c.findIn(n.Catalog, n.Schema, n.Table)
	}
	// As in PostgreSQL, the temporary schema comes first and then pg_catalog, unless the path has them.
	// A SECURITY DEFINER function lists pg_temp last, so that its caller cannot replace its tables.
	path := c.SearchPath()
	if !slices.Contains(path, "pg_catalog") {
		path = append([]string{"pg_catalog"}, path...)
	}
	if i := slices.Index(path, "pg_temp"); i >= 0 {
		path[i] = c.Session.Temporary
	} else if c.Session.Temporary != "" {
		path = append([]string{c.Session.Temporary}, path...)
	}
	for _, s := range path {
		if o, err := c.findIn(n.Catalog, s, n.Table); o != nil {
			return o, err
		}
	}
	return nil, nil
}

// findIn looks in one schema. The error says that there is no such place.
func (c *Catalog) findIn(database, schema, table string) (*records.Object, error) {
	if c.Virtual != nil {
		at := schema
		if schema == "public" && (database == records.System || database == "" && c.Session.Database == records.System) {
			at = records.System
		}
		if t := c.Virtual.Table(at, table); t != nil {
			return &records.Object{Table: c.inDialect(t)}, nil
		}
	}
	db, err := c.Database(database)
	if err != nil {
		return nil, err
	}
	s, err := c.Schema(db, schema)
	if err != nil {
		return nil, err
	}
	o := c.Named(records.Name{Database: db.ID, Schema: s.ID, Name: table})
	if o == nil && c.Session.Postgres && len(table) > maxNameLength { // a name in a string, as in nextval('s'), is not truncated yet
		o = c.Named(records.Name{Database: db.ID, Schema: s.ID, Name: TruncateName(table)})
	}
	return o, nil
}

// DisplayName returns a name as errors show it.
func DisplayName(n tree.TableName) string {
	s := n.Table
	if n.Schema != "" {
		s = n.Schema + "." + s
	}
	if n.Catalog != "" {
		s = n.Catalog + "." + s
	}
	return s
}

// Table implements catalog.Reader.
func (c *Catalog) Table(n tree.TableName) (*catalog.Table, error) {
	if n.ID != 0 {
		return c.TableByID(catalog.ID(n.ID))
	}
	if find := c.Session.Transition; find != nil && n.Schema == "" {
		if t := find(n.Table); t != nil {
			return t, nil
		}
	}
	o, _ := c.Find(n)
	if c.Virtual != nil && o == nil && c.Virtual.Missing(n.Schema, n.Table) {
		return nil, sqlstate.New(sqlstate.FeatureNotSupported, "system catalog %q is not supported", DisplayName(n)).At(n.Position())
	}
	if o == nil || o.Table == nil {
		if c.Session.Postgres && c.kindOf(n) != 0 {
			return nil, sqlstate.New(sqlstate.WrongObjectType, "%q is an index or a composite type", n.Table).At(n.Position())
		}
		return nil, sqlstate.New(sqlstate.UndefinedTable, "relation %q does not exist", DisplayName(n)).At(n.Position())
	}
	if o.Table.Kind == catalog.VirtualKind && n.Schema == "" && n.Catalog == "" && c.Session.Database == "" {
		return nil, sqlstate.New(sqlstate.InvalidCatalogName, "cannot access virtual schema in anonymous database").At(n.Position()).
			WithHint("verify that the current database is set")
	}
	if db := c.Named(records.Name{Name: n.Catalog}); o.Table.Kind == catalog.VirtualKind && n.Catalog != "" && n.Catalog != c.Session.Database && db != nil {
		of := *o.Table // it describes that database
		of.Database = db.Header().ID
		return &of, nil
	}
	return o.Table, nil
}

// inDialect returns a virtual table with the columns that it has in the session's dialect.
func (c *Catalog) inDialect(t *catalog.Table) *catalog.Table {
	if c.Virtual != nil && c.Session.Postgres {
		return c.Virtual.ForPostgres(t)
	}
	return t
}

// DatabaseOf returns the name of a table's database. Of a virtual table it is "", unless its name
// had another database than the session's.
func (c *Catalog) DatabaseOf(t *catalog.Table) string {
	if o := c.Snapshot.Objects[t.Database]; o != nil {
		return o.Header().Name
	}
	return ""
}

// TableByID implements catalog.Reader.
func (c *Catalog) TableByID(id catalog.ID) (*catalog.Table, error) {
	if o := c.Snapshot.Objects[id]; o != nil && o.Table != nil && !o.Table.Dropped {
		return o.Table, nil
	}
	if c.Virtual != nil {
		if t := c.Virtual.TableByID(id); t != nil {
			return c.inDialect(t), nil
		}
	}
	return nil, sqlstate.New(sqlstate.UndefinedTable, "relation [%d] does not exist", id)
}

// Type implements catalog.Reader.
func (c *Catalog) Type(schema, typ string) (*catalog.Enum, error) {
	o, _ := c.Find(tree.TableName{Schema: schema, Table: typ})
	if o == nil || o.Enum == nil {
		return nil, sqlstate.New(sqlstate.UndefinedObject, "type %q does not exist", DisplayName(tree.TableName{Schema: schema, Table: typ}))
	}
	return c.Snapshot.LinkedType(o.Enum), nil
}

// TypeByID implements catalog.Reader.
func (c *Catalog) TypeByID(id catalog.ID) (*catalog.Enum, error) {
	if o := c.Snapshot.Objects[id]; o != nil && o.Enum != nil && !o.Enum.Dropped {
		return c.Snapshot.LinkedType(o.Enum), nil
	}
	return nil, sqlstate.New(sqlstate.UndefinedObject, "type with ID %d does not exist", id)
}

// FullName implements catalog.Reader.
func (c *Catalog) FullName(t *catalog.Table) tree.TableName {
	n := tree.TableName{Table: t.Name}
	if o := c.Snapshot.Objects[t.Schema]; o != nil {
		n.Schema = o.Schema.Name
	} else if c.Virtual != nil {
		n.Schema = c.Virtual.Schema(t)
		if n.Schema == records.System {
			return tree.TableName{Catalog: records.System, Schema: "public", Table: t.Name}
		}
	}
	if o := c.Snapshot.Objects[t.Database]; o != nil {
		n.Catalog = o.Database.Name
	} else {
		n.Catalog = c.Session.Database
	}
	return n
}

// Statistics implements catalog.Reader.
func (c *Catalog) Statistics(t *catalog.Table) *catalog.Statistics {
	if c.Virtual != nil && t.Kind == catalog.VirtualKind {
		return c.Virtual.Statistics(t)
	}
	if s := c.Snapshot.Stats[t.ID]; s != nil && len(s.Columns) > 0 { // INJECT STATISTICS '[]' leaves none
		return s
	}
	return nil
}

// Databases returns all databases, by ID.
func (c *Catalog) Databases() []*catalog.Database {
	var all []*catalog.Database
	for _, o := range c.Snapshot.DatabasesAndSchemas() {
		if o.Database != nil {
			all = append(all, o.Database)
		}
	}
	return all
}

// Schemas returns the schemas of a database, by ID.
func (c *Catalog) Schemas(db catalog.ID) []*catalog.Schema {
	var all []*catalog.Schema
	for _, o := range c.Snapshot.DatabasesAndSchemas() {
		if o.Schema != nil && o.Schema.Database == db {
			all = append(all, o.Schema)
		}
	}
	return all
}

// Tables returns the tables, views and sequences of a database (0: of all), by ID.
func (c *Catalog) Tables(db catalog.ID) []*catalog.Table {
	var all []*catalog.Table
	for _, o := range c.Snapshot.Sorted(func(o *records.Object) bool { return o.Table != nil && (db == 0 || o.Table.Database == db) }) {
		all = append(all, o.Table)
	}
	return all
}

// Roles returns all users and roles, by name.
func (c *Catalog) Roles() []*catalog.Role {
	var all []*catalog.Role
	for _, r := range c.Snapshot.Roles {
		all = append(all, r)
	}
	slices.SortFunc(all, func(a, b *catalog.Role) int {
		if a.Name < b.Name {
			return -1
		}
		return 1
	})
	return all
}

// As returns the catalog as another user sees it.
func (c *Catalog) As(user string) *Catalog {
	other, s := *c, *c.Session
	s.User = user
	other.Session = &s
	return &other
}

// Collation returns a collation of CREATE COLLATION and its schema, or nil. Its name is unique in the
// database, which is the session's if the ID is 0.
func (c *Catalog) Collation(database catalog.ID, name string) (*types.Collation, *catalog.Schema) {
	if database == 0 {
		db, err := c.Database("")
		if err != nil {
			return nil, nil
		}
		database = db.ID
	}
	for _, s := range c.Schemas(database) {
		if i := slices.IndexFunc(s.Collations, func(x types.Collation) bool { return x.Name == name }); i >= 0 {
			return new(s.Collations[i]), s
		}
	}
	return nil, nil
}

// ViewsOf returns the views that read a table.
func (c *Catalog) ViewsOf(t *catalog.Table) []*catalog.Table {
	var all []*catalog.Table
	for _, o := range c.Snapshot.Sorted(func(o *records.Object) bool {
		return o.Table != nil && o.Table.View != nil && slices.Contains(o.Table.View.DependsOn, t.ID)
	}) {
		all = append(all, o.Table)
	}
	return all
}

// Extension returns an extension that was created in the session's database, and its schema. Both
// are nil if there is none.
func (c *Catalog) Extension(name string) (*catalog.Extension, *catalog.Schema) {
	db, err := c.Database("")
	if err != nil {
		return nil, nil
	}
	for _, s := range c.Schemas(db.ID) {
		if i := slices.IndexFunc(s.Extensions, func(x catalog.Extension) bool { return x.Name == name }); i >= 0 {
			return &s.Extensions[i], s
		}
	}
	return nil, nil
}

// HasExtension reports whether an extension is installed in the given schema or, if that is "", in a
// schema of the search path.
func (c *Catalog) HasExtension(schema, name string) bool {
	_, in := c.Extension(name)
	if in == nil || schema != "" {
		return in != nil && in.Name == schema
	}
	return slices.ContainsFunc(c.Session.SearchPath, func(s string) bool { return s == in.Name || s == "$user" && c.Session.User == in.Name })
}

// Hierarchy returns the links between parents and children.
func (c *Catalog) Hierarchy() catalog.Hierarchy { return catalog.Hierarchy{Reader: c} }

// Current returns the newest descriptor of a table that exists.
func (c *Catalog) Current(id catalog.ID) *catalog.Table { return c.Snapshot.Objects[id].Table }

// OwnedTable resolves the other table of a link.
func (c *Catalog) OwnedTable(n tree.TableName) (*catalog.Table, error) {
	t, err := c.Table(n)
	if err != nil {
		return nil, err
	}
	if t.Kind != catalog.TableKind {
		return nil, sqlstate.New(sqlstate.WrongObjectType, "%q is not a table", t.Name)
	}
	return t, c.CheckOwner(&t.Header, "table")
}

// References returns the foreign keys that can reference rows of t.
func (c *Catalog) References(t *catalog.Table) []catalog.Reference {
	return append(c.InheritedReferences(t), t.References...)
}

// InheritedReferences returns the foreign keys that reference the partitioned tables above t.
func (c *Catalog) InheritedReferences(t *catalog.Table) (all []catalog.Reference) {
	for _, above := range c.Hierarchy().Ancestors(t) {
		all = append(all, above.References...)
	}
	return all
}

// PrimaryRegion is that of a table's database; "" if it has no regions.
func (c *Catalog) PrimaryRegion(t *catalog.Table) string {
	if o := c.Snapshot.Objects[t.Database]; o != nil && o.Database != nil {
		return o.Database.PrimaryRegion
	}
	return ""
}
