package ddl

import (
	"slices"

	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema/internal/lookup"
	"simulacrum/db/sql/schema/internal/records"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/tree"
)

// CreationSchema returns the schema for a new object. If the name exists it returns an error, or
// with ifNotExists sets taken.
func (e *Statement) CreationSchema(n tree.TableName, ifNotExists bool, what string) (db *catalog.Database, s *catalog.Schema, taken bool, err error) {
	at := n
	if at.Schema != "" && at.Catalog == "" && e.Catalog.Named(records.Name{Name: at.Schema}) != nil {
		if db, err := e.Catalog.Database(""); err != nil || e.Catalog.Named(records.Name{Database: db.ID, Name: at.Schema}) == nil {
			// No schema has that name, so this is CockroachDB's older form database.table.
			at.Catalog = at.Schema
			at.Schema = "public"
		}
	}
	if db, err = e.Catalog.Database(at.Catalog); err != nil {
		return nil, nil, false, err
	}
	candidates := []string{at.Schema}
	if at.Schema == "" {
		candidates = e.Catalog.SearchPath()
	}
	// The first schema that exists is used, even if the user may not create objects in it.
	for _, c := range candidates {
		if c == "pg_catalog" || c == "information_schema" || c == "crdb_internal" {
			return nil, nil, false, sqlstate.New(sqlstate.InsufficientPrivilege, "schema cannot be modified: %q", c)
		}
		if s, err = e.Catalog.Schema(db, c); err == nil {
			break
		}
	}
	if s == nil {
		if at.Schema != "" {
			return nil, nil, false, err
		}
		return nil, nil, false, sqlstate.New(sqlstate.InvalidSchemaName, "no schema has been selected to create in")
	}
	if db.ID == records.SystemDB {
		err = e.Catalog.CheckPrivilege(&db.Header, catalog.Create, "database")
	} else {
		err = e.Catalog.CheckCreateIn(db, s)
	}
	if err != nil {
		return nil, nil, false, err
	}
	isIndex := what == "relation" && e.Catalog.IndexNameTaken(&catalog.Table{Schema: s.ID}, n.Table)
	if o := e.Catalog.Named(records.Name{Database: db.ID, Schema: s.ID, Name: n.Table}); o != nil || isIndex {
		if ifNotExists {
			e.Runner.Notice("%s %q already exists, skipping", what, n.Table)
			return db, s, true, nil
		}
		if o != nil && o.Enum != nil && !(e.Session.Postgres && what == "relation" && o.Enum.Attributes != nil) {
			return nil, nil, false, sqlstate.New(sqlstate.DuplicateObject, "type %q already exists", n.Table)
		}
		return nil, nil, false, sqlstate.New(sqlstate.DuplicateRelation, "relation %q already exists", n.Table)
	}
	return db, s, false, nil
}

// DefaultGrants returns an entry of db.DefaultGrants and its index, or the built-in grants and -1.
func DefaultGrants(db *catalog.Database, role string, schema catalog.ID, kind string) (catalog.DefaultGrants, int) {
	for i, d := range db.DefaultGrants {
		if d.Role == role && d.Schema == schema && d.Kind == kind {
			return d, i
		}
	}
	d := catalog.DefaultGrants{Role: role, Schema: schema, Kind: kind}
	if schema == 0 && (kind == "FUNCTIONS" || kind == "TYPES") {
		d.Grants = []catalog.Grant{{Role: "public", Privileges: catalog.Usage}}
	}
	return d, -1
}

// GrantDefaults adds the default privileges of its owner to a new object.
func GrantDefaults(c *lookup.Catalog, h *catalog.Header, database, schema catalog.ID, kind string) {
	// Schema 0 has the defaults for the whole database.
	for _, in := range []catalog.ID{0, schema} {
		d, _ := DefaultGrants(c.Descriptor(database).Database, h.Owner, in, kind)
		for _, g := range d.Grants {
			addGrant(h, g)
		}
	}
}

// ApplyGrant grants privileges to a role, or revokes them, as s says.
func ApplyGrant(h *catalog.Header, role string, p catalog.Privileges, s *tree.Grant) {
	i := slices.IndexFunc(h.Grants, func(g catalog.Grant) bool { return g.Role == role })
	if i < 0 {
		h.Grants = append(h.Grants, catalog.Grant{Role: role})
		i = len(h.Grants) - 1
	}
	g := &h.Grants[i]
	switch {
	case s.Revoke && s.Option:
		g.Option &^= p
	case s.Revoke:
		g.Privileges &^= p
		g.Option &^= p
	default:
		g.Privileges |= p
		if s.Option {
			g.Option |= p
		}
	}
	if g.Privileges == 0 {
		h.Grants = slices.Delete(h.Grants, i, i+1)
	}
}

// NewTable returns the descriptor for a new table, view or sequence, or nil if the name exists and
// ifNotExists is set.
func (e *Statement) NewTable(n tree.TableName, ifNotExists bool, kind catalog.Kind) (*catalog.Table, error) {
	db, s, taken, err := e.CreationSchema(n, ifNotExists, "relation")
	if err != nil || taken {
		return nil, err
	}
	id, err := e.Writer.NewID()
	if err != nil {
		return nil, err
	}
	t := &catalog.Table{
		Header: catalog.Header{ID: id, Version: 1, Name: n.Table, Owner: e.Session.User, Grants: inheritedGrants(db)}, Kind: kind,
		Database: db.ID, Schema: s.ID, NextColumn: 1, NextIndex: 1, NextConstraint: 1,
	}
	if kind == catalog.SequenceKind {
		GrantDefaults(e.Catalog, &t.Header, db.ID, s.ID, "SEQUENCES")
	} else {
		GrantDefaults(e.Catalog, &t.Header, db.ID, s.ID, "TABLES")
	}
	return t, nil
}

// inheritedGrants returns the privileges on a database that a new table or view begins with, as in
// CockroachDB.
func inheritedGrants(db *catalog.Database) []catalog.Grant {
	const ofTables = catalog.Select | catalog.Insert | catalog.Update | catalog.Delete | catalog.Create | catalog.Drop | catalog.ZoneConfig | catalog.Granting
	var table catalog.Header
	for _, g := range db.Grants {
		if g.Privileges != catalog.All {
			g.Privileges &= ofTables
			g.Option &= ofTables
		}
		// On the table, the owner is the grantor.
		g.Role = g.Grantee()
		if g.Privileges != 0 && g.Role != "" {
			addGrant(&table, g)
		}
	}
	return table.Grants
}

// TemporaryName qualifies a name with the session's temporary schema, which it creates if
// necessary.
func (e *Statement) TemporaryName(n tree.TableName) (tree.TableName, error) {
	own := e.Session.Temporary
	if own == "" {
		return n, nil
	}
	if n.Schema != "" && n.Schema != "pg_temp" && n.Schema != own {
		return n, sqlstate.New(sqlstate.InvalidTableDefinition, "cannot create temporary relation in non-temporary schema")
	}
	db, err := e.Catalog.Database(n.Catalog)
	if err != nil {
		return n, err
	}
	if e.Catalog.Named(records.Name{Database: db.ID, Name: own}) == nil {
		id, err := e.Writer.NewID()
		if err != nil {
			return n, err
		}
		d := &catalog.Schema{Header: catalog.Header{ID: id, Version: 1, Name: own, Owner: e.Session.User}, Database: db.ID}
		if err := e.Writer.Save(&records.Object{Schema: d}); err != nil {
			return n, err
		}
	}
	n.Schema = own
	return n, nil
}
