package virtual

import (
	"simulacrum/db/sql/catalog"
	"simulacrum/db/sql/schema"
	"simulacrum/db/sql/sqlstate"
	"simulacrum/db/sql/types"
)

// privilegeTables are those of information_schema that list privileges by column and by database.
var privilegeTables = []*definition{
	{schema: information, name: "column_privileges", columns: "grantor text, grantee text!, table_catalog text!, table_schema text!, table_name text!, column_name text!, privilege_type text!, is_grantable text", rows: func(w *writer) {
		for _, t := range w.stored() {
			for _, g := range grants(&t.Header) {
				for _, p := range schema.PrivilegeNames(g.Privileges & (catalog.Select | catalog.Insert | catalog.Update)) {
					for _, c := range shown(t.Table) {
						w.add("grantee", g.Role, "table_catalog", w.Database, "table_schema", t.schema, "table_name", t.Name, "column_name", c.Name, "privilege_type", p)
					}
				}
			}
		}
	}},
	{schema: information, name: "user_privileges", columns: "grantee text!, table_catalog text!, privilege_type text!, is_grantable text", rows: func(w *writer) {
		for _, role := range []string{schema.Admin, schema.Root} {
			for _, p := range []string{"ALL", "CREATE", "DELETE", "DROP", "GRANT", "INSERT", "SELECT", "UPDATE", "ZONECONFIG"} {
				w.add("grantee", role, "table_catalog", w.Database, "privilege_type", p)
			}
		}
	}},
}

// seen is the function behind SHOW CREATE, SHOW COLUMNS and their like: the table's OID, or 42501 if the user has no privilege on it.
func (s *Source) seen(table types.OID) (types.Datum, error) {
	if t, err := s.Catalog.TableByID(catalog.ID(table.ID)); err == nil && !s.Catalog.Sees(s.User, t) {
		return nil, sqlstate.New(sqlstate.InsufficientPrivilege, "user %s has no privileges on relation %s", s.User, t.Name)
	}
	return types.OID{ID: table.ID}, nil
}
